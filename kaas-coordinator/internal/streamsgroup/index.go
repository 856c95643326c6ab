package streamsgroup

import (
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/groupstate"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// index is derived from the members. It counts, so that the order in which rows are restored or
// undone does not matter.
type index struct {
	active    groupstate.Counts[task]
	local     groupstate.Counts[processTask] // in either role
	processes groupstate.Counts[string]
	instances map[string]string // member id by instance id

	keyBytes    int // of the group id, which each record repeats
	memberBytes int
}

type processTask struct {
	process string
	task
}

func newIndex(groupID string) index {
	return index{
		active: groupstate.Counts[task]{}, local: groupstate.Counts[processTask]{}, processes: groupstate.Counts[string]{},
		instances: map[string]string{}, keyBytes: len(slot.AppendString(nil, groupID)),
	}
}

func (x *index) indexMember(_ string, old, row *member) {
	x.countMember(old, -1)
	x.countMember(row, 1)
	if old == nil || row == nil || old.progress != row.progress || old.ProcessID != row.ProcessID {
		x.countTasks(old, -1)
		x.countTasks(row, 1)
	}
}

func (x *index) countMember(m *member, by int) {
	if m == nil {
		return
	}
	size := recordsPerMember*(x.keyBytes+len(m.id)) + m.size()
	x.memberBytes += by * size
	x.processes.Add(m.ProcessID, by)
	switch {
	case m.InstanceID == nil:
	case by > 0:
		x.instances[*m.InstanceID] = m.id
	case x.instances[*m.InstanceID] == m.id:
		delete(x.instances, *m.InstanceID)
	}
}

func (x *index) countTasks(m *member, by int) {
	if m == nil {
		return
	}
	for g := range m.allGrants {
		x.local.Add(processTask{m.ProcessID, g.task}, by)
		if g.isActive() {
			x.active.Add(g.task, by)
		}
	}
}

// isFree reports whether both invariants allow a member to have a task in a role.
func (x *index) isFree(m *member, wanted grant) bool {
	local, active := x.local[processTask{m.ProcessID, wanted.task}], x.active[wanted.task]
	if own, found := m.findGrant(wanted.task); found {
		local--
		if own.isActive() {
			active--
		}
	}
	return local == 0 && (active == 0 || !wanted.isActive())
}
