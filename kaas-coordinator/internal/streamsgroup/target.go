package streamsgroup

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/taskassignor"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// assign computes the target assignment for the group epoch, if that is due. Otherwise it may
// return the name of the setting that delays it.
func (m *Machine) assign(env Env) (delay string) {
	switch {
	case env.Now.Before(m.delayedUntil):
		return "initial rebalance delay"
	case m.header.AssignmentEpoch >= m.header.Epoch:
		return ""
	case env.Now.Before(m.assignedAt.Add(env.Settings.AssignmentInterval)):
		return "assignment interval"
	}
	ids := m.members.Names()
	for i, assigned := range m.runAssignor(ids) {
		if current, target := m.members.Rows[ids[i]], m.layout.fromAssignor(assigned); !slices.Equal(current.target, target) {
			changed := *current
			changed.target = target
			m.members.Put(changed.id, &changed)
		}
	}
	m.header.AssignmentEpoch, m.assignedAt, m.delayedUntil = m.header.Epoch, env.Now, time.Time{}
	return ""
}

// runAssignor starts from the tasks that members have: they may never have seen their last target.
func (m *Machine) runAssignor(ids []string) []taskassignor.Assignment {
	if !m.isReady() {
		return make([]taskassignor.Assignment, len(ids))
	}
	members := make([]taskassignor.Member, len(ids))
	for i, id := range ids {
		member := m.members.Rows[id]
		members[i] = taskassignor.Member{ID: id, Process: member.ProcessID, Current: m.layout.toAssignor(member.Assigned), Offsets: member.offsets.sorted}
	}
	subtopologies := make([]taskassignor.Subtopology, len(m.layout.subtopologies))
	for i, s := range m.layout.subtopologies {
		subtopologies[i] = taskassignor.Subtopology{ID: s.ID, Tasks: m.plan.Tasks[s.ID], Stateful: len(s.Changelogs) > 0}
	}
	return taskassignor.Sticky(members, subtopologies, m.header.Standbys)
}

func (l *layout) toAssignor(assigned grants) (a taskassignor.Assignment) {
	for _, g := range assigned {
		named := streams.Task{Subtopology: l.subtopologies[g.subtopology].ID, Partition: g.partition}
		if g.isActive() {
			a.Active = append(a.Active, named)
		} else {
			a.Standby = append(a.Standby, named)
		}
	}
	return a
}

func (l *layout) fromAssignor(a taskassignor.Assignment) grants {
	target := make(grants, 0, len(a.Active)+len(a.Standby))
	for _, t := range a.Active {
		target = append(target, grant{task{l.number(t.Subtopology), t.Partition}, 0})
	}
	for _, t := range a.Standby {
		target = append(target, grant{task{l.number(t.Subtopology), t.Partition}, standby})
	}
	return target.sorted()
}
