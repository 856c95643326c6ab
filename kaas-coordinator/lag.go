package coordinator

// A group's lag covers every partition of the topics that it reads: those in which it has committed
// an offset, and those to which a member subscribes. Without a commit, the whole partition is lag.

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
)

// GroupPartition is a partition of a topic that a group reads.
type GroupPartition struct {
	Group string
	offset.Partition
}

// readTopics returns the existing topics that a group reads, sorted. A share group has none, because
// it begins in each partition with its first fetch. The caller holds the lock.
func (l *leadership) readTopics(e *entry) []string {
	topics := e.offsets.Topics()
	switch g := e.membership.(type) {
	case *classicGroup:
		if subscribed, _ := g.live.Machine().Topics(); e.size() > 0 {
			topics = append(topics, subscribed...)
		}
	case *consumerGroup:
		topics = append(topics, g.machine.Subscribed()...)
	case *streamsGroup:
		if e.state() != group.NotReady {
			topics = append(topics, g.machine.Subscribed()...)
		}
	}
	slices.Sort(topics)
	return slices.DeleteFunc(slices.Compact(topics), func(topic string) bool { return l.partitionCount(topic) == 0 })
}

func (l *leadership) partitionCount(topic string) int32 {
	_, partitions, _ := l.consumers.config.Topics().Lookup(topic)
	return partitions
}

// countUncommitted is the length of uncommitted without the cost of visiting the offsets. It misses
// the offsets that were committed as -1. The caller holds the lock.
func (l *leadership) countUncommitted(e *entry, committed int) int {
	partitions := 0
	for _, topic := range l.readTopics(e) {
		partitions += int(l.partitionCount(topic))
	}
	return max(partitions-committed, 0)
}

// uncommitted lists the partitions that a group reads without an offset. The caller holds the lock.
func (c *Coordinator) uncommitted(led *leadership, id string) (partitions []GroupPartition) {
	e := led.groups[id]
	for _, topic := range led.readTopics(e) {
		topicID, _ := c.topicID(topic)
		for index := range led.partitionCount(topic) {
			at := offset.Partition{Topic: topic, Partition: index}
			if value, found := e.offsets.Get(at, topicID); !found || value.Offset < 0 {
				partitions = append(partitions, GroupPartition{id, at})
			}
		}
	}
	return partitions
}
