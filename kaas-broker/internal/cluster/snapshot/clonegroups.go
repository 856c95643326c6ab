package snapshot

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/slotreplay"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
)

// forgetTimeout is short, because snapshots wait for a sweep.
const forgetTimeout = 2 * time.Second

// groups returns the positions of the groups in the source, with or without share groups.
func (s *source) groups(slots map[int32]slotreplay.State, commits slotreplay.Commits, withShares bool) (all []adminapi.GroupOffsets) {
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
		shares, initial := map[string][]adminapi.CommittedOffset{}, map[string]int32{}
		for key, state := range r.Shares {
			if withShares && state.TopicID == s.row.ID && int(key.Partition) < len(s.partitions) {
				shares[key.ID] = append(shares[key.ID], adminapi.CommittedOffset{Partition: key.Partition, Offset: state.Start(), LeaderEpoch: -1})
				initial[key.ID] = max(initial[key.ID], state.InitialPartitions)
			}
		}
		for group, offsets := range shares {
			slices.SortFunc(offsets, func(a, b adminapi.CommittedOffset) int { return cmp.Compare(a.Partition, b.Partition) })
			all = append(all, adminapi.GroupOffsets{Group: group, Offsets: offsets, Share: true, InitialPartitions: initial[group]})
		}
	}
	slices.SortFunc(all, func(a, b adminapi.GroupOffsets) int { return cmp.Compare(a.Group, b.Group) })
	return all
}

// seedGroups writes the offsets of the result's groups under the clone's id, where no consumer sees
// them before the topic has its row.
func (a *attempt) seedGroups(ctx context.Context, clone *metastore.Clone) (err error) {
	result := &a.creation.result
	all := len(result.Groups)
	permitted := slices.DeleteFunc(result.Groups, func(g adminapi.GroupOffsets) bool { return !a.creation.mayRead(g.Group) })
	result.DeniedGroups, clone.HasGroups = all-len(permitted), len(permitted) > 0
	a.reportf("writing the offsets of %d groups", len(permitted))
	result.Groups = nil
	result.Seeded, err = a.Positions.Seed(ctx, clone.Name, clone.Dirs.ID, permitted)
	if err != nil {
		return adminapi.Refuse(kerr.CoordinatorNotAvailable, "the topic is not created, because its groups' offsets cannot be written: %v; see kaas status", err)
	}
	return nil
}

// forgetGroups removes the offsets that a failed clone may have written.
func (m *Manager) forgetGroups(ctx context.Context, id uuid.UUID) error {
	ctx, cancel := context.WithTimeout(ctx, forgetTimeout)
	defer cancel()
	if err := m.DataPlane.DeleteOffsets(ctx, "", id); err != nil {
		return fmt.Errorf("delete its offsets: %s", err.Error()) // not wrapped: after a timeout, sweep would repeat it at once
	}
	return nil
}
