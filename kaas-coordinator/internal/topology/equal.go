package topology

import (
	"cmp"
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// Equal reports whether two checked topologies are the same. As in Kafka, the order of
// subtopologies does not matter, and every other order does.
func Equal(a, b *streams.Topology) bool {
	return a.Epoch == b.Epoch && slices.EqualFunc(ordered(a), ordered(b), equalSubtopologies)
}

// ordered sorts subtopologies by ID. The Java client's IDs are numbers, so "9" comes before "10".
func ordered(t *streams.Topology) []*streams.Subtopology {
	subtopologies := make([]*streams.Subtopology, len(t.Subtopologies))
	for i := range subtopologies {
		subtopologies[i] = &t.Subtopologies[i]
	}
	slices.SortFunc(subtopologies, func(a, b *streams.Subtopology) int {
		return cmp.Or(cmp.Compare(len(a.ID), len(b.ID)), cmp.Compare(a.ID, b.ID))
	})
	return subtopologies
}

func equalSubtopologies(a, b *streams.Subtopology) bool {
	return a.ID == b.ID && slices.Equal(a.SourceTopics, b.SourceTopics) && slices.Equal(a.RepartitionSinks, b.RepartitionSinks) &&
		slices.EqualFunc(a.RepartitionSources, b.RepartitionSources, equalTopics) &&
		slices.EqualFunc(a.Changelogs, b.Changelogs, equalTopics) &&
		slices.EqualFunc(a.CopartitionGroups, b.CopartitionGroups, equalGroups)
}

func equalTopics(a, b streams.InternalTopic) bool {
	return a.Name == b.Name && a.Partitions == b.Partitions && a.ReplicationFactor == b.ReplicationFactor && slices.Equal(a.Configs, b.Configs)
}

func equalGroups(a, b streams.CopartitionGroup) bool {
	return slices.Equal(a.SourceTopics, b.SourceTopics) && slices.Equal(a.RepartitionSources, b.RepartitionSources)
}
