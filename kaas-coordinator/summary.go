package coordinator

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// GroupSummary describes a group for monitoring.
type GroupSummary struct {
	ID      string
	Type    group.Type
	State   group.State
	Members int
	Offsets []GroupOffset
	// Topics are those with an offset or a subscribed member, sorted. A share group has none.
	Topics []string
	// DeadLetters is the sum over the partitions of a share group.
	DeadLetters share.DeadLetters
	// Consumer is nil for a classic group, and for one whose members did not fit. The members of a
	// streams group have the input partitions of their active tasks.
	Consumer *consumer.Description
	// ClassicMembers are the members of a classic group, if they fit. They have only their IDs, client
	// host and assignment. The assignment is what the group's leader sent, and is empty during a
	// rebalance or if the members are not consumers.
	ClassicMembers []consumer.MemberDescription
	// Streams is nil for the other types.
	Streams *streams.Summary
}

// Summaries describes the groups of the slots that are served here. Unlike List and Describe it
// does not wait for storage, so it may show changes that are not durable yet. It returns at most
// maxGroups groups with maxOffsets offsets in all, and the number of groups that did not fit.
// It stops describing the members of groups when their number and that of their assigned
// partitions add up to maxOffsets. Groups come in the order of Census.
func (c *Coordinator) Summaries(maxGroups, maxOffsets int) (groups []GroupSummary, omitted int) {
	budget := maxOffsets // for members and their partitions
	for _, g := range c.rankGroups() {
		if len(groups) >= maxGroups || g.offsets > maxOffsets {
			omitted++
			continue
		}
		led, id := g.led, g.id
		g.visit(func(e *entry) {
			summary := GroupSummary{ID: id, Type: e.groupType(), State: e.state(), Members: e.size(), Offsets: c.groupOffsets(led, id)}
			if len(summary.Offsets) > maxOffsets {
				omitted++
				return
			}
			summary.Topics = led.readTopics(e)
			for _, o := range c.shareOffsets(led, id) {
				summary.DeadLetters.Add(o.State.DeadLetters)
			}
			budget -= e.summarize(&summary, budget)
			groups, maxOffsets = append(groups, summary), maxOffsets-len(summary.Offsets)
		})
	}
	return groups, omitted
}

func (g *classicGroup) summarize(s *GroupSummary, budget int) int {
	if s.Members > budget {
		return 0
	}
	// A client chooses the size of these assignments, so one group must not exceed the limit.
	if members := consumergroup.DescribeClassic(g.describe()); descriptionSize(members) <= budget {
		s.ClassicMembers = members
	}
	return descriptionSize(s.ClassicMembers)
}

func (g *consumerGroup) summarize(s *GroupSummary, budget int) int {
	if s.Members > budget {
		return 0
	}
	s.Consumer = new(g.machine.Describe(g.led.consumers.config.Topics()))
	return descriptionSize(s.Consumer.Members)
}

func (g *shareGroup) summarize(s *GroupSummary, budget int) int {
	if s.Members > budget {
		return 0
	}
	s.Consumer = new(g.members.Describe(g.led.consumers.config.Topics()))
	return descriptionSize(s.Consumer.Members)
}

func (g *streamsGroup) summarize(s *GroupSummary, budget int) int {
	s.Streams = new(g.machine.Summary(time.Now()))
	if s.Members+s.Streams.Tasks > budget {
		return 0
	}
	s.Streams.Members = g.machine.DescribeMembers()
	s.Consumer = new(g.machine.AsConsumers(s.Streams.Members))
	return descriptionSize(s.Consumer.Members)
}

func descriptionSize(members []consumer.MemberDescription) int {
	size := len(members)
	for i := range members {
		for _, topic := range members[i].Assignment {
			size += max(len(topic.Partitions), 1)
		}
	}
	return size
}
