package streams

import (
	"errors"
	"slices"
)

// ErrInvalidTopology is STREAMS_INVALID_TOPOLOGY (130). The error that wraps it has the message for
// the client.
var ErrInvalidTopology = errors.New("topology is not valid")

// Topology is what the coordinator knows of an application. Its JSON encoding is stored.
type Topology struct {
	Epoch         int32         `json:"epoch"`
	Subtopologies []Subtopology `json:"subtopologies,omitempty"`
}

// Subtopology is a part of a Topology, with one task for each partition of its largest input.
type Subtopology struct {
	ID                 string             `json:"id"`
	SourceTopics       []string           `json:"source_topics,omitempty"`
	SourcePatterns     []string           `json:"-"` // refused, as in Kafka 4.4
	RepartitionSources []InternalTopic    `json:"repartition_sources,omitempty"`
	RepartitionSinks   []string           `json:"repartition_sinks,omitempty"`
	Changelogs         []InternalTopic    `json:"changelogs,omitempty"`
	CopartitionGroups  []CopartitionGroup `json:"copartition_groups,omitempty"`
}

// InternalTopic is a repartition topic or a changelog, which the broker creates.
type InternalTopic struct {
	Name              string     `json:"name"`
	Partitions        int32      `json:"partitions,omitempty"`         // 0: derived from the sources
	ReplicationFactor int16      `json:"replication_factor,omitempty"` // 0: the broker's default
	Configs           []KeyValue `json:"configs,omitempty"`
}

// CopartitionGroup names inputs that need equal partition counts, by their indexes in the
// Subtopology's fields of the same names.
type CopartitionGroup struct {
	SourceTopics       []int16 `json:"source_topics,omitempty"`
	RepartitionSources []int16 `json:"repartition_sources,omitempty"`
}

// KeyValue is a topic setting or a client tag.
type KeyValue struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

// Topics returns the names of all sources, repartition topics and changelogs, sorted and distinct.
func (t *Topology) Topics() []string {
	var names []string
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		names = append(append(names, s.SourceTopics...), s.RepartitionSinks...)
		for _, topic := range slices.Concat(s.RepartitionSources, s.Changelogs) {
			names = append(names, topic.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
