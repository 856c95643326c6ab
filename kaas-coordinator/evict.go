package coordinator

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

// EvictMembers removes the members that may be assigned a topic's name, from those groups of a slot
// that have an offset for the topic's id. A consumer keeps its position when the name passes to
// another topic, and would skip records or commit over that offset. An evicted one joins again, and
// fetches the offset. For a group that BlockJoins still blocks, it only ends that block.
//
// Errors: ErrLoading, ErrNotCoordinator, and ctx's.
func (c *Coordinator) EvictMembers(ctx context.Context, number int, topic string, topicID uuid.UUID) error {
	return c.eachGroupOf(ctx, number, topic, topicID, func(_ *leadership, e *entry) {
		if !e.blocks.release(topic) && e.size() > 0 {
			e.evict(topic)
		}
	})
}

// eachGroupOf visits the groups with an offset for a topic, under the slot's lock.
func (c *Coordinator) eachGroupOf(ctx context.Context, number int, topic string, topicID uuid.UUID, visit func(*leadership, *entry)) error {
	arrived := time.Now()
	led, err := c.findSlot(number)
	if err != nil {
		return err
	}
	return led.runAndAwaitCertain(ctx, arrived, func() {
		for _, e := range led.groups {
			if len(e.offsets.OfTopic(topic, topicID)) > 0 {
				visit(led, e)
			}
		}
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
	forceLeave(g, g.machine.Grantees(g.led.consumers.config.Topics(), topic), topic)
}

func (g *streamsGroup) evict(topic string) {
	g.machine.Evict(g.led.streamsEnv(g.id), topic)
	if err := g.endEvent(nil); err != nil && !isGone(err) {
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
