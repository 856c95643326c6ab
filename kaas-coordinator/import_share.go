package coordinator

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

// importShareGroup is importGroup for start offsets. A state that a partition leader has loaded, or
// that a client has reset, counts as a local commit. The caller holds the lock.
func (c *Coordinator) importShareGroup(led *leadership, id string, from offset.Snapshot, offsets []CommitOffset) ImportResult {
	result := ImportResult{Offsets: slices.Repeat([]HeldOffset{{Offset: -1}}, len(offsets))}
	switch {
	case id == "" || len(id) > consumergroup.MaxGroupIDBytes:
		return ImportResult{Err: ErrInvalidGroupID}
	case led.mayCreateShareGroup(id) && (from == offset.Snapshot{} || !slices.ContainsFunc(offsets, c.isCurrentTopic)):
		return result
	}
	if err := led.ensureShareGroup(id); err != nil {
		return ImportResult{Err: err}
	}
	g, err := led.findShareGroup(id)
	if err == nil && g.size() == 0 {
		err = c.storeImportedStarts(g, from, offsets)
	}
	if err != nil {
		return ImportResult{Err: err}
	}
	result.HasMembers = g.size() > 0
	for i, o := range offsets {
		if state := g.states[o.sharePartition()]; state != nil {
			result.Offsets[i] = HeldOffset{Offset: state.Start(), Local: state.Imported == offset.Snapshot{}}
		}
	}
	return result
}

func (c *Coordinator) storeImportedStarts(g *shareGroup, from offset.Snapshot, offsets []CommitOffset) error {
	changes, epoch := shareStates{}, g.led.slot.Next()
	for _, o := range offsets {
		p := o.sharePartition()
		switch stored := g.states[p]; {
		case from == offset.Snapshot{}, stored != nil && !supersedes(from, stored.Imported), !c.isCurrentTopic(o):
		case stored != nil && stored.Start() == o.Offset: // only in memory, so that an idle group costs no writes
			g.states[p] = new(*stored)
			g.states[p].Imported = from
		default:
			changes[p] = new(share.Reset(stored, o.Offset, epoch))
			changes[p].Imported = from
		}
	}
	return g.store(changes)
}

// supersedes reports whether an offset was imported, and from an earlier snapshot.
func supersedes(from, imported offset.Snapshot) bool {
	return imported != offset.Snapshot{} && from.After(imported)
}

func (o CommitOffset) sharePartition() share.Partition {
	return share.Partition{Topic: o.Topic, TopicID: o.TopicID, Partition: o.Partition.Partition}
}
