package catalog

import (
	"maps"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Topic is one topic. It must not be changed once it has been published.
type Topic struct {
	// Name is the name on the wire.
	Name string
	// ID tells this topic from earlier and later ones of its name (KIP-516).
	ID uuid.UUID
	// Partitions is the number of partitions, numbered from 0.
	Partitions int32
	// ReplicationFactor and Replicas are those of assignment.Topic: what clients asked for.
	ReplicationFactor int32
	Replicas          map[int32][]int32
	// Locations are where the partitions lie, by number. nil: on the default volume, and none has moved.
	Locations []assignment.Location
	// Targets are the volumes that partitions shall move to, by number. nil: none shall.
	Targets map[int32]string
	// Overrides are the configurations set on the topic itself, by Kafka's dotted names.
	Overrides map[string]string
	// Effective is what holds for the topic: its overrides over the broker's configuration.
	Effective topicconfig.Effective
	// Internal topics belong to the broker: Metadata marks them, and clients may not produce to
	// them.
	Internal bool
	// Mirror is the zero value unless a mirror has created the topic.
	Mirror assignment.Mirror
}

// HasPartition says whether partition is one of the topic's.
func (t *Topic) HasPartition(partition int32) bool {
	return partition >= 0 && partition < t.Partitions
}

// Location returns where a partition lies.
func (t *Topic) Location(partition int32) assignment.Location {
	if t.Locations == nil {
		return assignment.Location{Volume: assignment.DefaultVolume}
	}
	return t.Locations[partition]
}

// Clone returns a copy that may be changed.
func (t *Topic) Clone() *Topic {
	clone := *t
	clone.Overrides = maps.Clone(t.Overrides)
	return &clone
}
