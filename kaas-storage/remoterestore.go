package storage

import (
	"context"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// RemoteRestore is a plan that makes a restored partition agree with its remote segments.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
type RemoteRestore struct {
	// Highest is the highest epoch of any key, or NoEpoch. The next leader must be above it.
	Highest Epoch
	// RemoteEnd is the end of the newest segment, if the log lacks records of it.
	RemoteEnd int64
	// Obstacle says why a rebuild would lose local records, or is empty.
	Obstacle string
	// Rebuilds means that the remote segments replace the log. Otherwise only the log start moves.
	Rebuilds bool
	// LogStart is the planned one. Expired counts the offsets that it skips, because a leader has
	// deleted their segments.
	LogStart, Expired int64
	// Missing are the ranges of offsets, each without its end, that neither tier has.
	Missing [][2]int64
	// Skipped counts the offsets before LogStart whose segments are missing for an unknown reason. A
	// rebuild begins after them, so that the log is readable from its start.
	Skipped int64
	// Saved are the files in the partition's directory that preserve replaced segments whose records
	// the store may lack. They include those of earlier recoveries.
	Saved []string

	manifest *manifest
	save     []string // segments
	copied   int      // of save
}

// RemoteRestoreOptions are the arguments of PlanRemoteRestore.
type RemoteRestoreOptions struct {
	Store  remote.Store
	Prefix string // see RemotePrefix
	// LogEnd is that of the caller's own leadership, which it has ended with Partition.Handover.
	LogEnd int64
	// LastHeader is the header of the batch that ends there, if the volume has it.
	LastHeader string
	// Unexpired is the result of Partition.HasUnexpiredFiles in that leadership.
	//
	// Deprecated: It is ignored. A rebuild saves the files that the store may lack.
	Unexpired bool
	// Rebuild permits replacing a log that ends below the newest segment.
	Rebuild bool
}

// HasUnexpiredFiles reports whether the volume may have a record within Config.RetentionAge.
//
// Deprecated: PlanRemoteRestore no longer needs it.
func (p *Partition) HasUnexpiredFiles() bool {
	end, expired := p.logEnd.Load(), int64(0)
	now := p.engine.options.Clock.Now() // the clock of a restored volume resumes at its backup
	err := p.withFiles(func() (err error) {
		if c := p.Config(); c.Delete {
			expired, err = expiredEnd(*p.segments.Load(), c.RetentionAge, -1, end, now)
		}
		return err
	})
	return err != nil || max(expired, p.tier.current().localStart()) < end
}

// PlanRemoteRestore compares a partition with the store. It changes nothing.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
func PlanRemoteRestore(ctx context.Context, dir vfs.Dir, o RemoteRestoreOptions) (*RemoteRestore, error) {
	names, m, err := readHighestManifest(dir)
	if err != nil {
		return nil, err
	}
	if m == nil || m.RecoveryPoint != o.LogEnd || m.Journal != nil {
		return nil, fmt.Errorf("%s was not handed over at offset %d", dir.Path(), o.LogEnd)
	}
	segments, err := ListRemoteSegments(ctx, o.Store, o.Prefix)
	if err != nil {
		return nil, err
	}
	plan := &RemoteRestore{Highest: NoEpoch, LogStart: m.LogStart}
	if len(segments) > 0 {
		rebuild := remoteRebuild{RemoteRestoreOptions: o, dir: dir, local: m, segments: segments}
		if m, err = plan.choose(ctx, &rebuild, names); err != nil {
			return nil, err
		}
	}
	if plan.Saved, err = listReplaced(dir, plan.save); err != nil {
		return nil, err
	}
	v := m.tiers()
	v.inUse, v.logStart, v.Adopted = true, plan.LogStart, max(v.Adopted, plan.Highest+1)
	m.setTiers(v)
	m.LeaderEpochs = m.LeaderEpochs.trim(m.LogStart)
	m.pruneFiles()
	plan.Missing, plan.manifest = m.missingRemote(segments, m.LogStart, v.remoteEnd()), m
	return plan, m.validate()
}

// choose returns the manifest to continue from, and plans its log start.
func (r *RemoteRestore) choose(ctx context.Context, b *remoteRebuild, names *partitionNames) (_ *manifest, err error) {
	newest := newestSegment(b.segments)
	if _, b.stored, err = readRecovery(ctx, b.Store, b.Prefix, newest); err != nil {
		return nil, err
	}
	local, stored := b.local, b.stored
	deleted := stored.expiredEnd(b.segments)
	r.Highest, r.LogStart = newest.Epoch, max(local.expiredEnd(b.segments), local.firstStored(b.segments, min(deleted, local.localStart())))
	if r.Expired = r.LogStart - local.LogStart; !local.lacks(newest) {
		return local, nil
	}
	listing := repairPlan{old: local, names: names}
	listing.listSources()
	b.files = slices.DeleteFunc(listing.sources, func(s *repairSource) bool { return s.tail || !names.has(s.name) })
	uploadedStart := stored.LogStart
	stored.LogStart = stored.firstStored(b.segments, newest.End)
	obstacle, save, err := b.compare(ctx)
	if r.RemoteEnd, r.Obstacle = newest.End, obstacle; err != nil || obstacle != "" || !b.Rebuild {
		return local, err
	}
	r.Rebuilds, r.save, r.LogStart = true, save, stored.LogStart
	r.Expired, r.Skipped = deleted-uploadedStart, max(r.LogStart-max(deleted, local.LogStart), 0)
	stored.Epoch = max(names.highest, newest.Epoch) + 1
	index, err := readObjectIndex(ctx, b.Store, b.Prefix, newest)
	if err != nil {
		return nil, err
	}
	stored.Producers = unfinishedAborts(index)
	// Consumers would never reach a log end after a gap. The abort of an empty transaction ends it.
	if last := index.Blocks[len(index.Blocks)-1]; last.Size == 0 && stored.Producers == nil && stored.Mirror.Phase != phaseCopying {
		stored.Producers = []producer{producerWithTransaction(0, newest.End-1)}
	}
	return stored, nil
}

// Apply saves the replaced segments that the store may lack, and writes the planned manifest. The
// next takeover removes the other files that it does not name. Call Partition.SettleTransactions in
// that leadership.
//
// Atomic? Yes, the manifest's rename. Repeatable? Yes. Other writers? None: all brokers are stopped,
// and the caller's takeover has fenced a frozen one. Names again? The epoch is the caller's own, or new.
func (r *RemoteRestore) Apply(dir vfs.Dir) error {
	for ; r.copied < len(r.save); r.copied++ {
		if err := saveReplaced(dir, r.save[r.copied]); err != nil {
			return err
		}
	}
	if _, err := r.manifest.write(dir); err != nil {
		return err
	}
	for _, name := range r.save {
		_ = dir.Remove(name) // frees the space for the next partition's copies
	}
	return nil
}

// firstStored returns the first offset from the log start on that the store has, or limit.
func (m *manifest) firstStored(segments []RemoteSegment, limit int64) int64 {
	if gaps := m.missingRemote(segments, m.LogStart, limit); len(gaps) > 0 && gaps[0][0] == m.LogStart {
		return gaps[0][1]
	}
	return m.LogStart
}

// expiredEnd returns the log start past the segments that retention has deleted. A missing segment
// alone proves nothing, since it may be in another store. A run is written to one store, so one that
// is here without its beginning proves that a log start has passed that beginning.
func (m *manifest) expiredEnd(segments []RemoteSegment) int64 {
	if m.Remote == nil {
		return m.LogStart
	}
	oldest := slices.IndexFunc(segments, func(s RemoteSegment) bool {
		return s.End > m.LogStart && slices.ContainsFunc(m.Remote.Runs, func(run RemoteRun) bool { return run.ID == s.Run })
	})
	if oldest < 0 || segments[oldest].Position == 0 {
		return m.LogStart
	}
	return max(m.LogStart, min(segments[oldest].Base, m.localStart()))
}

// missingRemote returns the ranges between two offsets that no held segment covers.
func (m *manifest) missingRemote(segments []RemoteSegment, from, to int64) (gaps [][2]int64) {
	for _, s := range segments {
		if s.End <= from || s.Base >= to || !m.holds(s.RemoteKey) {
			continue
		}
		if s.Base > from {
			gaps = append(gaps, [2]int64{from, s.Base})
		}
		from = s.End
	}
	if from < to {
		gaps = append(gaps, [2]int64{from, to})
	}
	return gaps
}

// DescribeRemote returns the newest segment below a partition's prefix, with the
// RemoteConfig.Description that it was uploaded with. Without one the error is remote.ErrNotFound.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
func DescribeRemote(ctx context.Context, store remote.Store, prefix string) (RemoteSegment, string, error) {
	segments, err := ListRemoteSegments(ctx, store, prefix)
	if err != nil {
		return RemoteSegment{}, "", err
	}
	if len(segments) == 0 {
		return RemoteSegment{}, "", fmt.Errorf("%s: %w", prefix, remote.ErrNotFound)
	}
	newest := newestSegment(segments)
	description, _, err := readRecovery(ctx, store, prefix, newest)
	return newest, description, err
}
