package coordinator

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// holdLease ends the hold of a caller that has failed.
	holdLease = 10 * time.Second
	// rejoinTimeout exceeds the longest heartbeat interval that Kafka's defaults allow, 15 s.
	rejoinTimeout = 17 * time.Second
	// A held OffsetFetch waits, because some clients have only a few retries.
	heldFetchTimeout, heldFetchBackoff = 3 * time.Second, 200 * time.Millisecond
)

var errHeld = fmt.Errorf("%w: the topic is being restored", ErrLoading)

// holds are a group's topics that are about to return. They are not stored.
type holds struct {
	until map[string]time.Time // by the topic's name
	// Evicted members return with new ids, so the group's former size shows that they are back.
	size     int
	rejoinBy time.Time
}

// HoldMembers prepares the groups of EvictMembers for a topic that is about to get a name. It evicts
// their members, and Fetch then withholds their offsets for that name. An evicted member reads
// until its next heartbeat, so ready is false until all have joined again, for 17 s at most.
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
	if size >= h.size || !now.Before(h.rejoinBy) {
		h.size = 0
	}
	if !h.has(topic) && size > 0 {
		if e.evict(topic); e.size() < size {
			h.size, h.rejoinBy = max(h.size, size), now.Add(rejoinTimeout)
		}
	}
	h.until[topic] = now.Add(holdLease)
	return h.size == 0
}

// has accepts a nil receiver.
func (h *holds) has(topic string) bool { return h != nil && time.Now().Before(h.until[topic]) }

func (h *holds) hasAny(partitions []offset.Partition) bool {
	return h != nil && slices.ContainsFunc(partitions, func(at offset.Partition) bool { return h.has(at.Topic) })
}

// release reports whether the topic was held. The wait for evicted members stays, for a retry.
func (h *holds) release(topic string) (held bool) {
	if held = h.has(topic); h != nil {
		delete(h.until, topic)
	}
	return held
}

// awaitRelease reports whether a held Fetch should try again.
func awaitRelease(ctx context.Context, arrived time.Time) bool {
	return time.Since(arrived) < heldFetchTimeout && retry.Sleep(ctx, heldFetchBackoff) == nil
}
