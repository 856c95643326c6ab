package metastore

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/affinity"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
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
	if limit.Prefix == "" {
		return nil
	}
	if present := c.partitionsBefore(limit.Prefix) + c.byPrefix[limit.Prefix]; present+int(more) > limit.MaxPartitions {
		return &declare.ReasonError{Sentinel: ErrPartitionLimit, Reason: fmt.Errorf(
			"the topics that begin with %s have %d partitions, and %d more would exceed their limit of %d",
			limit.Prefix, present, more, limit.MaxPartitions)}
	}
	return nil
}

// partitionsBefore counts the partitions that a prefix had before the request. The prefixes can
// change at any time, so the result is kept only for the request.
func (c *checks) partitionsBefore(prefix string) int {
	count, known := c.beforeByPrefix[prefix]
	if known {
		return count
	}
	topics := c.before.of.Topics()
	i, _ := slices.BinarySearchFunc(topics, prefix, func(t *assignment.Topic, name string) int { return strings.Compare(t.Name, name) })
	for ; i < len(topics) && strings.HasPrefix(topics[i].Name, prefix); i++ {
		if t := topics[i]; t.HoldsName() && c.store.limitOf(t.Name).Prefix == prefix {
			count += len(t.Partitions)
		}
	}
	c.beforeByPrefix[prefix] = count
	return count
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
