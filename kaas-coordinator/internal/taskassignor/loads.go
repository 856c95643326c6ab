package taskassignor

import (
	"cmp"
	"container/heap"
)

// loads keeps processes, and the members of each, ordered by their numbers of tasks.
type loads struct {
	members   []*member
	processes loadHeap[*process]
}

type member struct {
	heapPosition
	index, load int
	process     *process
}

type process struct {
	heapPosition
	load    int
	members loadHeap[*member]
}

func newLoads(members []Member) *loads {
	l, processes := &loads{}, map[string]*process{}
	for i := range members {
		p, known := processes[members[i].Process]
		if !known {
			p = &process{}
			processes[members[i].Process] = p
		}
		l.members = append(l.members, &member{index: i, process: p})
		heap.Push(&p.members, l.members[i])
		if !known {
			heap.Push(&l.processes, p)
		}
	}
	return l
}

func (l *loads) addLoad(m *member, tasks int) {
	m.load += tasks
	m.process.load += tasks
	heap.Fix(&m.process.members, m.position)
	heap.Fix(&l.processes, m.process.position)
}

// leastLoadedOutside returns the least loaded member of the processes that are not excluded. There
// must be one.
func (l *loads) leastLoadedOutside(excluded func(*process) bool) *member {
	return l.search(0, excluded).leastLoaded()
}

// search returns the best process in a subtree of the heap, or nil. It descends only below excluded
// ones.
func (l *loads) search(position int, excluded func(*process) bool) *process {
	if position >= l.processes.Len() {
		return nil
	}
	if p := l.processes.items[position]; !excluded(p) {
		return p
	}
	left, right := l.search(2*position+1, excluded), l.search(2*position+2, excluded)
	if left == nil || right != nil && right.before(left) {
		return right
	}
	return left
}

func (p *process) leastLoaded() *member { return p.members.items[0] }

// before orders processes by their least loaded members, and then by their average loads.
func (p *process) before(other *process) bool {
	a, b := p.leastLoaded(), other.leastLoaded()
	return cmp.Or(a.load-b.load, p.load*other.members.Len()-other.load*p.members.Len(), a.index-b.index) < 0
}

func (m *member) before(other *member) bool {
	return cmp.Or(m.load-other.load, m.index-other.index) < 0
}

type heapPosition struct{ position int }

func (h *heapPosition) moveTo(position int) { h.position = position }

type heapItem[T any] interface {
	before(other T) bool
	moveTo(position int)
}

// loadHeap is a heap.Interface whose items know their positions, for heap.Fix.
type loadHeap[T heapItem[T]] struct{ items []T }

func (h *loadHeap[T]) Len() int { return len(h.items) }

func (h *loadHeap[T]) Less(i, j int) bool { return h.items[i].before(h.items[j]) }

func (h *loadHeap[T]) Swap(i, j int) {
	h.items[i], h.items[j] = h.items[j], h.items[i]
	h.items[i].moveTo(i)
	h.items[j].moveTo(j)
}

func (h *loadHeap[T]) Push(item any) {
	item.(T).moveTo(len(h.items))
	h.items = append(h.items, item.(T))
}

func (h *loadHeap[T]) Pop() any {
	last := h.items[len(h.items)-1]
	h.items = h.items[:len(h.items)-1]
	return last
}
