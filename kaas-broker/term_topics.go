package broker

import (
	"context"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/affinity"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Declare makes a topic what its declaration says, and returns the topic as it is now. One that is
// not there is made. Of a topic that has followed a declaration before, only what differs between
// the two declarations is changed: what clients have changed since stays, and shows in the returned
// topic. A key of declare.RetentionKeys that the declaration omits stays if its default would delete
// records sooner, and is then in the topic's Inherited.
//
// A declaration without a UID announces an object that is about to be written for a topic: the
// topic stays as it is, and is remembered to have been declared so.
//
// The error is ErrRefused when the declaration has to change first, and ErrNoTopic when a client
// has deleted the topic that the object declared, or that it was announced for.
func (t *Term) Declare(ctx context.Context, topic string, d assignment.Declaration) (*assignment.Topic, error) {
	return t.topics.Declare(ctx, topic, d)
}

// Undeclare forgets the declaration of a topic: the object that declared it is gone, and the topic
// goes on. The row of a deleted topic stays until this is called, so that a declaration which has
// outlived its topic is not taken for a new one.
func (t *Term) Undeclare(ctx context.Context, id uuid.UUID) error {
	return t.topics.Undeclare(ctx, id)
}

// SetGuard says what clients may not do to a topic: they get POLICY_VIOLATION. Declare and Keep are
// not affected. The error is ErrNoTopic when the topic is not in service.
func (t *Term) SetGuard(ctx context.Context, id uuid.UUID, guard assignment.Guard) error {
	return t.topics.SetGuard(ctx, id, guard)
}

// Keep takes a topic out of service, as if it were deleted. Its data goes after keepFor, of which
// only the time counts in which the cluster has a controller; 0 deletes it at once. The name is
// free.
func (t *Term) Keep(ctx context.Context, id uuid.UUID, keepFor time.Duration) error {
	return t.topics.SoftDelete(ctx, id, keepFor)
}

// Restore brings a soft-deleted topic back, and deletes a topic of its name that never had a
// record. The error is ErrNoTopic when its data is gone, and ErrRefused when another topic keeps
// its name.
func (t *Term) Restore(ctx context.Context, id uuid.UUID) (*assignment.Topic, error) {
	return t.topics.Restore(ctx, id)
}

// Delete deletes a topic with its data, at once. The error is ErrRefused if its guard forbids that.
func (t *Term) Delete(ctx context.Context, id uuid.UUID) error {
	return t.topics.Delete(ctx, id)
}

// Size is how many bytes a topic takes on its volumes, whatever its state. It asks for every file.
func (t *Term) Size(ctx context.Context, topic *assignment.Topic) (int64, error) {
	return t.topics.Size(ctx, topic)
}

// Outside counts the partitions of a topic that lie on volumes which its configuration does not
// allow.
func (t *Term) Outside(topic *assignment.Topic) int {
	return t.topics.Outside(topic)
}

// Volumes are the places for topics, the default one first. Nothing of it may be changed.
func (t *Term) Volumes() []config.Volume {
	return t.term.Stores.Volumes.Members()
}

// OutsideBinding counts the partitions of a topic that lie on a volume which its configuration does
// not allow.
func (t *Term) OutsideBinding(topic *assignment.Topic) int {
	return affinity.Outside(topic, t.Volumes())
}

// MoveTopic has all partitions of a topic moved to a volume. It returns as soon as that is decided.
// Their leaders move them one after the other, and clients are served meanwhile; Assignment tells
// how far they are. It can be repeated, and a later call for another volume takes its place.
//
// The error is ErrNoTopic when the topic is gone, and ErrRefused when the volume is not there or
// takes no partitions.
func (t *Term) MoveTopic(ctx context.Context, topic *assignment.Topic, volume string) error {
	return t.topics.Move(ctx, topic, volume)
}

// Partitions counts the partitions of all topics, and those of them that clients see as leaderless.
func (t *Term) Partitions() (all, leaderless int) {
	return t.topics.Partitions()
}
