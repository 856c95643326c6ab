package coordinator

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// GroupSeed holds the offsets at which a group starts in the copy of a topic.
type GroupSeed struct {
	Group string
	// Offsets have the copy's name and id, which need not exist yet. CommitTime is ignored.
	Offsets []CommitOffset
	// Share marks a share group, whose offsets are start offsets.
	Share bool
	// InitialPartitions is share.State.InitialPartitions of the source.
	InitialPartitions int32
}

// SeedOffsets stores the offsets that groups lack for a topic id, also beside running members. It
// works in the slots that are served here, and returns one result for each group: nil when its
// offsets are durable. DeleteTopic with an empty name removes those of an abandoned copy.
//
// Each offset is stored atomically, and a repeat adds only the missing ones. The slot's claim
// fences other writers. A topic id is never used again.
//
// Errors: ErrLoading, ErrNotCoordinator, group.ErrNotAvailable, ErrGroupNotFound for a group of
// another type, ErrFeatureDisabled or ErrInvalidGroupID for a share group, and ctx's.
func (c *Coordinator) SeedOffsets(ctx context.Context, groups []GroupSeed) []error {
	ids := make([]string, len(groups))
	for i, g := range groups {
		ids[i] = normal(g.Group)
	}
	return c.inGroupSlots(ctx, ids, func(led *leadership, i int) error {
		switch g := groups[i]; {
		case len(g.Offsets) == 0:
			return nil
		case g.Share:
			return led.seedShares(ids[i], g)
		default:
			return led.seed(ids[i], g.Offsets, c.options.Stamp())
		}
	})
}

// seed needs the lock.
func (l *leadership) seed(id string, offsets []CommitOffset, now time.Time) error {
	if l.shareGroup(id) != nil {
		return consumergroup.Refuse(ErrGroupNotFound, "a share group of this cluster has the same id")
	}
	if err := l.mayStoreOffsets(id, offsets); err != nil {
		return err
	}
	stored, next := l.group(id).offsets, l.slot.Next()
	var values []offset.Committed
	var records []slot.Record
	for _, o := range offsets {
		if existing, found := stored.Get(o.Partition, o.TopicID); found && existing.TopicID == o.TopicID {
			continue
		}
		o.CommitTime, o.Metadata = -1, normal(o.Metadata)
		value := o.committed(-1, now, next+int64(len(records)))
		if _, staged := stored.GetStaged(o.Partition, o.TopicID); staged {
			value.Order = -1 // the open transaction wins if it commits
		}
		values, records = append(values, value), append(records, stored.CommitRecord(id, o.Partition, value))
	}
	for piece := range slot.Pieces(records) {
		if _, err := l.appendOffsets(piece); err != nil {
			return appendError(err)
		}
		for i, r := range piece {
			stored.Commit(offset.Partition{Topic: r.Key.Topic, Partition: r.Key.Partition}, values[i])
		}
		values = values[len(piece):]
	}
	return nil
}

// seedShares needs the lock.
func (l *leadership) seedShares(id string, seed GroupSeed) error {
	if id == "" || len(id) > consumergroup.MaxGroupIDBytes {
		return ErrInvalidGroupID
	}
	if err := l.ensureShareGroup(id); err != nil {
		return err
	}
	g, err := l.findShareGroup(id)
	if err != nil {
		return err
	}
	changes, epoch := shareStates{}, l.slot.Next()
	for _, o := range seed.Offsets {
		if p := o.sharePartition(); g.states[p] == nil {
			changes[p] = new(share.Reset(nil, o.Offset, epoch))
			changes[p].InitialPartitions = max(seed.InitialPartitions, 0)
		}
	}
	return g.store(changes)
}
