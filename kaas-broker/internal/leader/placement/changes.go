package placement

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// changedTopics collects the result of TakeChanges. It has its own mutex, because its reader holds a
// lock that Options.Apply may need.
type changedTopics struct {
	mu  sync.Mutex
	ids map[uuid.UUID]bool
	all bool
}

// note must follow the publication of next, so that a reader of the changes sees that assignment.
// fenced says that this broker is fenced in it, which can change Outdated for any partition.
func (c *changedTopics) note(before, next *assignment.Assignment, fenced bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all = c.all || fenced
	if c.all {
		return
	}
	if c.ids == nil {
		c.ids = map[uuid.UUID]bool{}
	}
	for was, is := range next.Changes(before) {
		c.ids[cmp.Or(is, was).ID] = true
	}
}

// TakeChanges implements ownership.Plan.
func (p *Placement) TakeChanges() (topics []uuid.UUID, all bool) {
	c := &p.changedTopics
	c.mu.Lock()
	defer c.mu.Unlock()
	topics, all = slices.Collect(maps.Keys(c.ids)), c.all
	c.ids, c.all = nil, false
	return topics, all
}
