package consumergroup

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

// Heartbeat is a ConsumerGroupHeartbeat request.
func (m *Machine) Heartbeat(env Env, r *Request) (consumer.HeartbeatResult, error) {
	if r.Epoch < 0 {
		return consumer.HeartbeatResult{MemberID: r.MemberID, Epoch: r.Epoch}, m.leave(env, r)
	}
	before, err := m.admit(r)
	if err != nil {
		return consumer.HeartbeatResult{}, err
	}
	p := r.update(before.profile)
	if r.Epoch != consumer.JoinEpoch {
		p = m.keepMatch(env, before.profile, p)
	}
	if err := m.checkPattern(before.profile, p, r.regexErr); err != nil {
		return consumer.HeartbeatResult{}, err
	}
	resubscribed, err := m.subscribe(before, p)
	if err != nil {
		return consumer.HeartbeatResult{}, err
	}
	m.advance(env)
	m.assign(env)
	after := m.reconcile(env, r.MemberID, resubscribed, r.Owned)
	after.timeouts.join, after.timeouts.sync = time.Time{}, time.Time{} // it may have been a classic member
	m.extendSession(env, after)

	result := consumer.HeartbeatResult{MemberID: after.id, Epoch: after.Epoch, Interval: env.Settings.HeartbeatInterval}
	changed := before.progress != after.progress && !slices.Equal(before.Assigned, after.Assigned)
	if changed || r.Epoch == consumer.JoinEpoch || r.isFull() {
		result.Assignment = after.Assigned.byTopic()
	}
	return result, nil
}

// admit returns the member that a heartbeat is from, which may be new.
func (m *Machine) admit(r *Request) (member, error) {
	if err := m.checkCapacity(r.MemberID); err != nil {
		return member{}, err
	}
	if r.Epoch != consumer.JoinEpoch {
		known, err := m.identify(r.MemberID, r.InstanceID)
		if err != nil {
			return member{}, err
		}
		return *known, known.checkEpoch(r.Epoch, r.Owned)
	}
	previous := m.instance(r.InstanceID)
	if previous == nil {
		return m.memberOrNew(r.MemberID), nil
	}
	// The same member id may join again: the response to its join may have been lost.
	if previous.Classic == nil && previous.Epoch != consumer.StaticLeaveEpoch && previous.id != r.MemberID {
		return member{}, Refuse(consumer.ErrUnreleasedInstance,
			"Static member %s with instance id %s cannot join the group because the instance id is owned by %s member.",
			r.MemberID, *r.InstanceID, previous.id)
	}
	return m.replace(previous, r.MemberID), nil
}

func (m *Machine) memberOrNew(id string) member {
	if known := m.members.Rows[id]; known != nil {
		return *known
	}
	return newMember(id)
}

// instance returns the static member with an instance id, or nil.
func (m *Machine) instance(instanceID *string) *member {
	if instanceID == nil {
		return nil
	}
	if id, found := m.instances[validText(*instanceID)]; found {
		return m.members.Rows[id]
	}
	return nil
}

// identify returns the member that a request names.
func (m *Machine) identify(id string, instanceID *string) (*member, error) {
	if instanceID == nil {
		if known := m.members.Rows[validText(id)]; known != nil {
			return known, nil
		}
		return nil, Refuse(group.ErrUnknownMember, "Member %s is not a member of group %s.", id, m.id)
	}
	known := m.instance(instanceID)
	switch {
	case known == nil:
		return nil, Refuse(group.ErrUnknownMember, "Instance id %s is unknown.", *instanceID)
	case known.id != id:
		return nil, Refuse(group.ErrFencedInstance, "Static member %s with instance id %s was fenced by member %s.", id, *instanceID, known.id)
	}
	return known, nil
}

// checkEpoch accepts the member's epoch. It also accepts the previous one, whose successor may have
// been lost with a response, unless the member claims partitions that are not assigned to it.
func (p *progress) checkEpoch(epoch int32, owned []consumer.TopicPartitions) error {
	if epoch == p.Epoch {
		return nil
	}
	relation := "greater"
	if epoch < p.Epoch {
		if epoch == p.PreviousEpoch && p.Assigned.cover(owned) {
			return nil
		}
		relation = "smaller"
	}
	return Refuse(consumer.ErrFencedEpoch, "The consumer group member has a %s member epoch (%d) than the one known by the group "+
		"coordinator (%d). The member must abandon all its partitions and rejoin.", relation, epoch, p.Epoch)
}

// replace gives the place of a static member to its next incarnation, without a new group epoch.
func (m *Machine) replace(previous *member, id string) member {
	if id != previous.id && m.members.Rows[id] != nil {
		m.invalidate("member " + id + " took over another instance") // its own target is now unassigned
	}
	restarted := *previous.progress
	restarted.Epoch, restarted.PreviousEpoch, restarted.RevokingTopics = consumer.JoinEpoch, consumer.JoinEpoch, nil
	next := member{id: id, profile: previous.profile, progress: &restarted, target: previous.target, timeouts: &timeouts{}}
	m.members.Put(previous.id, nil)
	m.members.Put(id, &next)
	return next
}

// subscribe stores a member with its new profile, and reports whether its subscription has changed.
func (m *Machine) subscribe(before member, p *profile) (bool, error) {
	why, joined := " changed its subscription", m.members.Rows[before.id] == nil
	if joined {
		why = " joined"
	} else if p == before.profile {
		return false, nil
	}
	after, preferred := before, m.preferredAssignor()
	after.profile = p
	m.members.Put(after.id, &after)
	// Static members restart without a new epoch, and would keep the old assignor's result.
	if !joined && m.preferredAssignor() != preferred {
		m.invalidate("member " + after.id + " changed the preferred assignor")
	}
	if !equalText(before.RackID, p.RackID) || before.Assignor != p.Assignor {
		m.racks = nil
	}
	names, pattern := !equalNames(before.Topics, p.Topics), before.pattern != p.pattern && !m.matchAlike(before.profile, p)
	// An unresolved expression raises the epoch when it is resolved: once is enough.
	if names || (pattern && (p.pattern == "" || m.matches.Rows[p.pattern] != nil)) {
		m.invalidate("member " + after.id + why)
	}
	if before.Regex != p.Regex && len(m.regexes) > maxRegexes {
		return false, Refuse(consumer.ErrInvalidRegex, "The group already uses %d different regular expressions.", maxRegexes)
	}
	return names || pattern, m.checkBytes()
}
