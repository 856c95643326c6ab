package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/progress"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
)

// snapshot has the group offsets of the source, and its high watermarks of a moment later. Whatever
// an application wrote before it committed one of these offsets is below these watermarks.
type snapshot struct {
	number     offset.Snapshot
	at         time.Time // before the first request
	groups     []*sourceGroup
	listing    listing
	watermarks map[assignment.Key]int64 // of all topics of the mirror, as far as they could be read
	// importedErr means that groups may lack some that the source has deleted.
	importedErr error
	// listErr means that groups may lack some that the source has.
	listErr error
}

// takeSnapshot reads the offsets in some topics. A promotion needs stable offsets, and all groups.
func (s *session) takeSnapshot(ctx context.Context, rows []*assignment.Topic, forPromotion bool) (_ *snapshot, err error) {
	snap := &snapshot{number: offset.Snapshot{Epoch: s.Assignments.Current().Epoch, Counter: s.snapshots.Add(1)}, at: time.Now()}
	if err := s.readGroups(ctx, snap, rows, forPromotion); err != nil {
		return nil, err
	}
	// After the offsets, so that it shows whether they are of the right cluster and topics.
	snap.listing, snap.watermarks, err = s.readWatermarks(ctx)
	if err != nil {
		return nil, err
	}
	s.record(func(o *observations) {
		for _, row := range rows {
			delete(o.groupCounts, row.Name)
		}
		maps.Copy(o.groupCounts, snap.groupCounts())
	})
	return snap, nil
}

// readWatermarks also keeps them for the status.
func (s *session) readWatermarks(ctx context.Context) (listing, map[assignment.Key]int64, error) {
	l, err := s.list(ctx)
	if err != nil {
		return listing{}, nil, err
	}
	rows := s.rows()
	read := s.remote.bounds(ctx, l, rows, latest)
	s.record(func(o *observations) {
		known, unread := map[assignment.Key]int64{}, map[assignment.Key]bool{}
		for _, row := range rows {
			for _, key := range l.sourcePartitionsOf(row) {
				if end, found := read[key]; found {
					known[key] = end
				} else if end, found := o.watermarks[key]; found {
					known[key], unread[key] = end, true
				}
			}
		}
		o.watermarks, o.unread = known, unread
	})
	return l, read, nil
}

// readGroups gives a snapshot the groups that have or had offsets in some topics, or cannot be read.
// It also notes whether the source lists any group.
func (s *session) readGroups(ctx context.Context, snap *snapshot, rows []*assignment.Topic, forPromotion bool) error {
	if len(rows) == 0 {
		return nil
	}
	asking, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	var imported []coordinator.GroupImport
	imported, snap.importedErr = s.Brokers.ImportedOffsets(asking, idsOf(rows))
	listed, err := s.remote.listGroups(ctx)
	if _, incomplete := errors.AsType[*adminapi.IncompleteError](err); incomplete && !forPromotion {
		snap.listErr = err
	} else if err != nil {
		return fmt.Errorf("list groups: %w", err)
	}
	s.record(func(o *observations) { o.noGroups = len(listed) == 0 })
	groups := s.remote.selectGroups(listed, imported)
	err = s.remote.offsetsIn(rows, forPromotion).read(ctx, groups)
	snap.groups = filter(groups, func(g *sourceGroup) bool { return len(g.offsets)+len(g.imported) > 0 || g.err != nil })
	return err
}

// groupCounts counts the groups of each topic.
func (snap *snapshot) groupCounts() map[string]int {
	counts := map[string]int{}
	for _, g := range snap.groups {
		for _, topic := range topicsOf(g.offsets) {
			counts[topic]++
		}
	}
	return counts
}

func topicsOf(offsets []coordinator.CommitOffset) []string {
	topics := make([]string, len(offsets))
	for i, o := range offsets {
		topics[i] = o.Topic
	}
	return setOf(topics)
}

func keyOf(o coordinator.CommitOffset) assignment.Key {
	return assignment.Key{Topic: o.TopicID, Partition: o.Partition.Partition}
}

// groupImport is what became of a group of a snapshot.
type groupImport struct {
	sourceGroup

	local bool // it has members or its own commits here
	// differing is the first offset of the source that the group does not have here, and has not
	// passed.
	differing *coordinator.CommitOffset
	// passed are the offsets of the source that the group is ahead of here.
	passed []coordinator.CommitOffset
}

