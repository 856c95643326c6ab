package mirror

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/progress"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// dataTimeout is how long group offsets wait for the records that were written before them.
const dataTimeout = time.Minute

// copyOffsets takes a snapshot, and imports it when its records are here. After a forced promotion
// an application then repeats work, but skips none whose output was lost.
func (s *session) copyOffsets(ctx context.Context) error {
	var listedFor scope
	s.observe(func(o *observations) { listedFor = o.topicsFor })
	snap, err := s.takeSnapshot(ctx, s.following(), false)
	if err != nil {
		return err
	}
	if s.hasNewPartitions(snap.listing) { // they may hold the output of these offsets
		if err := s.copyTopics(ctx); err != nil {
			return err
		}
	}
	led := s.measure(ctx)
	late := s.latePartitions(ctx, snap, led)
	if len(late) > 0 {
		groups := s.importOffsets(ctx, snap, offset.Snapshot{}, s.following(), led)
		s.copyDeadLetterSettings(ctx, groups) // before the mirror counts as synced, and is checked
		s.noteGroups(listedFor, groups)
	}
	for refreshed := snap.at; len(late) > 0 && time.Since(snap.at) < dataTimeout; {
		if time.Since(refreshed) >= offsetsInterval {
			// A leader that cannot append does not learn how far the source is.
			if _, _, err := s.readWatermarks(ctx); err != nil {
				return err
			}
			refreshed = time.Now()
			s.record(func(o *observations) { o.offsetsNote = cmp.Or(o.offsetsNote, "waiting for the records of "+some(late)) })
		}
		if err := retry.Sleep(ctx, pollInterval); err != nil {
			return err
		}
		led = s.measure(ctx)
		late = s.latePartitions(ctx, snap, led)
	}
	var note string
	if len(late) > 0 {
		// If the source is gone, the records never arrive, and a failover needs the earlier offsets.
		if _, err := s.list(ctx); err != nil {
			return err
		}
		note = "imported without waiting for " + some(late)
	}
	groups := s.importOffsets(ctx, snap, snap.number, s.following(), led)
	s.copyDeadLetterSettings(ctx, groups)
	s.noteGroups(listedFor, groups)
	s.record(func(o *observations) { o.noteImport(snap, groups, note) })
	return nil
}

// noteImport lets the age of the offsets grow until each group has those of the source.
func (o *observations) noteImport(snap *snapshot, groups []groupImport, note string) {
	if snap.listErr != nil {
		note = "list groups: " + snap.listErr.Error()
	} else if i := slices.IndexFunc(groups, func(g groupImport) bool { return g.obstacle() != "" }); i < 0 {
		o.importedAt = snap.at
	} else if note == "" || groups[i].err != nil {
		note = fmt.Sprintf("group %.255q %s", groups[i].name, groups[i].obstacle())
	}
	o.offsetsNote = note
}

// hasNewPartitions reports whether the source has topics or partitions that copyTopics has not
// seen.
func (s *session) hasNewPartitions(l listing) (found bool) {
	names := slices.Concat(s.missing(l), namesOf(filter(s.following(), l.matches)))
	s.observe(func(o *observations) {
		found = slices.ContainsFunc(names, func(name string) bool { return l.topics[name].partitions > o.copies[name].Partitions })
	})
	return found
}

// latePartitions names the partitions whose stable records do not reach a snapshot with offsets. It
// completes the snapshot's watermarks: later ones are as safe.
func (s *session) latePartitions(ctx context.Context, snap *snapshot, led map[assignment.Key]progress.Partition) (late []string) {
	if len(snap.groups) == 0 {
		return nil
	}
	var unread []*assignment.Topic
	for _, row := range s.following() {
		if _, listed := snap.listing.topics[row.Name]; !listed {
			continue
		}
		complete := true
		for _, key := range snap.listing.sourcePartitionsOf(row) {
			end, known := snap.watermarks[key]
			complete = complete && known
			if !known || led[key].LastStable < end || led[key].Failure != "" {
				late = append(late, fmt.Sprintf("%s-%d", row.Name, key.Partition))
			}
		}
		if !complete {
			unread = append(unread, row)
		}
	}
	if more := s.remote.bounds(ctx, snap.listing, unread, latest); more != nil {
		maps.Copy(more, snap.watermarks)
		snap.watermarks = more
	}
	return late
}

func (s *session) noteGroups(listedFor scope, groups []groupImport) {
	all := make([]adminapi.MirrorGroup, len(groups))
	for i := range groups {
		all[i] = groups[i].status()
	}
	s.record(func(o *observations) { o.groups, o.groupsFor = all, listedFor })
}
