package ownership

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
)

// Finding the troubled partitions visits all of them. Above manyPartitions, monitors therefore share
// one search for searchLifetime, so that the cost of a probe does not grow with the broker. The state of
// the partitions that it found is always read anew.
const (
	manyPartitions = 500
	searchLifetime = time.Second
)

// search is a result of storage.Engine.Troubled.
type search struct {
	began time.Time
	found []*storage.Partition
}

// Troubled is like Leading, but has only the partitions of storage.Engine.Troubled. On a large broker,
// a new one can be missing for a second.
func (m *Manager) Troubled() []Leading { return m.leadingAmong(m.troubled()) }

// RecentHealth is Health, except that new damage of a served partition can be missing as in Troubled.
func (m *Manager) RecentHealth() Health { return m.healthOf(m.troubled()) }

func (m *Manager) troubled() []*storage.Partition {
	m.mu.Lock()
	many := len(m.entries) > manyPartitions
	m.mu.Unlock()
	last := m.lastSearch.Load()
	if !many || last == nil || time.Since(last.began) >= searchLifetime {
		last = &search{time.Now(), m.options.Engine.Troubled()}
		m.lastSearch.Store(last)
	}
	return last.found
}