// importOffsets imports the offsets of a snapshot in some topics. With the zero number it only
// compares them. It skips failed partitions, where the same offset may be another record.
func (m *mirror) importOffsets(
	ctx context.Context, snap *snapshot, number offset.Snapshot, rows []*assignment.Topic, led map[assignment.Key]progress.Partition,
) []groupImport {
	matching := map[uuid.UUID]bool{}
	for _, row := range rows {
		matching[row.ID] = snap.listing.matches(row)
	}
	follows := func(o coordinator.CommitOffset) bool {
		return matching[o.TopicID] && led[keyOf(o)].Following && led[keyOf(o)].Failure == ""
	}
	all, requests := make([]groupImport, len(snap.groups)), make([]coordinator.GroupImport, len(snap.groups))
	exact := make([][]coordinator.CommitOffset, len(snap.groups)) // as requests, but not lowered
	for i, g := range snap.groups {
		all[i].sourceGroup = *g
		requests[i] = coordinator.GroupImport{Group: g.name, Share: g.share, Removed: filter(g.removed(), follows)}
		for _, o := range g.offsets {
			if end, known := snap.watermarks[keyOf(o)]; known {
				o.Offset = min(o.Offset, end)
			}
			matches, wanted := matching[o.TopicID]
			// The source may keep offsets of an earlier topic of this name, which had more partitions.
			obsolete := matches && o.Partition.Partition >= snap.listing.topics[o.Topic].partitions
			if follows(o) {
				exact[i] = append(exact[i], o)
				o.Offset = min(o.Offset, led[keyOf(o)].HighWatermark)
				requests[i].Offsets = append(requests[i].Offsets, o)
			} else if wanted && !obsolete && all[i].differing == nil {
				all[i].differing = new(o)
			}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	for i, result := range m.Brokers.ImportOffsets(ctx, number, requests) {
		if len(requests[i].Offsets)+len(requests[i].Removed) > 0 {
			all[i].err = cmp.Or(all[i].err, result.Err)
		}
		all[i].compare(exact[i], result)
	}
	return filter(all, func(g groupImport) bool { return len(g.offsets) > 0 || g.err != nil })
}

func (g *groupImport) compare(wanted []coordinator.CommitOffset, result coordinator.ImportResult) {
	g.local = result.HasMembers
	for i, stored := range result.Offsets {
		g.local = g.local || stored.Local
		mayLead := stored.Local || result.HasMembers
		if stored.Offset > wanted[i].Offset && mayLead {
			g.passed = append(g.passed, wanted[i])
		} else if stored.Offset != wanted[i].Offset && g.differing == nil {
			g.differing = &wanted[i]
		}
	}
}

// obstacle says why the group could not go on here where it stopped on the source, or is empty.
func (g *groupImport) obstacle() string {
	switch {
	case errors.Is(g.err, kerr.UnstableOffsetCommit):
		return "commits offsets in an open transaction on the source; stop the application, and let the transaction end"
	case g.isHidden():
		return "is hidden from the mirror's user, so its offsets here may be outdated; allow Describe on it there, or delete it here"
	case g.err != nil:
		return fmt.Sprintf("cannot be copied: %v; if this persists, leave it out with kaas mirror promote --exclude-groups", g.err)
	case g.differing == nil:
		return ""
	}
	at := fmt.Sprintf("%s-%d", g.differing.Topic, g.differing.Partition.Partition)
	if g.local {
		name := g.name
		if !validName().MatchString(name) { // the source chooses it, and the advice is pasted into a shell
			name = "GROUP"
		}
		return fmt.Sprintf("has run here, and is behind the source's offset %d in %s; let it catch up, or stop it and run "+
			"kaas groups reset-offsets %s -t %s:%d --to %[1]d", g.differing.Offset, at, name, g.differing.Topic, g.differing.Partition.Partition)
	}
	return fmt.Sprintf("waits for the import of offset %d in %s", g.differing.Offset, at)
}

// isBlocked reports whether later imports will not help either.
func (g *groupImport) isBlocked() bool {
	return g.local && (g.running || g.differing != nil) || slices.ContainsFunc([]error{
		kerr.GroupAuthorizationFailed, coordinator.ErrGroupNotFound, coordinator.ErrFeatureDisabled, coordinator.ErrMetadataTooLarge,
	}, func(lasting error) bool { return errors.Is(g.err, lasting) })
}

func (g *groupImport) status() adminapi.MirrorGroup {
	status := adminapi.MirrorGroup{Name: g.name, Share: g.share, State: adminapi.GroupBehind, Partitions: len(g.offsets), Note: g.obstacle()}
	status.Blocked = g.isBlocked()
	switch {
	case g.local && g.running:
		status.State, status.Note = adminapi.GroupLocal, cmp.Or(status.Note, "also has members on the source; stop them")
	case g.local:
		status.State = adminapi.GroupLocal
	case g.running && g.err == nil:
		status.Note = "has members on the source; stop them before you move it"
	case status.Note == "":
		status.State = adminapi.GroupCurrent
	}
	return status
}
