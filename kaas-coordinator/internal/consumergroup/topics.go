package consumergroup

import (
	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
)

// refreshTopics brings the group's topics up to date with its subscriptions and a snapshot.
func (m *Machine) refreshTopics(snapshot consumer.Topics) {
	const reason = "the subscribed topics changed"
	m.snapshot = snapshot
	for name := range m.topics.Rows {
		if !m.Subscribes(name) {
			m.topics.Put(name, nil)
			m.invalidate(reason)
		}
	}
	for name := range m.subscribed {
		if m.topics.Refresh(name, snapshot) {
			m.invalidate(reason)
		}
	}
}

// Unconfirmed returns the stored topics that no snapshot of this process has shown. They stay
// assigned until TopicsDeleted names them.
func (m *Machine) Unconfirmed() []uuid.UUID { return m.topics.Unconfirmed() }

// TopicsDeleted is the event that topics are known to be deleted for good.
func (m *Machine) TopicsDeleted(env Env, ids []uuid.UUID) {
	m.topics.ConfirmDeleted(ids)
	m.snapshot = nil
	m.advance(env)
}

// nameOf returns the name of a topic that is not known to be deleted.
func (m *Machine) nameOf(snapshot consumer.Topics, id uuid.UUID) (string, bool) {
	if name, known := m.topicNames[id]; known && !m.topics.Rows[name].Trusted {
		return name, true
	}
	return snapshot.Name(id)
}

// idOf returns the id of a topic, which the group need not subscribe to.
func (m *Machine) idOf(snapshot consumer.Topics, name string) (uuid.UUID, bool) {
	if t := m.topics.Rows[name]; t != nil {
		return t.ID, true
	}
	id, _, exists := snapshot.Lookup(name)
	return id, exists
}

// named lists partitions by topic with the topics' names, leaving out deleted topics.
func (m *Machine) named(snapshot consumer.Topics, g grants) []consumer.TopicPartitions {
	all := g.byTopic()
	topics := all[:0]
	for _, t := range all {
		var exists bool
		if t.Topic, exists = m.nameOf(snapshot, t.TopicID); exists {
			topics = append(topics, t)
		}
	}
	return topics
}
