package recovery

import (
	"math"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// View is a log as its directory shows it, without a claim.
type View struct {
	Dir      vfs.Dir
	Journals vfs.Dir // nil if the journal is not to be read
	Names    *logdir.Listing
	Manifest *manifest.Manifest
	Segments []*segment.Segment
}

// FindSegments lists the files of the chain and of compaction, as a takeover does, and those of the
// newest epoch.
func (l *View) FindSegments() error {
	var err error
	if l.Segments, err = manifest.PlaceSegments(l.Dir, l.Manifest, l.Names); err != nil {
		return err
	}
	bases := l.Names.Bases(l.Manifest.Epoch, l.Manifest.OwnFirst, math.MaxInt64)
	for number, base := range bases {
		next := int64(math.MaxInt64)
		if number+1 < len(bases) {
			next = bases[number+1]
		}
		if l.Manifest.UntilCompacted(base, next) <= l.Manifest.FirstLocal() {
			continue // dead, and not yet unlinked
		}
		if l.Manifest.Replaced(base) {
			continue
		}
		s := segment.New(l.Dir, base, l.Manifest.Epoch, segment.FileInherited)
		if err := inheritOpen(s, l.Dir, l.Manifest, l.Names); err != nil {
			return err
		}
		if base <= l.Manifest.RecoverySegment && l.Manifest.RecoveryPoint > l.Manifest.FirstLocal() {
			if err := l.Manifest.Aborted.Expect(s); err != nil {
				return err
			}
		}
		l.Segments = append(l.Segments, s)
	}
	return nil
}

// inheritOpen measures a segment of the newest epoch, whose leader may still be writing. The whole
// log file counts. Index entries count only below the recovery point: all entries of an earlier
// segment, those of the recovery segment that the manifest counts, and none of a later segment.
func inheritOpen(s *segment.Segment, dir vfs.Dir, m *manifest.Manifest, names *logdir.Listing) error {
	size, err := logdir.SizeOf(dir, s.Log.Name)
	if err != nil {
		return &logdir.StorageError{Op: "measure segment", Path: dir.Path(), Err: err}
	}
	s.Size = size
	s.Committed.Store(size)
	s.End.Store(segment.OpenEnd)
	if s.Base == m.RecoverySegment && m.RecoveryPoint <= m.FirstLocal() {
		// The leader may be removing this segment. It unlinks the indexes at once, and the log file
		// only after its last reader, so the indexes may be missing.
		return nil
	}
	if s.Base == m.RecoverySegment {
		s.Aborted.Stored = m.Recovery.AbortedEntries
		s.InheritIndexes(names, m.Recovery)
		return nil
	}
	if s.Base > m.RecoverySegment {
		return nil
	}
	if err := s.InheritAborted(dir, names, math.MaxInt64); err != nil {
		return err
	}
	s.InheritIndexes(names, segment.IndexState{OffsetEntries: math.MaxInt64, TimeEntries: math.MaxInt64})
	return nil
}
