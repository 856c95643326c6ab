package coordinator

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/sharegroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

// ShareHeartbeat is a ShareGroupHeartbeat request (KIP-932). A member that joins creates the group.
//
// Errors: ErrFeatureDisabled, ErrLoading, ErrNotCoordinator, ErrGroupNotFound (also for a group of
// another type), consumer.ErrInvalidRequest, consumer.ErrFencedEpoch, group.ErrUnknownMember,
// group.ErrGroupMaxSize, group.ErrNotAvailable, and ctx's.
func (c *Coordinator) ShareHeartbeat(ctx context.Context, id string, h share.Heartbeat) (consumer.HeartbeatResult, error) {
	id = normal(id)
	h, err := sharegroup.Prepare(id, h)
	if err != nil {
		return consumer.HeartbeatResult{}, err
	}
	return runHeartbeat(ctx, c, id, func(led *leadership) (consumer.HeartbeatResult, bool, error) {
		result, err := led.shareHeartbeat(id, h)
		return result, false, err // members share partitions, so an outdated assignment does no harm
	})
}

// shareHeartbeat needs the lock.
func (l *leadership) shareHeartbeat(id string, h share.Heartbeat) (result consumer.HeartbeatResult, err error) {
	env := l.shareEnv(id)
	if h.Epoch != consumer.LeaveEpoch && l.mayCreateShareGroup(id) {
		if h.Epoch != consumer.JoinEpoch {
			return result, consumergroup.Refuse(ErrGroupNotFound, "Share group %s not found.", id)
		}
		members := sharegroup.New(id)
		if result, err = members.Heartbeat(env, h); err == nil {
			l.addShareGroup(id, members, shareStates{})
		}
		return result, err
	}
	g, err := l.findShareGroup(id)
	if err != nil {
		return result, err
	}
	g.timer.set(l, env.Now.Add(env.SessionTimeout), g)
	return g.members.Heartbeat(env, h)
}

// DescribeShareGroup is a ShareGroupDescribe request for one group.
//
// Errors: ErrFeatureDisabled, ErrInvalidGroupID, ErrLoading, ErrNotCoordinator, ErrGroupNotFound
// (also for a group of another type), and ctx's.
func (c *Coordinator) DescribeShareGroup(ctx context.Context, id string) (consumer.Description, error) {
	return inGroupSlot(ctx, c, id, func(led *leadership, id string) (consumer.Description, error) {
		g, err := led.findShareGroup(id)
		if err != nil {
			return consumer.Description{}, err
		}
		return g.members.Describe(c.consumers.config.Topics()), nil
	})
}
