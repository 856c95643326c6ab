package coordinator

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// shareStates has states of share-partitions. A state is replaced, never modified.
type shareStates map[share.Partition]*share.State

func (s shareStates) sorted() []share.Partition {
	return slices.SortedFunc(maps.Keys(s), func(a, b share.Partition) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), bytes.Compare(a.TopicID[:], b.TopicID[:]), cmp.Compare(a.Partition, b.Partition))
	})
}

// LoadShares gives a partition leader the states of share-partitions, with one result for each load.
// Each gets a new, durable state epoch, which fences the writes of earlier loads. A result's error is
// share.ErrNoState, share.ErrNotSubscribed or share.ErrFenced.
//
// Errors: ErrInvalidGroupID, ErrLoading, ErrNotCoordinator, group.ErrNotAvailable, and ctx's. Some
// loads may have taken effect then.
func (c *Coordinator) LoadShares(ctx context.Context, id string, loads []share.Load) ([]share.Loaded, error) {
	return inGroupSlot(ctx, c, id, func(led *leadership, id string) ([]share.Loaded, error) {
		results := slices.Repeat([]share.Loaded{{Err: share.ErrNotSubscribed}}, len(loads))
		g, _ := led.findShareGroup(id)
		if g == nil {
			return results, nil
		}
		changes, epoch, initial := shareStates{}, led.slot.Next(), sync.OnceValue(g.states.initialCounts)
		for i, load := range loads {
			stored := cmp.Or(changes[load.Partition], g.states[load.Partition])
			if stored == nil && !g.members.Subscribes(load.Partition.Topic) {
				continue
			}
			if stored == nil && initial().isAdded(load.Partition) {
				load.Start = 0
			}
			state, err := load.Apply(stored, epoch)
			if results[i] = (share.Loaded{State: state, Err: err}); err == nil {
				changes[load.Partition] = &state
			}
		}
		return results, g.store(changes)
	})
}

// WriteShares stores the progress of share-partitions, with one result for each write: nil if it or
// a later write is durable, else share.ErrFenced or share.ErrInvalidState. Writes may be late or
// repeated. It keeps their ranges, which must not be modified afterwards.
//
// Errors: as for LoadShares.
func (c *Coordinator) WriteShares(ctx context.Context, id string, writes []share.Write) ([]error, error) {
	return inGroupSlot(ctx, c, id, func(led *leadership, id string) ([]error, error) {
		g, _ := led.findShareGroup(id)
		if g == nil {
			return slices.Repeat([]error{share.ErrFenced}, len(writes)), nil
		}
		results, changes := make([]error, len(writes)), shareStates{}
		for i, write := range writes {
			state, changed, err := write.Apply(cmp.Or(changes[write.Partition], g.states[write.Partition]))
			if results[i] = err; changed {
				changes[write.Partition] = &state
			}
		}
		return results, g.store(changes)
	})
}

// store appends states, where nil removes one. Share-partitions are independent of each other, so a
// large change is split into batches, and memory follows each.
func (g *shareGroup) store(changes shareStates) error {
	g.setInitialCounts(changes)
	partitions := changes.sorted()
	records := make([]slot.Record, len(partitions))
	var added []slot.Record
	for i, p := range partitions {
		records[i].Key = slot.Key{Kind: slot.KindSharePartition, ID: g.id, Name: p.TopicID.String(), Topic: p.Topic, Partition: p.Partition}
		if state := changes[p]; state != nil {
			records[i].Value = state.AppendJSON(nil)
			if g.states[p] == nil {
				added = append(added, records[i])
			}
		}
	}
	if err := g.led.mayGrow(memoryOfRecords(added)); err != nil {
		return err
	}
	for piece := range slot.Pieces(records) {
		if err := g.led.appendShare(piece...); err != nil {
			return err
		}
		for _, p := range partitions[:len(piece)] {
			if g.states[p] = changes[p]; changes[p] == nil {
				delete(g.states, p)
			}
		}
		partitions = partitions[len(piece):]
	}
	return nil
}

func (g *shareGroup) removeStates(selected func(share.Partition) bool) error {
	removed := shareStates{}
	for p := range g.states {
		if selected(p) {
			removed[p] = nil
		}
	}
	return g.store(removed)
}
