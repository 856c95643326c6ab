package repair

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/slotreplay"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	storage "github.com/kaas-rs/kaas/kaas-storage"
)

// shareLeaderEpochs returns each partition's highest leader epoch that has loaded a share state. The
// coordinator refuses a lower one, and with an equal one the leader cannot detect reused offsets.
func (c *coordinatorState) shareLeaderEpochs() map[partitionID]storage.Epoch {
	highest := make(map[partitionID]storage.Epoch)
	for _, s := range c.slots {
		for key, state := range s.Shares {
			id := partitionID{state.TopicID, key.Partition}
			highest[id] = max(highest[id], storage.Epoch(state.LoadedBy))
		}
	}
	return highest
}

// rewindShares returns the records that cut share states at the log end. A leader cuts a reset only
// at the first fetch, when new records may already have taken the lost offsets.
func (r *repair) rewindShares(states map[slot.Key]slotreplay.Share) (records []slot.Record) {
	keys := slices.SortedFunc(maps.Keys(states), func(a, b slot.Key) int {
		return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	for _, key := range keys {
		state := states[key]
		end, known := r.ends[partitionID{state.TopicID, key.Partition}]
		if !known || state.End <= end {
			continue
		}
		r.reportLossf("share group %s: offset of %s-%d moved back from %d to the log end, %d", key.ID, key.Topic, key.Partition, state.End, end)
		state.Progress = state.Cut(end)
		records = append(records, slot.Record{Key: key, Value: state.AppendJSON(nil)})
	}
	return records
}
