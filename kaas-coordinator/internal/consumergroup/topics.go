package consumergroup

import (
	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
)

// topic is a subscribed topic as the group knows it. It is stored because the next coordinator's
// snapshot may be behind, and the group must not go back with it.
type topic struct {
	ID         uuid.UUID `json:"topic_id"`
	Partitions int32     `json:"partitions"`

	// trusted is set once a snapshot of this process has shown the topic, or its deletion was
	// confirmed. Only then does a snapshot without the topic mean that it is deleted.
	trusted bool
}

// refreshTopics brings the group's topics up to date with its subscriptions and a snapshot.
func (m *Machine) refreshTopics(snapshot consumer.Topics) {
	m.snapshot = snapshot
	for name := range m.topics.rows {
		if !m.Subscribes(name) {
			m.changeTopic(name, nil)
		}
	}
	for name := range m.subscribed {
		id, partitions, exists := snapshot.Lookup(name)
		known := m.topics.rows[name]
		same := exists && known != nil && known.ID == id
		switch {
		case same && partitions <= known.Partitions: // topics never shrink
			known.trusted = true
		case !same && known != nil && !known.trusted: // see Unconfirmed
		case exists:
			m.changeTopic(name, &topic{ID: id, Partitions: partitions, trusted: true})
		case known != nil:
			m.changeTopic(name, nil)
		}
	}
}

func (m *Machine) changeTopic(name string, t *topic) {
	m.topics.put(name, t)
	m.invalidate("the subscribed topics changed")
}

// Unconfirmed returns the stored topics that no snapshot of this process has shown. They are either
// deleted or newer than the snapshot, and stay assigned until TopicsDeleted says which.
func (m *Machine) Unconfirmed() []uuid.UUID {
	var ids []uuid.UUID
	for _, t := range m.topics.rows {
		if !t.trusted {
			ids = append(ids, t.ID)
		}
	}
	return ids
}

// TopicsDeleted is the event that topics are known to be deleted for good.
func (m *Machine) TopicsDeleted(env Env, ids []uuid.UUID) {
	for _, id := range ids {
		if name, known := m.topicNames[id]; known {
			m.topics.rows[name].trusted = true
		}
	}
	m.snapshot = nil
	m.advance(env)
}

// nameOf returns the name of a topic that is not known to be deleted.
func (m *Machine) nameOf(snapshot consumer.Topics, id uuid.UUID) (string, bool) {
	if name, known := m.topicNames[id]; known && !m.topics.rows[name].trusted {
		return name, true
	}
	return snapshot.Name(id)
}

// idOf returns the id of a topic, which the group need not subscribe to.
func (m *Machine) idOf(snapshot consumer.Topics, name string) (uuid.UUID, bool) {
	if t := m.topics.rows[name]; t != nil {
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
