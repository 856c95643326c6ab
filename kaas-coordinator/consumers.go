package coordinator

import (
	"context"
	"encoding/base64"
	"time"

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
	id, arrived := normal(id), time.Now()
	r, err := consumergroup.Prepare(id, h, c.consumers.config)
	if err != nil {
		return consumer.HeartbeatResult{}, err
	}
	if r.MemberID == "" && r.Epoch == consumer.JoinEpoch {
		r.MemberID = newMemberID()
	}
	led, err := c.enterUnlessStalled(id)
	if err != nil {
		return consumer.HeartbeatResult{}, err
	}
	result, appended, refusal := led.consumerHeartbeat(id, &r)
	answer := committed{refusal: refusal, rests: led.Barrier(), appended: appended}
	led.Unlock()
	if refusal == nil && result.Assignment == nil {
		arrived = arrived.Add(-heartbeatGrace)
	}
	if _, err := c.settleInTime(ctx, led, answer, arrived); err != nil {
		return consumer.HeartbeatResult{}, err
	}
	return result, nil
}

// consumerHeartbeat needs the lock.
func (l *leadership) consumerHeartbeat(id string, r *consumergroup.Request) (result consumer.HeartbeatResult, appended bool, err error) {
	if !l.consumers.enabled() {
		return result, false, ErrFeatureDisabled
	}
	if l.holdsHeartbeat(id, r.MemberID, r.Epoch) {
		return result, false, errHeld
	}
	env := l.env(id)
	g := l.consumerGroup(id)
	switch {
	case g != nil:
		result, err = g.machine.Heartbeat(env, r)
		appended, err = g.finish(env, err)
	case r.Epoch == consumer.JoinEpoch && (l.groups[id] == nil || l.groups[id].groupType() == group.Classic):
		g, result, err = l.createConsumers(env, id, r)
		appended = err == nil
	case l.groups[id] == nil && r.Epoch > 0:
		err = consumergroup.Refuse(ErrGroupNotFound, "Consumer group %s not found.", id)
	default:
		err = l.notConsumerGroup(id)
	}
	if err == nil && r.Epoch >= 0 {
		g.resolveRegex(env, r.MemberID, r.Principal)
		g.confirmTopics(env.Now)
	}
	return result, appended, err
}

// DescribeConsumers is a ConsumerGroupDescribe request for one group.
//
// Errors: ErrInvalidGroupID, ErrLoading, ErrNotCoordinator, ErrGroupNotFound (also for a classic
// group), and ctx's.
func (c *Coordinator) DescribeConsumers(ctx context.Context, id string) (consumer.Description, error) {
	id, err := groupID(id)
	if err != nil {
		return consumer.Description{}, err
	}
	var d consumer.Description
	var refusal error
	err = c.settled(ctx, id, time.Now(), func(led *leadership) {
		if g := led.consumerGroup(id); g != nil {
			d = g.machine.Describe(c.consumers.config.Topics())
		} else {
			refusal = led.notConsumerGroup(id)
		}
	})
	if err != nil {
		return consumer.Description{}, err
	}
	return d, refusal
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
