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
	// holdLease ends the hold of a caller that has failed.
	holdLease = 10 * time.Second
	// rejoinTimeout exceeds the longest heartbeat interval that Kafka's defaults allow, 15 s.
	rejoinTimeout = 17 * time.Second
	// A held OffsetFetch waits, because some clients have only a few retries.
	heldFetchTimeout = 3 * time.Second
)

var errHeld = fmt.Errorf("%w: the topic is being restored", ErrLoading)

// holds are a group's topics that are about to return. They are not stored.
type holds struct {
	until map[string]time.Time // by the topic's name
	// Evicted members return with new ids, so the group's former size shows that they are back.
	size     int
	rejoinBy time.Time
	// joining are the members whose joins are held. former are the ids of the classic members from
	// before the eviction, whose joins do not show that they have given up a position.
	joining, former map[string]bool
	// released is closed to wake the Fetch calls that wait. It is nil until one does.
	released chan struct{}
}

// HoldMembers prepares the groups of EvictMembers for a topic that is about to get a name. It evicts
// their members, and answers joins, and a Fetch of that name, with ErrLoading. An evicted member
// reads until its next heartbeat, so ready is false until all try to join, for 17 s at most.
//
// Repeat the call at least every 10 s, until the topic has the name. Then call EvictMembers.
//
// Errors: ErrLoading, ErrNotCoordinator, and ctx's.
func (c *Coordinator) HoldMembers(ctx context.Context, number int, topic string, topicID uuid.UUID) (ready bool, err error) {
	ready = true
	err = c.eachGroupOf(ctx, number, topic, topicID, func(led *leadership, e *entry) {
		ready = led.hold(e, topic) && ready
	})
	return ready && err == nil, err
}

// hold needs the lock.
func (l *leadership) hold(e *entry, topic string) (ready bool) {
	now, size := time.Now(), e.size()
	if e.holds == nil {
		e.holds = &holds{until: map[string]time.Time{}}
		if empty := l.wall().Sub(e.use().EmptySince); empty < rejoinTimeout && empty > now.Sub(l.began) {
			e.holds.size, e.holds.rejoinBy = 1, now.Add(rejoinTimeout-empty) // the last leader may have evicted them
		}
	}
	h := e.holds
	if !h.isActive() {
		h.joining, h.former = map[string]bool{}, map[string]bool{}
		for _, m := range e.describe().Members {
			h.former[m.MemberID] = true
		}
	}
	if size+len(h.joining) >= h.size || !now.Before(h.rejoinBy) {
		h.size = 0
	}
	if !h.has(topic) && size > 0 {
		if e.evict(topic); e.size() < size {
			h.size, h.rejoinBy = max(h.size, size+len(h.joining)), now.Add(rejoinTimeout)
		}
	}
	h.until[topic] = now.Add(holdLease)
	return h.size == 0
}

// holdsJoin reports whether a classic join must wait. The group would assign the partitions of the
// topic that is replaced, and librdkafka does not join again when their number changes. The first
// join of a dynamic member passes, to get the id by which its retries are counted once.
func (l *leadership) holdsJoin(id string, r group.JoinRequest) bool {
	e, member := l.groups[id], r.MemberID
	if e == nil || !e.holds.isActive() || e.holds.former[member] {
		return false
	}
	if r.InstanceID != nil {
		member = *r.InstanceID
	}
	if member != "" {
		e.holds.noteJoin(member)
	}
	return member != ""
}

// holdsHeartbeat reports whether a heartbeat could assign the topic that is replaced. Java would
// keep asking for the offsets of that topic id. An evicted member must get its usual error.
func (l *leadership) holdsHeartbeat(id, member string, epoch int32) bool {
	switch e := l.groups[id]; {
	case e == nil || !e.holds.isActive() || epoch < consumer.JoinEpoch:
		return false
	case e.usesEpochs(member):
		return true
	case epoch == consumer.JoinEpoch:
		e.holds.noteJoin(member)
		return true
	default:
		return false
	}
}

func (h *holds) noteJoin(member string) {
	if len(h.joining) < h.size {
		h.joining[strings.Clone(member)] = true
	}
}

// isActive accepts a nil receiver.
func (h *holds) isActive() bool {
	return h != nil && slices.ContainsFunc(slices.Collect(maps.Keys(h.until)), h.has)
}

// has accepts a nil receiver.
func (h *holds) has(topic string) bool { return h != nil && time.Now().Before(h.until[topic]) }

// release reports whether the topic was held. The wait for evicted members stays, for a retry.
func (h *holds) release(topic string) (held bool) {
	if held = h.has(topic); h != nil {
		delete(h.until, topic)
	}
	h.wakeFetches()
	return held
}

// wakeFetches accepts a nil receiver.
func (h *holds) wakeFetches() {
	if h != nil && h.released != nil {
		close(h.released)
		h.released = nil
	}
}

// fetchHold is what a held Fetch waits for.
type fetchHold struct {
	released, ended <-chan struct{}
	expires         time.Time
}

// holdOfFetch returns nil unless a topic of the partitions is held. It needs the lock.
func (l *leadership) holdOfFetch(id string, partitions []offset.Partition) *fetchHold {
	e := l.groups[id]
	if e == nil || e.holds == nil {
		return nil
	}
	h := e.holds
	i := slices.IndexFunc(partitions, func(at offset.Partition) bool { return h.has(at.Topic) })
	if i < 0 {
		return nil
	}
	if h.released == nil {
		h.released = make(chan struct{})
	}
	return &fetchHold{released: h.released, ended: l.ctx.Done(), expires: h.until[partitions[i].Topic]}
}

// await sleeps until the hold may have ended, and reports whether the Fetch should try again.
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
