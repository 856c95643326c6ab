package streamsgroup

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
)

// leave is a heartbeat with a negative epoch.
func (m *Machine) leave(env Env, r *Request) error {
	m.noteShutdown(r) // as in Kafka, also for a member that has expired
	leaving, err := m.identify(r.MemberID, r.InstanceID)
	if err != nil {
		return err
	}
	if r.Epoch == consumer.StaticLeaveEpoch {
		m.suspend(*leaving)
	} else {
		m.remove(env, leaving.id, "left")
	}
	m.advanceEndpoints()
	return nil
}

// suspend keeps the tasks of a static member for its next incarnation, whose epochs start at 0.
// Those that it was revoking are free now.
func (m *Machine) suspend(static member) {
	assigned := slices.Clone(static.Assigned)
	for i := range assigned {
		if assigned[i].isActive() {
			assigned[i].epoch = consumer.JoinEpoch
		}
	}
	static.progress = &progress{Epoch: consumer.StaticLeaveEpoch, Assigned: assigned}
	m.members.Put(static.id, &static)
}

// Evict is the event that removes the members whose active tasks consume a topic.
func (m *Machine) Evict(env Env, topic string) {
	for _, id := range m.members.Names() {
		for g := range m.members.Rows[id].allGrants {
			if _, reads := slices.BinarySearch(m.layout.readers[topic], g.subtopology); reads && g.isActive() {
				m.remove(env, id, "was evicted because topic "+topic+" is being restored")
				break
			}
		}
	}
	m.advanceEndpoints()
}

// remove ends a membership. The next heartbeat of another member computes the new target.
func (m *Machine) remove(env Env, id, why string) {
	m.members.Put(id, nil)
	m.invalidate("member " + id + " " + why)
	if m.Size() == 0 {
		m.header.EmptySince, m.header.AssignmentEpoch, m.assignedAt = env.Wall.UnixMilli(), m.header.Epoch, time.Time{}
	}
}
