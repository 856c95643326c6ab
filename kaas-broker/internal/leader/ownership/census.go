package ownership

import (
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/persistent"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// census lets the manager follow changes and report its state without visiting every entry. Nearly
// all entries are settled: they are led, and need nothing until the catalog or the plan changes their
// topic.
//
// An entry joins unsettled whenever it is steered or changes, and only reviewLocked removes it. So
// every other entry is settled, and is recorded in byPartition and led. The manager's mutex guards
// the census.
type census struct {
	unsettled   map[*entry]struct{}
	byPartition map[*storage.Partition]*entry // the entries that are led
	led         []active.Led                  // the same in order of keys; replaced, never modified
	generation  uint64                        // counts the changes of led
}

func newCensus() *census {
	return &census{unsettled: map[*entry]struct{}{}, byPartition: map[*storage.Partition]*entry{}}
}

// reviewLocked brings the census up to date, and returns the entries that are still unsettled, in no
// order.
func (m *Manager) reviewLocked() []*entry {
	c := m.census
	entries := slices.Collect(maps.Keys(c.unsettled))
	c.record(entries)
	entries = slices.DeleteFunc(entries, func(e *entry) bool { return e.gone || m.isSettledLocked(e) })
	if len(entries) < len(c.unsettled) {
		// A new map, because one that had all entries during a start would stay slow to iterate.
		c.unsettled = make(map[*entry]struct{}, len(entries))
		for _, e := range entries {
			c.unsettled[e] = struct{}{}
		}
	}
	return entries
}

// record notes the leaderships that have begun or ended.
func (c *census) record(entries []*entry) {
	var ended, begun []active.Led
	for _, e := range entries {
		var p *storage.Partition
		if e.led() {
			p = e.partition
		}
		if p == e.recorded {
			continue
		}
		if e.recorded != nil {
			delete(c.byPartition, e.recorded)
			ended = append(ended, active.Led{Key: e.key})
		}
		if p != nil {
			c.byPartition[p] = e
			begun = append(begun, e.asLed())
		}
		e.recorded = p
	}
	if len(ended)+len(begun) > 0 {
		c.led = persistent.Merge(c.led, ended, begun, func(a, b active.Led) int { return a.Compare(b.Key) })
		c.generation++
	}
}

func (e *entry) asLed() active.Led {
	led := active.Led{Key: e.key, Epoch: int32(e.partition.Epoch())}
	if !e.key.IsSlot() {
		led.Location = e.leadership.location
	}
	return led
}

// isSettledLocked reports whether steerLocked would do nothing for an entry, and no report would list it.
func (m *Manager) isSettledLocked(e *entry) bool {
	if !e.led() || !e.wanted || e.taking != nil || e.wasRestored() {
		return false
	}
	location := e.place.location()
	moving := e.place.target() != "" || e.move.to != "" || e.move.attempt != nil
	moved := e.location != location || e.leadership.location != location || location.Copy > 0 && !e.leadership.swept
	if moving || moved {
		return false
	}
	plan, epoch := m.options.Plan, int32(e.partition.Epoch())
	return plan == nil || plan.Epoch(e.key) <= epoch && !plan.Outdated(e.key, epoch)
}

// wasRestored reports whether Restored lists the entry.
func (e *entry) wasRestored() bool {
	return e.restored != nil && time.Since(e.restored.at) < restoredFor
}

// Led lists everything that this broker leads, in order of keys. The slice must not be modified.
func (m *Manager) Led() []active.Led {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.reviewLocked()
	return m.census.led
}

// Generation changes whenever the result of Led does.
func (m *Manager) Generation() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.reviewLocked()
	return m.census.generation
}

// awakeLocked returns the led entries among the partitions of storage.Engine.Awake.
func (m *Manager) awakeLocked(awake []*storage.Partition) (entries []*entry) {
	m.reviewLocked()
	for _, p := range awake {
		if e := m.census.byPartition[p]; e != nil {
			entries = append(entries, e)
		}
	}
	return entries
}
