package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/clusterview"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/protection"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// DeclaredTopics manages topics for a platform during one term. declare.Term documents the methods.
// Errors that a retry cannot cure wrap declare.ErrRefused or declare.ErrNoTopic.
type DeclaredTopics struct {
	term  *Term
	audit *audit.Log
}

// NewDeclaredTopics returns the topics of a term.
func NewDeclaredTopics(term *Term, log *audit.Log) DeclaredTopics { return DeclaredTopics{term, log} }

// Declare creates or updates a topic to match its declaration.
func (t DeclaredTopics) Declare(ctx context.Context, name string, d assignment.Declaration) (*assignment.Topic, error) {
	operation := "CreateTopic"
	before, exists := t.term.Assignment().Named(name)
	if exists {
		operation = "AlterTopic"
	}
	topic, err := t.term.store.Declare(ctx, name, &d, t.term.Config.Topics.Partitions)
	if d.UID != "" { // otherwise it only announces an object for a client's topic
		t.logChange(d.Name, operation, name, topicChanges(before, topic), err)
	}
	return topic, classify(err)
}

// keptSettings is metastore.Options.KeptSettings.
func (t *Term) keptSettings(before, after map[string]string) map[string]string {
	return protection.KeptTopicSettings(t.Settings.Values(), before, after)
}

// Undeclare forgets the declaration of a topic, and keeps the topic.
func (t DeclaredTopics) Undeclare(ctx context.Context, id uuid.UUID) error {
	return classify(t.term.store.Undeclare(ctx, id))
}

// SetGuard sets which changes of a topic are refused to clients.
func (t DeclaredTopics) SetGuard(ctx context.Context, id uuid.UUID, guard assignment.Guard) error {
	return t.audited("AlterTopic", id, func() error { return t.term.store.SetGuard(ctx, id, guard) })
}

// SoftDelete takes a topic out of service, and retains its data for some time.
func (t DeclaredTopics) SoftDelete(ctx context.Context, id uuid.UUID, retention time.Duration) error {
	return t.audited("DeleteTopic", id, func() error { return t.term.store.Keep(ctx, id, retention) })
}

// Restore brings a soft-deleted topic back.
func (t DeclaredTopics) Restore(ctx context.Context, id uuid.UUID) (topic *assignment.Topic, err error) {
	err = t.audited("RestoreTopic", id, func() (err error) {
		topic, err = t.term.store.Restore(ctx, id)
		return err
	})
	return topic, err
}

// Outside counts the partitions of a topic on volumes that its configuration does not allow.
func (t DeclaredTopics) Outside(topic *assignment.Topic) int { return t.term.store.Outside(topic) }

// Size is how many bytes a topic takes on its volumes.
func (t DeclaredTopics) Size(ctx context.Context, topic *assignment.Topic) (int64, error) {
	return t.term.store.Size(ctx, topic)
}

// Move makes a volume the target of all partitions of a topic.
func (t DeclaredTopics) Move(ctx context.Context, topic *assignment.Topic, volume string) error {
	var targets []metastore.Target
	for i := range topic.Partitions {
		if p := &topic.Partitions[i]; cmp.Or(p.Target, p.Location().Volume) != volume {
			targets = append(targets, metastore.Target{Topic: topic.Name, Partition: int32(i), Volume: volume})
		}
	}
	err := cmp.Or(t.term.store.SetTargets(ctx, targets)...)
	if len(targets) > 0 {
		t.logChange(objectOf(topic), "MoveTopic", topic.Name, "volume="+volume, err)
	}
	if errors.Is(err, volumes.ErrUnknown) || errors.Is(err, metastore.ErrCordoned) {
		return declare.Refuse(err)
	}
	return classify(err)
}

// Partitions counts the partitions of all topics, and those without a leader.
func (t DeclaredTopics) Partitions() (all, leaderless int) {
	topics := t.term.Catalog.Snapshot()
	return topics.Partitions(), clusterview.CountLeaderless(t.term.Node().View(), topics)
}

// refusals are the errors of the store that last until the declaration changes.
var refusals = []error{
	metastore.ErrInvalidPartitions, metastore.ErrInvalidConfig, metastore.ErrCollision, metastore.ErrTopicExists, metastore.ErrPartitionLimit,
	metastore.ErrGuarded, catalog.ErrInvalidName, catalog.ErrReservedName,
}

// classify wraps an error of the store in one that callers outside of this module can test for.
func classify(err error) error {
	switch {
	case errors.Is(err, metastore.ErrUnknownTopic):
		return fmt.Errorf("%w: %w", declare.ErrNoTopic, err)
	case slices.ContainsFunc(refusals, func(refusal error) bool { return errors.Is(err, refusal) }):
		return declare.Refuse(err)
	}
	return err
}
