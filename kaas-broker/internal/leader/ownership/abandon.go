package ownership

// When a topic leaves the catalog, dropLocked closes its partitions in the background. That has two
// stages, each with a map of channels by topic, which are closed when the stage is over:
//
//   - Manager.unbinding lasts until giveUp has abandoned the partitions. A takeover of the same
//     topic waits for it, in awaitGivenUp.
//   - Manager.departing lasts until their files are closed, and the topic's takeovers and moves
//     have ended. Abandon waits for it, so that its caller can remove the files.

import (
	"context"
	"time"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Abandon closes a deleted topic's partitions without a handover (see giveUp), and waits until
// their files are closed: on NFS an open file cannot be removed. The topic must have left the
// catalog.
func (m *Manager) Abandon(ctx context.Context, id uuid.UUID) error {
	m.mu.Lock()
	if topic := m.topics[id]; topic != nil {
		m.dropLocked(topic)
		m.revisit[id] = true // it may be restored before follow sees the deletion
	}
	departed := m.departing[id] // it is also set if Run has dropped the topic first
	m.mu.Unlock()
	if departed == nil {
		return nil
	}
	select {
	case <-departed:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// HasTopic reports whether partitions of a topic may be open here, or are still being closed.
func (m *Manager) HasTopic(id uuid.UUID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.topics[id] != nil || m.departing[id] != nil
}

// dropLocked forgets a topic and begins to close what is open of it.
func (m *Manager) dropLocked(topic *catalog.Topic) {
	delete(m.topics, topic.ID)
	var closings []<-chan struct{}
	var open []*storage.Partition
	for index := range topic.Partitions {
		k := assignment.Key{Topic: topic.ID, Partition: index}
		e := m.entries[k]
		if e == nil {
			continue
		}
		delete(m.entries, k)
		if e.taking != nil {
			closings = append(closings, e.taking.done)
		}
		if e.move.attempt != nil {
			closings = append(closings, e.move.attempt.done)
		}
		if p := e.endLocked(ErrUnknownPartition); p != nil {
			open = append(open, p)
			closings = append(closings, p.Closed())
		}
	}
	m.giveUpLocked(topic.ID, open)
	if len(closings) > 0 {
		departed := make(chan struct{})
		m.departing[topic.ID] = departed
		m.work.Go(func() { m.depart(topic.ID, closings, departed) })
	}
}

// depart closes departed when everything of a topic is closed. A file operation that hangs delays
// that until the manager ends.
func (m *Manager) depart(id uuid.UUID, closings []<-chan struct{}, departed chan<- struct{}) {
	for _, closed := range closings {
		select {
		case <-closed:
		case <-m.ctx.Done():
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.departing, id)
	close(departed)
}

// unbindTimeout is how long the partitions of a topic that has left the catalog may take to unbind.
const unbindTimeout = 10 * time.Second

// giveUp abandons partitions after unbinding them from the shared journal; see
// storage.Partition.Unbind. Abandoning a bound partition is safe, but it closes the journal that
// the other partitions use.
func (m *Manager) giveUp(partitions ...*storage.Partition) {
	ctx, cancel := context.WithTimeout(m.ctx, unbindTimeout)
	defer cancel()
	var unbinding errgroup.Group
	unbinding.SetLimit(m.options.Parallel)
	for _, p := range partitions {
		unbinding.Go(func() error {
			// The broker uses this to let a pending snapshot link the files first.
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

// giveUpLocked starts giveUp for the partitions of a topic in the background, where it runs without
// the lock.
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

// awaitGivenUp waits until giveUpLocked has abandoned the partitions of a topic. If a deleted topic
// is restored at once, its takeovers would otherwise fence this broker's own leaderships.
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
