package sharegroup

import (
	"cmp"
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

// Prepare does the work on a heartbeat that needs no lock: it validates, sorts and copies.
func Prepare(groupID string, h share.Heartbeat) (share.Heartbeat, error) {
	// Ids and subscriptions have the rules and limits of a consumer group's steady heartbeat.
	r, err := consumergroup.Prepare(groupID, consumer.Heartbeat{
		MemberID: h.MemberID, Epoch: firstEpoch, RackID: h.RackID, ClientID: h.ClientID, ClientHost: h.ClientHost, Topics: h.Topics,
	}, consumergroup.Config{})
	switch {
	case err != nil:
		return h, err
	case h.Epoch == consumer.JoinEpoch && len(h.Topics) == 0:
		return h, consumergroup.Refuse(consumer.ErrInvalidRequest, "SubscribedTopicNames must be set in first request.")
	case h.Epoch < consumer.LeaveEpoch:
		return h, consumergroup.Refuse(consumer.ErrInvalidRequest, "MemberEpoch is invalid.")
	}
	h.MemberID, h.RackID, h.ClientID, h.ClientHost, h.Topics = r.MemberID, r.RackID, r.ClientID, r.ClientHost, r.Topics
	return h, nil
}

// Heartbeat takes a heartbeat that has passed Prepare.
func (g *Group) Heartbeat(env Env, h share.Heartbeat) (consumer.HeartbeatResult, error) {
	m, err := g.admit(env, h)
	if err != nil {
		return consumer.HeartbeatResult{}, err
	}
	if h.Epoch == consumer.LeaveEpoch {
		return consumer.HeartbeatResult{MemberID: h.MemberID, Epoch: h.Epoch}, g.remove(env, h.MemberID)
	}
	m.expires = env.Now.Add(env.SessionTimeout) // also if the volume is full
	g.refresh(env.Topics)
	if err := g.update(env, m, h); err != nil {
		return consumer.HeartbeatResult{}, err
	}
	m = g.members[h.MemberID]
	m.epoch = g.epoch
	result := consumer.HeartbeatResult{MemberID: h.MemberID, Epoch: g.epoch, Interval: env.HeartbeatInterval}
	if h.Epoch != g.epoch || h.Topics != nil {
		result.Assignment = g.assignor.assignment(h.MemberID, m.Topics)
	}
	return result, nil
}

// admit returns the sender of a heartbeat. A new member is not in the group yet.
func (g *Group) admit(env Env, h share.Heartbeat) (*member, error) {
	switch m := g.members[h.MemberID]; {
	case m != nil && h.Epoch > m.epoch:
		return nil, consumergroup.Refuse(consumer.ErrFencedEpoch,
			"The member epoch %d is above the %d that the group coordinator knows. The member must rejoin.", h.Epoch, m.epoch)
	case m != nil:
		return m, nil
	case h.Epoch != consumer.LeaveEpoch && len(g.members) >= env.MaxSize:
		return nil, consumergroup.Refuse(group.ErrGroupMaxSize, "The share group has reached its maximum capacity of %d members.", env.MaxSize)
	case h.Epoch != consumer.JoinEpoch:
		return nil, consumergroup.Refuse(group.ErrUnknownMember, "Member %s is not a member of group %s.", h.MemberID, g.id)
	}
	return &member{}, nil
}

// countedBytes is 0 for a member that is only now joining.
func (g *Group) countedBytes(id string) int64 {
	if m := g.members[id]; m != nil {
		return m.memoryBytes()
	}
	return 0
}

// update stores what a heartbeat changes about its member, and raises the epoch if that is due.
func (g *Group) update(env Env, m *member, h share.Heartbeat) (err error) {
	next := *m
	next.ClientID, next.ClientHost, next.RackID = h.ClientID, h.ClientHost, cmp.Or(h.RackID, m.RackID)
	resubscribes := h.Topics != nil && !slices.Equal(h.Topics, m.Topics)
	if resubscribes {
		next.Topics = h.Topics
	}
	switch unchanged := !resubscribes && next.sameClient(m.profile); {
	case unchanged && g.outdated:
		return g.raiseEpoch(env)
	case unchanged:
		return nil
	case !env.Budget.Has(next.memoryBytes() - g.countedBytes(h.MemberID)):
		return consumergroup.Refuse(group.ErrNotAvailable, "The coordinator is short of memory for members.")
	case resubscribes || g.outdated:
		err = g.raiseEpoch(env, g.memberRecord(h.MemberID, next.profile))
	default:
		err = env.Append(g.memberRecord(h.MemberID, next.profile))
	}
	if err == nil {
		g.set(env, h.MemberID, new(next))
	}
	return err
}
