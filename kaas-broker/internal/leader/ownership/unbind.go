package ownership

import (
	"context"
	"time"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-storage"
)

// unbindTimeout is how long the partitions of a topic that has left the catalog may take to unbind.
const unbindTimeout = 10 * time.Second

// giveUp abandons partitions after unbinding them. Abandoning a bound partition is safe, but it
// closes the journal that the other partitions use.
func (m *Manager) giveUp(partitions ...*storage.Partition) {
	ctx, cancel := context.WithTimeout(m.ctx, unbindTimeout)
	defer cancel()
	var unbinding errgroup.Group
	unbinding.SetLimit(m.options.Parallel)
	for _, p := range partitions {
		unbinding.Go(func() error {
			if m.options.Abandoning != nil {
				m.options.Abandoning(ctx, p)
			}
			if ctx.Err() == nil {
				_ = p.Unbind(ctx)
			}
			p.Abandon()
			return nil
		})
	}
	_ = unbinding.Wait()
}

// giveUpLocked runs giveUp for the partitions of a topic in the background.
func (m *Manager) giveUpLocked(topic uuid.UUID, partitions []*storage.Partition) {
	if len(partitions) == 0 {
		return
	}
	done := make(chan struct{})
	m.unbinding[topic] = done
	m.work.Go(func() {
		m.giveUp(partitions...)
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.unbinding[topic] == done {
			delete(m.unbinding, topic)
		}
		close(done)
	})
}

// awaitGivenUp keeps a topic that is restored at once from fencing this broker's own leaderships.
func (m *Manager) awaitGivenUp(ctx context.Context, topic uuid.UUID) error {
	m.mu.Lock()
	done := m.unbinding[topic]
	m.mu.Unlock()
	if done == nil {
		return nil
	}
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
