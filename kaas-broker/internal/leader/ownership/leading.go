package ownership

import (
	"iter"
	"maps"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// This file lists what the broker leads, in two forms. Leading has only the partitions of topics,
// named as clients name them. Leadership also has the slots, and the location of each partition, as a
// snapshot needs them. Both leave out a partition whose takeover is still running, or whose
// leadership is known to have ended.

// Leading is a topic's partition that this broker leads.
type Leading struct {
	Topic     string
	TopicID   uuid.UUID
	Index     int32
	Partition *storage.Partition
}

// Leading lists the topics' partitions that this broker leads, in no order.
func (m *Manager) Leading() []Leading {
	m.mu.Lock()
	defer m.mu.Unlock()
	return leadingOf(maps.Values(m.entries), len(m.entries))
}

// Awake is like Leading, but leaves out the dormant partitions; see storage.Engine.Awake.
func (m *Manager) Awake() []Leading { return m.leadingAmong(m.options.Engine.Awake()) }

func (m *Manager) leadingAmong(awake []*storage.Partition) []Leading {
	m.mu.Lock()
	defer m.mu.Unlock()
	entries := m.awakeLocked(awake)
	return leadingOf(slices.Values(entries), len(entries))
}

func leadingOf(entries iter.Seq[*entry], count int) []Leading {
	led := make([]Leading, 0, count)
	for e := range entries {
		if at, is := e.place.(topicPlace); is && e.led() {
			led = append(led, Leading{Topic: at.topic.Name, TopicID: at.topic.ID, Index: at.index, Partition: e.partition})
		}
	}
	return led
}

// LeadingChanged signals to a single receiver that a leadership has begun or ended. One signal can
// stand for several changes, so the receiver must list the partitions again.
func (m *Manager) LeadingChanged() <-chan struct{} { return m.leading }

// Leadership is a partition of a topic or of the coordinator that this broker leads.
type Leadership struct {
	Key       assignment.Key
	Topic     string // empty for a coordinator partition
	Location  assignment.Location
	Partition *storage.Partition
}

// Leaderships lists the partitions and slots that this broker leads, in no order.
func (m *Manager) Leaderships() []Leadership {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := make([]Leadership, 0, len(m.entries))
	for k, e := range m.entries {
		if !e.led() {
			continue
		}
		l := Leadership{Key: k, Location: e.leadership.location, Partition: e.partition}
		if at, is := e.place.(topicPlace); is {
			l.Topic = at.topic.Name
		}
		all = append(all, l)
	}
	return all
}
