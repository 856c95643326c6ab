package broker

import (
	"context"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

func (t *declaredTerm) Declare(ctx context.Context, topic string, d assignment.Declaration) (*assignment.Topic, error) {
	return t.topics.Declare(ctx, topic, d)
}

func (t *declaredTerm) Undeclare(ctx context.Context, id uuid.UUID) error {
	return t.topics.Undeclare(ctx, id)
}

func (t *declaredTerm) SetGuard(ctx context.Context, id uuid.UUID, guard assignment.Guard) error {
	return t.topics.SetGuard(ctx, id, guard)
}

func (t *declaredTerm) Keep(ctx context.Context, id uuid.UUID, keepFor time.Duration) error {
	return t.topics.SoftDelete(ctx, id, keepFor)
}

func (t *declaredTerm) Restore(ctx context.Context, id uuid.UUID) (*assignment.Topic, error) {
	return t.topics.Restore(ctx, id)
}

func (t *declaredTerm) Size(ctx context.Context, topic *assignment.Topic) (int64, error) {
	return t.topics.Size(ctx, topic)
}

func (t *declaredTerm) Volumes() []config.Volume {
	return t.term.Stores.Volumes.Members()
}

func (t *declaredTerm) OutsideBinding(topic *assignment.Topic) int {
	return t.topics.Outside(topic)
}

func (t *declaredTerm) MoveTopic(ctx context.Context, topic *assignment.Topic, volume string) error {
	return t.topics.Move(ctx, topic, volume)
}

func (t *declaredTerm) Partitions() (all, leaderless int) {
	return t.topics.Partitions()
}
