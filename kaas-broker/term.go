package broker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/office"
)

// What a caller of a Term branches on. Every other error is about the moment: the same call may
// succeed later.
var (
	// ErrRefused: a topic, or a broker, cannot be what was asked for. The text tells people why.
	ErrRefused = declare.ErrRefused
	// ErrNoTopic: there is no topic of this id, or no data of it any more.
	ErrNoTopic = errors.New("no such topic")
)

// Term is the work of this broker as the controller of its cluster, from its election until another
// controller follows. It is for whoever declares topics outside of the cluster, such as resources
// of Kubernetes. It is safe for concurrent use; after the term its changes fail.
type Term struct {
	broker *Broker
	ledger *assignment.Ledger
	store  *metastore.Store
	office *office.Office // nil when there can be no other broker

	policyTurn  chan struct{}    // has an element while a caller writes the policy
	policyEdits chan *policyEdit // unbuffered: hands an edit to that caller

	confirmations confirmations
}

// elected calls the embedder, if there is one, for this term.
func (b *Broker) elected(ctx context.Context, term *Term) {
	if b.options.Elected != nil {
		term.broker = b
		term.policyTurn, term.policyEdits = make(chan struct{}, 1), make(chan *policyEdit)
		b.options.Elected(ctx, term)
	}
}

// ClusterID is the id of the cluster.
func (t *Term) ClusterID() string { return t.broker.ClusterID() }

// Epoch numbers the terms of a cluster: a later one has a higher number.
func (t *Term) Epoch() int32 { return t.ledger.Current().Epoch }

// Controller is the node id of this broker, and the number of its process: of two with one node id,
// the later one has the higher. It is 0 where there can be no other broker.
func (t *Term) Controller() (node int32, incarnation int64) {
	if m := t.broker.member; m != nil {
		incarnation = m.incarnation
	}
	return t.broker.config.BrokerID, incarnation
}

// RemoveBroker forgets a broker that will not come back; until then a dead one stays in the
// assignment as fenced. The error is ErrRefused while it lives or something is assigned to it.
func (t *Term) RemoveBroker(node int32) error {
	if t.office == nil {
		return fmt.Errorf("%w: this broker is the only one", ErrRefused)
	}
	if err := t.office.Remove(node); err != nil {
		return fmt.Errorf("%w: broker %d: %w", ErrRefused, node, err)
	}
	return nil
}

// Assignment is what the controller has decided: the brokers, and all topics with their states,
// leaders and declarations. Nothing of it may be changed.
func (t *Term) Assignment() *assignment.Assignment { return t.ledger.Current() }

// Watch sends to ch after each change of the assignment without ever waiting for it: give it a
// buffer of one, and read Assignment after each receipt. stop ends it; ch is never closed.
func (t *Term) Watch(ch chan<- struct{}) (stop func()) { return t.ledger.Watch(ch) }

// Declare makes a topic what its declaration says, and returns the topic as it is now. One that is
// not there is made. Of a topic that has followed a declaration before, only what differs between
// the two declarations is changed: what clients have changed since stays, and shows in the returned
// topic.
//
// A declaration without a UID announces an object that is about to be written for a topic: the
// topic stays as it is, and is remembered to have been declared so.
//
// The error is ErrRefused when the declaration has to change first, and ErrNoTopic when a client
// has deleted the topic that the object declared, or that it was announced for.
func (t *Term) Declare(ctx context.Context, topic string, d assignment.Declaration) (*assignment.Topic, error) {
	row, err := t.store.Declare(ctx, topic, &d, t.broker.config.Topics.Partitions)
	return row, outside(err)
}

// Undeclare forgets the declaration of a topic: the object that declared it is gone, and the topic
// goes on. The row of a deleted topic stays until this is called, so that a declaration which has
// outlived its topic is not taken for a new one.
func (t *Term) Undeclare(ctx context.Context, id uuid.UUID) error {
	return outside(t.store.Undeclare(ctx, id))
}

// SetGuard says what clients may not do to a topic: they get POLICY_VIOLATION. Declare and Keep are
// not affected. The error is ErrNoTopic when the topic is not in service.
func (t *Term) SetGuard(ctx context.Context, id uuid.UUID, guard assignment.Guard) error {
	return outside(t.store.SetGuard(ctx, id, guard))
}

// Keep takes a topic out of service, as if it were deleted. Its data goes after keepFor, of which
// only the time counts in which the cluster has a controller; 0 deletes it at once. The name is
// free.
func (t *Term) Keep(ctx context.Context, id uuid.UUID, keepFor time.Duration) error {
	return outside(t.store.Keep(ctx, id, keepFor))
}

// Size is how many bytes a topic takes on its volumes, whatever its state. It asks for every file.
func (t *Term) Size(ctx context.Context, topic *assignment.Topic) (int64, error) {
	return t.store.Size(ctx, topic)
}

// Outside counts the partitions of a topic that lie on volumes which its configuration does not
// allow.
func (t *Term) Outside(topic *assignment.Topic) int { return t.store.Outside(topic) }

// Restore brings a kept topic back. The error is ErrNoTopic when its data is gone, and ErrRefused
// when another topic has its name.
func (t *Term) Restore(ctx context.Context, id uuid.UUID) (*assignment.Topic, error) {
	row, err := t.store.Restore(ctx, id)
	return row, outside(err)
}

// Delete deletes a topic with its data, at once. The error is ErrRefused if its guard forbids that.
func (t *Term) Delete(ctx context.Context, id uuid.UUID) error {
	return outside(t.store.DeleteTopics(ctx, []uuid.UUID{id})[0])
}

// refusals are the errors of the store that stay until somebody asks for something else.
func refusals() []error {
	return []error{
		metastore.ErrInvalidPartitions, metastore.ErrInvalidConfig, metastore.ErrCollision, metastore.ErrTopicExists, metastore.ErrNoRoom,
		metastore.ErrGuarded, catalog.ErrInvalidName, catalog.ErrReservedName,
	}
}

// outside gives an error of the store a kind that callers outside of this module know.
func outside(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, metastore.ErrUnknownTopic):
		return fmt.Errorf("%w: %w", ErrNoTopic, err)
	case slices.ContainsFunc(refusals(), func(kind error) bool { return errors.Is(err, kind) }):
		return fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return err
}
