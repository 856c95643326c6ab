package storage

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/internal/object"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// RemoteRestore is a plan that makes a restored partition agree with its remote segments.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
type RemoteRestore struct {
	// Highest is the highest epoch of any key, or NoEpoch. The next leader must be above it.
	Highest Epoch
	// RemoteEnd is the end of the newest segment, if that is past the log end.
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

	manifest *manifest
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
	Unexpired bool
	// Rebuild permits replacing a log that ends below the newest segment.
	Rebuild bool
}

// HasUnexpiredFiles reports whether the volume may have a record within Config.RetentionAge.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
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

// PlanRemoteRestore compares a partition with the store. It changes nothing, and reads at most one
// block of records.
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
	plan := &RemoteRestore{Highest: NoEpoch}
	if len(segments) > 0 {
		newest := newestSegment(segments)
		if plan.Highest = newest.Epoch; newest.End > o.LogEnd {
			_, rebuilt, err := readRecovery(ctx, o.Store, o.Prefix, newest)
			if err != nil {
				return nil, err
			}
			plan.RemoteEnd, plan.Obstacle = newest.End, rebuildObstacle(m, rebuilt, segments)
			if plan.Obstacle == "" {
				if plan.Obstacle, err = o.compareLastBatch(ctx, rebuilt.tiers(), segments); err != nil {
					return nil, err
				}
			}
			if plan.Rebuilds = o.Rebuild && plan.Obstacle == ""; plan.Rebuilds {
				rebuilt.Epoch, rebuilt.LogStart = max(names.highest, newest.Epoch)+1, rebuilt.firstStored(segments, m.LogStart)
				m = rebuilt
			}
		}
	}
	plan.LogStart = m.expiredEnd(segments)
	plan.Expired = plan.LogStart - m.LogStart
	v := m.tiers()
	v.inUse, v.logStart, v.Adopted = true, plan.LogStart, max(v.Adopted, plan.Highest+1)
	m.setTiers(v)
	m.LeaderEpochs = m.LeaderEpochs.trim(m.LogStart)
	m.pruneFiles()
	plan.Missing, plan.manifest = m.missingRemote(segments, m.LogStart, m.localStart()), m
	return plan, m.validate()
}

// Apply writes the planned manifest. The next takeover removes the files that it does not name.
//
// Atomic? Yes, one rename. Repeatable? Yes. Other writers? None: all brokers are stopped, and the
// caller's takeover has fenced a frozen one. Names again? The epoch is the caller's own, or new.
func (r *RemoteRestore) Apply(dir vfs.Dir) error {
	_, err := r.manifest.write(dir)
	return err
}

// rebuildObstacle requires each local record to be in the store, or below the rebuilt log start.
func rebuildObstacle(local, rebuilt *manifest, segments []RemoteSegment) string {
	end, last := local.RecoveryPoint, local.LeaderEpochs.last()
	if local.LogStart == end {
		return ""
	}
	if stored := rebuilt.LeaderEpochs.holder(end - 1); last > rebuilt.Epoch || stored != NoEpoch && stored != last {
		return "it was written to after an earlier restore"
	}
	if gaps := rebuilt.missingRemote(segments, max(local.localStart(), rebuilt.LogStart), end); len(gaps) > 0 {
		return fmt.Sprintf("only the volume has offsets %d to %d", gaps[0][0], gaps[0][1]-1)
	}
	return ""
}

// compareLastBatch finds the obstacle that epochs do not show: a copy of the volume that started
// without a repair has used the same epochs as its original. Without both batches to compare, only
// expired records may be replaced.
func (o RemoteRestoreOptions) compareLastBatch(ctx context.Context, v tierView, segments []RemoteSegment) (obstacle string, _ error) {
	last := o.LogEnd - 1
	i := slices.IndexFunc(segments, func(s RemoteSegment) bool { return v.serves(s.RemoteKey, last) })
	switch {
	case o.Unexpired && i < 0:
		return fmt.Sprintf("only the volume has offset %d, and its records have not expired", last), nil
	case o.Unexpired && o.LastHeader == "":
		return fmt.Sprintf("offset %d cannot be read on the volume, so the store may lack its records", last), nil
	case i < 0 || o.LastHeader == "":
		return "", nil
	}
	key := o.Prefix + segments[i].String()
	read := objectReader(ctx, o.Store, key)
	index, err := object.ReadIndex(read, segments[i].Size)
	if err != nil {
		return "", fmt.Errorf("read index of %s: %w", key, err)
	}
	if blocks := index.From(last); len(blocks) > 0 && blocks[0].Size > 0 {
		data := make([]byte, blocks[0].Size)
		if err := read(data, blocks[0].Position); err != nil || bytes.Contains(data, []byte(o.LastHeader)) {
			return "", err
		}
	}
	return fmt.Sprintf("the volume and the store differ at offset %d", last), nil
}

// firstStored raises the log start towards that of the volume, but not past a stored record: a
// restored volume may have run with outdated retention.
func (m *manifest) firstStored(segments []RemoteSegment, volumeStart int64) int64 {
	if gaps := m.missingRemote(segments, m.LogStart, volumeStart); len(gaps) > 0 && gaps[0][0] == m.LogStart {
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
