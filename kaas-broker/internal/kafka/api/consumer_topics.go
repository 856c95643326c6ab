package api

import (
	"iter"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
)

// ConsumerTopics returns the topics of a catalog for consumer.Config.
func ConsumerTopics(c *catalog.Catalog) func() consumer.Topics {
	return func() consumer.Topics { return consumerTopics{c.Snapshot()} }
}

// consumerTopics is a snapshot of the catalog as consumer.Topics.
type consumerTopics struct{ snapshot *catalog.Snapshot }

// Lookup implements consumer.Topics.
func (t consumerTopics) Lookup(name string) (uuid.UUID, int32, bool) {
	if topic, found := t.snapshot.ByName(name); found {
		return topic.ID, topic.Partitions, true
	}
	return uuid.Nil, 0, false
}

// Name implements consumer.Topics.
func (t consumerTopics) Name(id uuid.UUID) (string, bool) {
	if topic, found := t.snapshot.ByID(id); found {
		return topic.Name, true
	}
	return "", false
}

// Names implements consumer.Topics.
func (t consumerTopics) Names() iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, topic := range t.snapshot.Topics() {
			if !yield(topic.Name) {
				return
			}
		}
	}
}
