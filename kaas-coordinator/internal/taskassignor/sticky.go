// Package taskassignor distributes the tasks of a streams group over its members (KIP-1071).
package taskassignor

import (
	"cmp"
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// Subtopology has the tasks 0 to Tasks-1. Only stateful ones get standbys.
type Subtopology struct {
	ID       string
	Tasks    int32
	Stateful bool
}

// Assignment is a member's tasks by role, each sorted by streams.Task.Compare.
type Assignment struct{ Active, Standby []streams.Task }

// Member is one thread of a process. Unknown tasks in Current and Offsets are ignored.
type Member struct {
	ID, Process string
	Current     Assignment // the tasks that it has
	Offsets     []streams.TaskOffset
}

// Sticky returns the assignment of each member, by index. Members and subtopologies are sorted by
// ID.
//
// The members' numbers of active tasks differ by at most one, and as few as possible move. A
// process gets a task at most once, so with few processes there are fewer standbys than requested.
func Sticky(members []Member, subtopologies []Subtopology, standbys int) []Assignment {
	if len(members) == 0 {
		return nil
	}
	g := &group{loads: newLoads(members)}
	g.listTasks(members, subtopologies)
	g.assignActive(members)
	g.assignStandbys(min(standbys, g.processes.Len()-1))
	assignments := make([]Assignment, len(members))
	for _, t := range g.tasks {
		active := &assignments[t.assignees[0].index]
		active.Active = append(active.Active, t.Task)
		for _, m := range t.assignees[1:] {
			assignments[m.index].Standby = append(assignments[m.index].Standby, t.Task)
		}
	}
	return assignments
}

// group is an assignment in progress.
type group struct {
	*loads
	tasks []*task // by subtopology, then by partition
	// interleaved is by partition first, so that a member keeps a part of each subtopology.
	interleaved []*task
}

type task struct {
	streams.Task
	stateful  bool
	copies    []stateCopy // the best first
	assignees []*member   // the active member, then the standbys
}

// stateCopy says that a member has state of a task, and so would not restore all of it.
type stateCopy struct {
	member *member
	origin origin
	offset int64
}

type origin int

const (
	wasStandby origin = iota
	wasActive
	reportedOffset
)

func (g *group) listTasks(members []Member, subtopologies []Subtopology) {
	byID := make(map[string][]task, len(subtopologies))
	for _, s := range subtopologies {
		tasks := make([]task, s.Tasks)
		for i := range s.Tasks {
			tasks[i] = task{Task: streams.Task{Subtopology: s.ID, Partition: i}, stateful: s.Stateful}
			g.tasks = append(g.tasks, &tasks[i])
		}
		byID[s.ID] = tasks
	}
	add := func(id streams.Task, state stateCopy) {
		if tasks := byID[id.Subtopology]; id.Partition >= 0 && int(id.Partition) < len(tasks) {
			tasks[id.Partition].copies = append(tasks[id.Partition].copies, state)
		}
	}
	for i, m := range members {
		for _, id := range m.Current.Active {
			add(id, stateCopy{member: g.members[i], origin: wasActive})
		}
		for _, id := range m.Current.Standby {
			add(id, stateCopy{member: g.members[i], origin: wasStandby})
		}
		for _, reported := range m.Offsets {
			add(reported.Task, stateCopy{member: g.members[i], origin: reportedOffset, offset: reported.Offset})
		}
	}
	for _, t := range g.tasks {
		slices.SortStableFunc(t.copies, func(a, b stateCopy) int {
			return cmp.Or(cmp.Compare(a.origin, b.origin), cmp.Compare(b.offset, a.offset))
		})
	}
	g.interleaved = slices.Clone(g.tasks)
	slices.SortStableFunc(g.interleaved, func(a, b *task) int { return cmp.Compare(a.Partition, b.Partition) })
}

func (g *group) assign(t *task, m *member) {
	t.assignees = append(t.assignees, m)
	g.addLoad(m, 1)
}

func (t *task) assignedTo(p *process) bool {
	return slices.ContainsFunc(t.assignees, func(m *member) bool { return m.process == p })
}
