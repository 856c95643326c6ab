package coordinator

import (
	"cmp"
	"context"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// GroupImport holds the offsets that a group has in another cluster.
type GroupImport struct {
	Group string
	// Offsets have the topic ids of this cluster. LeaderEpoch and CommitTime are ignored.
	Offsets []CommitOffset
	// Share marks a share group, whose offsets are start offsets.
	Share bool
	// Removed names partitions in which the other cluster no longer has an offset. Their imported
	// offsets are deleted, unless the group has begun to consume here.
	Removed []CommitOffset
}

// ImportResult is the state of a group after an import.
type ImportResult struct {
	// Err is ErrLoading, ErrNotCoordinator, group.ErrNotAvailable, ErrCommitTooLarge, ctx's error,
	// ErrGroupNotFound for a group of another type, ErrFeatureDisabled or ErrInvalidGroupID for a
	// share group, or ErrMetadataTooLarge, which does not hold up the group's other offsets.
	Err error
	// HasMembers means that the group runs here, so nothing was imported.
	HasMembers bool
	// Offsets has one entry for each of GroupImport.Offsets, unless Err is set.
	Offsets []HeldOffset
}

// HeldOffset is a group's offset for one partition in this cluster.
type HeldOffset struct {
	Offset int64 // -1 for none
	Local  bool  // a client has committed it here, or is committing it in an open transaction
}

// ImportOffsets stores offsets that were read from another cluster, and returns one result for each
// group. It never replaces a local commit, skips groups with members, and replaces an imported
// offset only from a later snapshot. The zero snapshot stores nothing and only reports.
//
// A consumer group's offsets are one atomic append under the keys of ordinary commits. Removals and
// the offsets of a share group are atomic for each partition. A repeat changes nothing.
// The results are returned after the sync and the check of the slot's claim.
func (c *Coordinator) ImportOffsets(ctx context.Context, from offset.Snapshot, groups []GroupImport) []ImportResult {
	ids, results := make([]string, len(groups)), make([]ImportResult, len(groups))
	for i, g := range groups {
		ids[i] = g.Group
	}
	errs := c.inGroupSlots(ctx, ids, func(led *leadership, i int) error {
		results[i] = c.importGroup(led, from, groups[i])
		return results[i].Err
	})
	for i, err := range errs {
		if err != nil {
			results[i] = ImportResult{Err: err}
		}
	}
	return results
}

// importGroup imports and reports one group. The caller holds the lock.
func (c *Coordinator) importGroup(led *leadership, from offset.Snapshot, g GroupImport) ImportResult {
	id := normal(g.Group)
	if err := led.removeImported(id, from, g); err != nil {
		return ImportResult{Err: err}
	}
	if g.Share {
		return c.importShareGroup(led, id, from, g.Offsets)
	}
	if led.shareGroup(id) != nil {
		return ImportResult{Err: consumergroup.Refuse(ErrGroupNotFound, "a share group of this cluster has the same id")}
	}
	e := led.groups[id]
	result := ImportResult{HasMembers: e != nil && e.size() > 0, Offsets: make([]HeldOffset, len(g.Offsets))}
	if !result.HasMembers {
		refusals, accepted := c.checkOffsets(id, g.Offsets)
		if err := cmp.Or(c.appendImported(led, id, from, accepted), cmp.Or(refusals...)); err != nil {
			return ImportResult{Err: err}
		}
	}
	for i, o := range g.Offsets {
		stored, local := led.storedOffset(id, o)
		result.Offsets[i] = HeldOffset{Offset: stored.Offset, Local: local}
	}
	return result
}

// appendImported writes the offsets that may be replaced and need to be. The caller holds the lock.
func (c *Coordinator) appendImported(led *leadership, id string, from offset.Snapshot, offsets []CommitOffset) error {
	if err := led.mayStoreOffsets(id, offsets); err != nil {
		return err
	}
	now, next := c.options.Stamp(), led.slot.Next()
	refreshBefore := now.Add(-c.options.Offsets.Retention / 2).UnixMilli()
	values := make(map[offset.Partition]offset.Committed, len(offsets))
	var records []slot.Record
	for _, o := range offsets {
		stored, local := led.storedOffset(id, o)
		if local || !from.After(stored.Imported) || !c.isCurrentTopic(o) {
			continue
		}
		if stored.Offset == o.Offset && stored.Metadata == o.Metadata && stored.CommitTime > refreshBefore {
			stored.Imported = from // only in memory, so that an idle group costs no writes
			led.group(id).offsets.Replace(o.Partition, stored)
			continue
		}
		// A Java consumer hangs on a leader epoch that is above that of the partition's leader.
		o.LeaderEpoch, o.CommitTime = -1, -1
		value := o.committed(-1, now, next+int64(len(records)))
		value.Imported = from
		values[o.Partition] = value
		records = append(records, led.group(id).offsets.CommitRecord(id, o.Partition, value))
	}
	if _, err := led.appendOffsets(records); err != nil {
		return appendError(err)
	}
	for at, value := range values {
		led.group(id).offsets.Commit(at, value)
	}
	return nil
}

// isCurrentTopic keeps a delayed import from replacing a commit for a newer topic of the same name.
func (c *Coordinator) isCurrentTopic(o CommitOffset) bool {
	id, known := c.topicID(o.Topic)
	return known && (id == o.TopicID || id == uuid.Nil)
}

// storedOffset returns a group's offset for the partition of o, or -1. The caller holds the lock.
func (l *leadership) storedOffset(id string, o CommitOffset) (stored offset.Committed, local bool) {
	e := l.groups[id]
	if e == nil {
		return offset.Committed{Offset: -1}, false
	}
	// An import after a staged offset would win over it when the transaction commits.
	_, staged := e.offsets.GetStaged(o.Partition, o.TopicID)
	stored, found := e.offsets.Get(o.Partition, o.TopicID)
	if !found {
		return offset.Committed{Offset: -1}, staged
	}
	return stored, staged || stored.Imported == offset.Snapshot{}
}
