package snapshot

import (
	"cmp"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/slotreplay"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// replayed is one coordinator partition of a clone's source.
type replayed struct {
	slotreplay.State

	sharesOf string // the topic id whose share groups are wanted, or empty
	starts   map[slot.Key]int64
}

func (b *cloneBuilder) newReplayed() replayed {
	r := replayed{State: slotreplay.New(), starts: map[slot.Key]int64{}}
	// The client of a plain clone may be of an earlier release, and take them for consumer groups.
	if b.request.Groups && b.request.Import != nil {
		r.sharesOf = b.source.row.ID.String()
	}
	return r
}

func (r replayed) apply(record slot.Record, at int64) error {
	switch key := record.Key; {
	case key.Kind != slot.KindSharePartition:
		return r.Apply(record, at)
	case key.Name != r.sharesOf:
	case record.Value == nil:
		delete(r.starts, key)
	default:
		state, err := share.Decode(key.Kind, record.Value)
		r.starts[key] = state.Start()
		return err
	}
	return nil
}

// groups returns the positions of all groups in the source.
func (s *source) groups(slots map[int32]replayed, commits slotreplay.Commits) (all []adminapi.GroupOffsets) {
	for _, r := range slots {
		for group, offsets := range r.Offsets {
			commits.CompleteStaged(group, offsets)
			g := adminapi.GroupOffsets{Group: group}
			for _, p := range s.partitions {
				if c, found := offsets.Get(offset.Partition{Topic: s.row.Name, Partition: p.Index}, p.TopicID); found {
					g.Offsets = append(g.Offsets, adminapi.CommittedOffset{Partition: p.Index, Offset: c.Offset, LeaderEpoch: c.LeaderEpoch, Metadata: []byte(c.Metadata)})
				}
			}
			if len(g.Offsets) > 0 {
				all = append(all, g)
			}
		}
		shares := map[string][]adminapi.CommittedOffset{}
		for key, start := range r.starts {
			if int(key.Partition) < len(s.partitions) {
				shares[key.ID] = append(shares[key.ID], adminapi.CommittedOffset{Partition: key.Partition, Offset: start, LeaderEpoch: -1})
			}
		}
		for group, offsets := range shares {
			slices.SortFunc(offsets, func(a, b adminapi.CommittedOffset) int { return cmp.Compare(a.Partition, b.Partition) })
			all = append(all, adminapi.GroupOffsets{Group: group, Offsets: offsets, Share: true})
		}
	}
	slices.SortFunc(all, func(a, b adminapi.GroupOffsets) int { return cmp.Compare(a.Group, b.Group) })
	return all
}
