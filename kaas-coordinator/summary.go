package coordinator

import (
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

// GroupSummary describes a group for monitoring.
type GroupSummary struct {
	ID      string
	Type    group.Type
	State   group.State
	Members int
	Offsets []GroupOffset
	// Consumer is nil for a classic group, and for one whose members did not fit.
	Consumer *consumer.Description
}

// Summaries describes the groups of the slots that are served here. Unlike List and Describe it
// does not wait for storage, so it may show changes that are not durable yet. It returns at most
// maxGroups groups with maxOffsets offsets in all, and the number of groups that did not fit.
// It stops describing the members of consumer groups when their number and that of their assigned
// partitions add up to maxOffsets.
func (c *Coordinator) Summaries(maxGroups, maxOffsets int) (groups []GroupSummary, omitted int) {
	room := maxOffsets // for members and their partitions
	for _, led := range c.all() {
		if led.enter() != nil {
			continue // the slot has moved to another broker
		}
		for _, id := range slices.Sorted(maps.Keys(led.groups)) {
			if len(groups) >= maxGroups {
				omitted++
				continue
			}
			e := led.groups[id]
			partitions := e.offsets.Partitions()
			if len(partitions) > maxOffsets {
				omitted++
				continue
			}
			summary := GroupSummary{ID: id, Type: e.groupType(), State: e.state(), Members: e.size()}
			for _, at := range partitions {
				topic, known := c.topicID(at.Topic)
				if committed, found := e.offsets.Get(at, topic); known && found {
					summary.Offsets = append(summary.Offsets, GroupOffset{Group: id, Partition: at, Offset: committed.Offset})
				}
			}
			if g := led.consumerGroup(id); g != nil && summary.Members <= room {
				summary.Consumer = new(g.machine.Describe(led.consumers.config.Topics()))
				room -= descriptionSize(summary.Consumer)
			}
			groups, maxOffsets = append(groups, summary), maxOffsets-len(summary.Offsets)
		}
		led.Unlock()
	}
	return groups, omitted
}

func descriptionSize(d *consumer.Description) int {
	size := len(d.Members)
	for i := range d.Members {
		for _, topic := range d.Members[i].Assignment {
			size += len(topic.Partitions)
		}
	}
	return size
}
