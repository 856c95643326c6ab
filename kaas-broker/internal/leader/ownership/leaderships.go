package ownership

import (
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Leadership is a partition of a topic or of the coordinator that this broker leads.
type Leadership struct {
	Key       assignment.Key
	Topic     string // empty for a coordinator partition
	Home      assignment.Home
	Partition *storage.Partition
}

// Leaderships lists them in no order. The takeover of each has ended.
func (m *Manager) Leaderships() []Leadership {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := make([]Leadership, 0, len(m.entries))
	for k, e := range m.entries {
		if !e.led() {
			continue
		}
		l := Leadership{Key: k, Home: e.leadership.home, Partition: e.partition}
		if at, is := e.place.(topicPlace); is {
			l.Topic = at.topic.Name
		}
		all = append(all, l)
	}
	return all
}
