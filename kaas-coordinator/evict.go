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
		for id, e := range led.groups {
			if e.size() == 0 || !hasOffset(e.offsets, topic, topicID) {
				continue
			}
			var leaving []group.LeaveRequest
			for _, member := range led.holders(id, topic) {
				leaving = append(leaving, group.LeaveRequest{MemberID: member, Reason: "topic " + topic + " is being restored"})
			}
			if len(leaving) > 0 {
				e.leave(leaving)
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

// holders includes all members of a subscribed classic group that is rebalancing, because
// cooperative ones keep their partitions meanwhile. The caller holds the lock.
func (l *leadership) holders(id, topic string) (members []string) {
	if g := l.consumerGroup(id); g != nil {
		return g.machine.Holders(l.consumers.config.Topics(), topic)
	}
	e := l.groups[id]
	if !errors.Is(e.mayDelete(topic), ErrSubscribed) {
		return nil
	}
	// Every version of an assignment has the name after its length.
	name := append(binary.BigEndian.AppendUint16(nil, uint16(len(topic))), topic...)
	for _, m := range e.describe().Members {
		if e.state() != group.Stable || bytes.Contains(m.Assignment, name) {
			members = append(members, m.MemberID)
		}
	}
	return members
}
