package coordinator

import (
	"context"
	"encoding/base64"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
)

// ConsumerHeartbeat is a ConsumerGroupHeartbeat request (KIP-848). A member that joins creates the
// group, or converts a classic group. A result with an assignment is returned only when that is
// durable and the slot was still owned here after the request arrived.
//
// Errors: ErrFeatureDisabled, ErrLoading, ErrNotCoordinator, ErrGroupNotFound (also for a classic
// group that cannot be converted), those of package consumer, group.ErrUnknownMember,
// group.ErrFencedInstance, group.ErrGroupMaxSize, group.ErrNotAvailable, and ctx's.
func (c *Coordinator) ConsumerHeartbeat(ctx context.Context, id string, h consumer.Heartbeat) (consumer.HeartbeatResult, error) {
	id = normal(id)
	r, err := consumergroup.Prepare(id, h, c.consumers.config)
	if err != nil {
		return consumer.HeartbeatResult{}, err
	}
	if r.MemberID == "" && r.Epoch == consumer.JoinEpoch {
		r.MemberID = newMemberID()
	}
	return runHeartbeat(ctx, c, id, func(led *leadership) (consumer.HeartbeatResult, bool, error) {
		result, err := led.consumerHeartbeat(id, &r)
		return result, result.Assignment != nil, err
	})
}

// consumerHeartbeat needs the lock.
func (l *leadership) consumerHeartbeat(id string, r *consumergroup.Request) (result consumer.HeartbeatResult, err error) {
	if !l.consumers.enabled() {
		return result, ErrFeatureDisabled
	}
	if l.blocksHeartbeat(id, r.MemberID, r.Epoch) {
		return result, errBlocked
	}
	env := l.env(id)
	g := l.consumerGroup(id)
	switch {
	case g != nil:
		result, err = g.machine.Heartbeat(env, r)
		err = g.finish(env, err)
	case r.Epoch == consumer.JoinEpoch && (l.groups[id] == nil || l.groups[id].groupType() == group.Classic):
		g, result, err = l.createConsumers(env, id, r)
	case l.groups[id] == nil && r.Epoch > 0:
		err = consumergroup.Refuse(ErrGroupNotFound, "Consumer group %s not found.", id)
	default:
		err = l.notConsumerGroup(id)
	}
	if err == nil && r.Epoch >= 0 {
		g.resolveRegex(env, r.MemberID, r.Principal)
		g.confirmTopics(env.Now)
	}
	return result, err
}

// DescribeConsumers is a ConsumerGroupDescribe request for one group.
//
// Errors: ErrInvalidGroupID, ErrLoading, ErrNotCoordinator, ErrGroupNotFound (also for a classic
// group), and ctx's.
func (c *Coordinator) DescribeConsumers(ctx context.Context, id string) (consumer.Description, error) {
	return inGroupSlot(ctx, c, id, func(led *leadership, id string) (consumer.Description, error) {
		if g := led.consumerGroup(id); g != nil {
			return g.machine.Describe(c.consumers.config.Topics()), nil
		}
		return consumer.Description{}, led.notConsumerGroup(id)
	})
}

func (l *leadership) notConsumerGroup(id string) error {
	if l.groups[id] == nil {
		return consumergroup.Refuse(ErrGroupNotFound, "Group %s not found.", id)
	}
	return consumergroup.Refuse(ErrGroupNotFound, "Group %s is not a consumer group.", id)
}

// newMemberID returns a UUID in Kafka's notation.
func newMemberID() string {
	id := uuid.New()
	return base64.RawURLEncoding.EncodeToString(id[:])
}
