package ownership

import (
	"context"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Abandon unbinds and closes a deleted topic's partitions, and waits until their files are
// closed: on NFS an open file cannot be removed. The topic must have left the catalog.
func (m *Manager) Abandon(ctx context.Context, id uuid.UUID) error {
	m.mu.Lock()
	if topic := m.topics[id]; topic != nil {
		m.dropLocked(topic)
	}
	departed := m.departing[id] // also when Run has seen the topic leave before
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
