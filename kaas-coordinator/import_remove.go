package coordinator

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
)

// ImportedOffsets lists the offsets in some topics that GroupImport.Removed would delete, for the
// groups of slots that are served here, in no order.
//
// Errors: ErrLoading, ErrNotCoordinator, and ctx's.
func (c *Coordinator) ImportedOffsets(ctx context.Context, slots []int, topics []uuid.UUID) (groups []GroupImport, _ error) {
	arrived, wanted := time.Now(), make(map[uuid.UUID]bool, len(topics))
	for _, id := range topics {
		wanted[id] = true
	}
	for _, number := range slots {
		led, err := c.findSlot(number)
		if err == nil {
			err = led.runAndAwaitCertain(ctx, arrived, func() {
				for id := range led.groups {
					offsets := slices.DeleteFunc(led.removableImports(id), func(o CommitOffset) bool { return !wanted[o.TopicID] })
					if len(offsets) > 0 {
						groups = append(groups, GroupImport{Group: id, Share: led.shareGroup(id) != nil, Offsets: offsets})
					}
				}
			})
		}
		if err != nil {
			return nil, fmt.Errorf("coordinator partition %d: %w", number, err)
		}
	}
	return groups, nil
}

// removableImports returns the imported offsets of a group. It returns none for a group that has
// moved here, whose idle partitions still depend on them. The caller holds the lock.
func (l *leadership) removableImports(id string) (offsets []CommitOffset) {
	e := l.groups[id]
	if e == nil || e.size() > 0 {
		return nil
	}
	if g := l.shareGroup(id); g != nil {
		for p, state := range g.states {
			if state.Imported == (offset.Snapshot{}) {
				return nil
			}
			offsets = append(offsets, CommitOffset{Partition: offset.Partition{Topic: p.Topic, Partition: p.Partition}, TopicID: p.TopicID, Offset: state.Start()})
		}
	}
	for _, at := range e.offsets.Partitions() {
		if _, local := l.storedOffset(id, CommitOffset{Partition: at}); local && e.protocolType() != "" { // it has had members
			return nil
		}
		for _, version := range e.offsets.Versions(at) {
			o := CommitOffset{Partition: at, TopicID: version.TopicID, Offset: version.Offset}
			if _, local := l.storedOffset(id, o); !local {
				offsets = append(offsets, o)
			}
		}
	}
	return offsets
}

// removeImported applies GroupImport.Removed. A group goes with its last offset. The caller holds
// the lock.
func (l *leadership) removeImported(id string, from offset.Snapshot, g GroupImport) error {
	shares := l.shareGroup(id)
	if len(g.Removed) == 0 || g.Share != (shares != nil) || len(l.removableImports(id)) == 0 {
		return nil
	}
	if g.Share {
		return shares.removeImported(from, g.Removed)
	}
	var targets []offset.Target
	for _, o := range g.Removed {
		if stored, local := l.storedOffset(id, o); !local && supersedes(from, stored.Imported) {
			targets = append(targets, offset.Target{Partition: o.Partition, TopicID: stored.TopicID})
		}
	}
	return l.remove(id, l.groups[id], targets)
}

func (g *shareGroup) removeImported(from offset.Snapshot, offsets []CommitOffset) error {
	removed := shareStates{}
	for _, o := range offsets {
		if stored := g.states[o.sharePartition()]; stored != nil && supersedes(from, stored.Imported) {
			removed[o.sharePartition()] = nil
		}
	}
	if len(removed) == len(g.states) {
		return g.led.delete(g.id)
	}
	return g.store(removed)
}
