package metastore

import (
	"fmt"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/affinity"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// limitOf is zero for a topic without limits.
func (s *Store) limitOf(topic string) declare.TopicLimit {
	if s.options.TopicLimit == nil {
		return declare.TopicLimit{}
	}
	return s.options.TopicLimit(topic)
}

// add counts partitions of a topic, for the cluster and for its prefix.
func (c *checks) add(topic string, partitions int) {
	c.total += partitions
	c.byPrefix[c.store.limitOf(topic).Prefix] += partitions
}

// prefixLimit checks new partitions of a topic, together with the existing ones of its prefix.
func (c *checks) prefixLimit(topic string, more int32) error {
	limit := c.store.limitOf(topic)
	if present := c.byPrefix[limit.Prefix]; limit.Prefix != "" && present+int(more) > limit.MaxPartitions {
		return &declare.ReasonError{Sentinel: ErrPartitionLimit, Reason: fmt.Errorf(
			"the topics that begin with %s have %d partitions, and %d more would exceed their limit of %d",
			limit.Prefix, present, more, limit.MaxPartitions)}
	}
	return nil
}

// checkReserved keeps a topic with limits from gaining a reserved volume. former is nil for a new
// topic.
func (s *Store) checkReserved(topic string, former, config map[string]string) error {
	prefix := s.limitOf(topic).Prefix
	if prefix == "" {
		return nil
	}
	before, after := affinity.Of(former), affinity.Of(config)
	for _, volume := range s.options.Volumes.Members() {
		if volume.Reserved && after.Allows(volume) && !before.Allows(volume) {
			return &declare.ReasonError{Sentinel: ErrInvalidVolumeBinding, Reason: fmt.Errorf(
				"the volume %s is reserved, and topics that begin with %s may not name or select it", volume.Name, prefix)}
		}
	}
	return nil
}
