package coordinator

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
)

// EvictMembers removes the members that may be assigned a topic's name, from those groups of a slot
// that have an offset for the topic's id. A consumer keeps its position when the name passes to
// another topic, and would skip records or commit over that offset. An evicted one joins again, and
// fetches the offset.
//
// Errors: ErrLoading, ErrNotCoordinator, and ctx's.
func (c *Coordinator) EvictMembers(ctx context.Context, number int, topic string, topicID uuid.UUID) error {
	arrived := time.Now()
	led, err := c.findSlot(number)
	if err != nil {
		return err
	}
	return led.settled(ctx, arrived, func() {
		for _, e := range led.groups {
			if e.size() > 0 && hasOffset(e.offsets, topic, topicID) {
				e.evict(topic)
			}
		}
	})
}

func hasOffset(offsets *offset.Offsets, topic string, id uuid.UUID) bool {
	return slices.ContainsFunc(offsets.Partitions(), func(at offset.Partition) bool {
		_, found := offsets.Get(at, id)
		return found && at.Topic == topic
	})
}

// evict removes all members of a subscribed group that is rebalancing, because cooperative ones
// keep their partitions meanwhile.
func (g *classicGroup) evict(topic string) {
	if !errors.Is(g.mayDelete(topic), ErrSubscribed) {
		return
	}
	// Every version of an assignment has the name after its length.
	name := append(binary.BigEndian.AppendUint16(nil, uint16(len(topic))), topic...)
	var holders []string
	for _, m := range g.describe().Members {
		if g.state() != group.Stable || bytes.Contains(m.Assignment, name) {
			holders = append(holders, m.MemberID)
		}
	}
	forceLeave(g, holders, topic)
}

func (g *consumerGroup) evict(topic string) {
	forceLeave(g, g.machine.Holders(g.led.consumers.config.Topics(), topic), topic)
}

func (g *streamsGroup) evict(topic string) {
	g.machine.Evict(g.led.streamsEnv(g.id), topic)
	if _, err := g.endEvent(nil); err != nil && !isGone(err) {
		g.led.log.Warn().Err(err).Str("group", g.id).Str("topic", topic).Msg("members could not be evicted")
	}
}

// evict does nothing, because the members of a share group keep no position.
func (g *shareGroup) evict(string) {}

func forceLeave(g membership, members []string, topic string) {
	var leaving []group.LeaveRequest
	for _, member := range members {
		leaving = append(leaving, group.LeaveRequest{MemberID: member, Reason: "topic " + topic + " is being restored"})
	}
	if len(leaving) > 0 {
		g.leave(leaving)
	}
}
