package coordinator

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
)

const (
	// blockLease ends the block of a caller that has failed.
	blockLease = 10 * time.Second
	// rejoinTimeout exceeds the longest heartbeat interval that Kafka's defaults allow, 15 s.
	rejoinTimeout = 17 * time.Second
	// A held OffsetFetch waits, because some clients have only a few retries.
	heldFetchTimeout = 3 * time.Second
)

var errBlocked = fmt.Errorf("%w: the topic is being restored", ErrLoading)

// topicBlocks are a group's topics that are about to return. While a topic is blocked, the group
// refuses joins, and a Fetch of the topic's offsets is held. Blocks are not stored.
type topicBlocks struct {
	until map[string]time.Time // by the topic's name
	// Evicted members return with new ids, so the group's former size shows that they are back.
	size     int
	rejoinBy time.Time
	// joining are the members whose joins are blocked. former are the ids of the classic members
	// from before the eviction, whose joins do not show that they have given up a position.
	joining, former map[string]bool
	// released is closed to wake the Fetch calls that wait. It is nil until one does.
	released chan struct{}
}

// BlockJoins prepares the groups of EvictMembers for a topic that is about to get a name. It evicts
// their members, and answers joins, and a Fetch of that name, with ErrLoading. An evicted member
// reads until its next heartbeat, so ready is false until all try to join, for 17 s at most.
//
// Repeat the call at least every 10 s, until the topic has the name. Then call EvictMembers.
//
// Errors: ErrLoading, ErrNotCoordinator, and ctx's.
func (c *Coordinator) BlockJoins(ctx context.Context, number int, topic string, topicID uuid.UUID) (ready bool, err error) {
	ready = true
	err = c.eachGroupOf(ctx, number, topic, topicID, func(led *leadership, e *entry) {
		ready = led.block(e, topic) && ready
	})
	return ready && err == nil, err
}

// block begins or renews the block of a topic in one group. The caller holds the lock.
func (l *leadership) block(e *entry, topic string) (ready bool) {
	now, size := time.Now(), e.size()
	if e.blocks == nil {
		e.blocks = &topicBlocks{until: map[string]time.Time{}}
		if empty := l.wall().Sub(e.use().EmptySince); empty < rejoinTimeout && empty > now.Sub(l.began) {
			e.blocks.size, e.blocks.rejoinBy = 1, now.Add(rejoinTimeout-empty) // the last leader may have evicted them
		}
	}
	b := e.blocks
	if !b.isActive() {
		b.joining, b.former = map[string]bool{}, map[string]bool{}
		for _, m := range e.describe().Members {
			b.former[m.MemberID] = true
		}
	}
	if size+len(b.joining) >= b.size || !now.Before(b.rejoinBy) {
		b.size = 0
	}
	if !b.has(topic) && size > 0 {
		e.evict(topic)
		if e.size() < size {
			b.size, b.rejoinBy = max(b.size, size+len(b.joining)), now.Add(rejoinTimeout)
		}
	}
	b.until[topic] = now.Add(blockLease)
	return b.size == 0
}

// blocksJoin reports whether a classic join must wait. The group would assign the partitions of the
// topic that is replaced, and librdkafka does not join again when their number changes. The first
// join of a dynamic member passes, to get the id by which its retries are counted once.
func (l *leadership) blocksJoin(id string, r group.JoinRequest) bool {
	e, member := l.groups[id], r.MemberID
	if e == nil || !e.blocks.isActive() || e.blocks.former[member] {
		return false
	}
	if r.InstanceID != nil {
		member = *r.InstanceID
	}
	if member != "" {
		e.blocks.noteJoin(member)
	}
	return member != ""
}

// blocksHeartbeat reports whether a heartbeat could assign the topic that is replaced. Java would
// keep asking for the offsets of that topic id. An evicted member must get its usual error.
func (l *leadership) blocksHeartbeat(id, member string, epoch int32) bool {
	switch e := l.groups[id]; {
	case e == nil || !e.blocks.isActive() || epoch < consumer.JoinEpoch:
		return false
	case e.usesEpochs(member):
		return true
	case epoch == consumer.JoinEpoch:
		e.blocks.noteJoin(member)
		return true
	default:
		return false
	}
}

func (b *topicBlocks) noteJoin(member string) {
	if len(b.joining) < b.size {
		b.joining[strings.Clone(member)] = true
	}
}

// isActive accepts a nil receiver.
func (b *topicBlocks) isActive() bool {
	return b != nil && slices.ContainsFunc(slices.Collect(maps.Keys(b.until)), b.has)
}

// has accepts a nil receiver.
func (b *topicBlocks) has(topic string) bool { return b != nil && time.Now().Before(b.until[topic]) }

// release reports whether the topic was blocked. The wait for evicted members stays, for a retry.
func (b *topicBlocks) release(topic string) (blocked bool) {
	blocked = b.has(topic)
	if b != nil {
		delete(b.until, topic)
	}
	b.wakeFetches()
	return blocked
}

// wakeFetches accepts a nil receiver.
func (b *topicBlocks) wakeFetches() {
	if b != nil && b.released != nil {
		close(b.released)
		b.released = nil
	}
}

// fetchHold is what a held Fetch waits for.
type fetchHold struct {
	released, ended <-chan struct{}
	expires         time.Time
}

// holdOfFetch returns nil unless a topic of the partitions is blocked. It needs the lock.
func (l *leadership) holdOfFetch(id string, partitions []offset.Partition) *fetchHold {
	e := l.groups[id]
	if e == nil || e.blocks == nil {
		return nil
	}
	b := e.blocks
	i := slices.IndexFunc(partitions, func(at offset.Partition) bool { return b.has(at.Topic) })
	if i < 0 {
		return nil
	}
	if b.released == nil {
		b.released = make(chan struct{})
	}
	return &fetchHold{released: b.released, ended: l.ctx.Done(), expires: b.until[partitions[i].Topic]}
}

// await sleeps until the block may have ended, and reports whether the Fetch should try again.
func (h *fetchHold) await(ctx context.Context, arrived time.Time) bool {
	left := heldFetchTimeout - time.Since(arrived)
	if left <= 0 {
		return false
	}
	select {
	case <-h.released:
	case <-h.ended:
	case <-time.After(min(left, time.Until(h.expires))):
	case <-ctx.Done():
		return false
	}
	return true
}
