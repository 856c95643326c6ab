package streamsgroup

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
)

// admit returns the member that a heartbeat is from. A new one is not in the table yet.
func (m *Machine) admit(env Env, r *Request, owned grants) (*member, error) {
	if !r.joins() {
		known, err := m.identify(r.MemberID, r.InstanceID)
		if err != nil {
			return nil, err
		}
		return known, known.checkEpoch(r.Epoch, owned)
	}
	switch known, previous := m.members.Rows[r.MemberID], m.instance(r.InstanceID); {
	case previous != nil && previous.Epoch == consumer.StaticLeaveEpoch:
		return m.replace(previous, r.MemberID), nil
	case previous != nil && previous != known: // the same member joins again after a lost response
		return nil, consumergroup.Refuse(consumer.ErrUnreleasedInstance,
			"Static member %s with instance id %s cannot join the group because the instance id is owned by %s member.",
			r.MemberID, *r.InstanceID, previous.id)
	case known != nil:
		return known, nil
	case m.Size() >= env.MaxSize:
		return nil, consumergroup.Refuse(group.ErrGroupMaxSize, "The streams group has reached its maximum capacity of %d members.", env.MaxSize)
	}
	return &member{id: r.MemberID, profile: &profile{}, progress: &progress{}, session: new(time.Time)}, nil
}

// instance returns the static member with an instance id, or nil.
func (m *Machine) instance(instanceID *string) *member {
	if instanceID == nil {
		return nil
	}
	return m.members.Rows[m.instances[*instanceID]] // no member id is empty
}

// identify returns the member that a request names.
func (m *Machine) identify(id string, instanceID *string) (*member, error) {
	switch known, static := m.members.Rows[validText(id)], m.instance(instanceID); {
	case instanceID != nil && static == nil:
		return nil, consumergroup.Refuse(group.ErrUnknownMember, "Instance id %s is unknown.", *instanceID)
	case instanceID != nil && static != known:
		return nil, consumergroup.Refuse(group.ErrFencedInstance,
			"Static member %s with instance id %s was fenced by member %s.", id, *instanceID, static.id)
	case known == nil:
		return nil, consumergroup.Refuse(group.ErrUnknownMember, "Member %s is not a member of group %s.", id, m.id)
	default:
		return known, nil
	}
}

// checkEpoch accepts the member's epoch. It also accepts the previous one, whose successor may have
// been lost with a response, unless the member claims tasks that are not assigned to it.
func (p *progress) checkEpoch(epoch int32, owned grants) error {
	if epoch == p.Epoch {
		return nil
	}
	relation := "greater"
	if epoch < p.Epoch {
		if epoch == p.PreviousEpoch && owned != nil && !slices.ContainsFunc(owned, p.contradicts) {
			return nil
		}
		relation = "smaller"
	}
	return consumergroup.Refuse(consumer.ErrFencedEpoch, "The streams group member has a %s member epoch (%d) than the one known by the "+
		"group coordinator (%d). The member must abandon all its partitions and rejoin.", relation, epoch, p.Epoch)
}

// contradicts reports whether a task is not assigned in the role that a member of the previous
// epoch reports. Unlike Kafka it excuses a standby that the lost response has promoted.
func (p *progress) contradicts(running grant) bool {
	granted, found := p.Assigned.find(running.task)
	return !found || (granted.isActive() != running.isActive() && granted.epoch != p.Epoch)
}

// replace gives the place of a static member to its next incarnation, without a new group epoch.
func (m *Machine) replace(previous *member, id string) *member {
	if id != previous.id && m.members.Rows[id] != nil {
		m.invalidate("member " + id + " took over another instance") // its own target is now unassigned
	}
	next := &member{id: id, profile: previous.profile, progress: &progress{Assigned: previous.Assigned}, target: previous.target, session: new(time.Time)}
	m.members.Put(previous.id, nil)
	m.members.Put(id, next)
	return next
}
