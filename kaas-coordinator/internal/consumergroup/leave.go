package consumergroup

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
)

// leave is a heartbeat with a negative epoch.
func (m *Machine) leave(env Env, r *Request) error {
	leaving, err := m.identify(r.MemberID, r.InstanceID)
	if err != nil {
		return err
	}
	if r.Epoch == consumer.StaticLeaveEpoch {
		m.suspend(*leaving)
	} else {
		m.remove(env, []string{leaving.id}, "left")
	}
	return nil
}

// suspend keeps the assignment of a static member for its next incarnation, whose epochs start at
// 0. Partitions that it was revoking are free now.
func (m *Machine) suspend(static member) {
	assigned := slices.Clone(static.Assigned)
	for i := range assigned {
		assigned[i].epoch = consumer.JoinEpoch
	}
	static.progress = &progress{State: static.State, Epoch: consumer.StaticLeaveEpoch, PreviousEpoch: static.PreviousEpoch, Assigned: assigned}
	m.members.Put(static.id, &static)
}

// remove ends memberships. The next heartbeat of another member computes the new target.
func (m *Machine) remove(env Env, ids []string, why string) {
	if len(ids) == 0 {
		return
	}
	for _, id := range ids {
		m.members.Put(id, nil)
	}
	m.invalidate("member " + ids[0] + " " + why)
	if m.mayDowngrade() {
		m.event.downgrade = true
		return
	}
	if m.Size() == 0 {
		m.header.EmptySince = env.Wall.UnixMilli()
	}
	m.advance(env)
}
