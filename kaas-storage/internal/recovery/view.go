package recovery

import (
	"math"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// View is a log as its directory shows it to a process that makes no claim, and so fences no
// leader. logtool.Inspect builds one, to describe, read or verify a log that may be in use.
type View struct {
	Dir      vfs.Dir
	Journals vfs.Dir // the parent of the journals; nil if a verification is to ignore them
	Names    *logdir.Listing
	Manifest *manifest.Manifest
	Segments []*segment.Segment
}

// FindSegments sets Segments from Names and Manifest. It finds the files of the chain and the
// compacted files as a takeover does. It then adds the segments of the manifest's own epoch, which
// only the listing shows.
func (l *View) FindSegments() error {
	var err error
	l.Segments, err = manifest.PlaceSegments(l.Dir, l.Manifest, l.Names)
	if err != nil {
		return err
	}
	bases := l.Names.Bases(l.Manifest.Epoch, l.Manifest.OwnFirst, math.MaxInt64)
	for number, base := range bases {
		next := int64(math.MaxInt64)
		if number+1 < len(bases) {
			next = bases[number+1]
		}
		if l.Manifest.UntilCompacted(base, next) <= l.Manifest.FirstLocal() {
			continue // it ends at or below the local start, and is not unlinked yet
		}
		if l.Manifest.Replaced(base) {
			continue // a compacted file has its offsets
		}
		s := segment.New(l.Dir, base, l.Manifest.Epoch, segment.FileInherited)
		if err := inheritOpen(s, l.Dir, l.Manifest, l.Names); err != nil {
			return err
		}
		// Expect compares the index of aborted transactions with what the manifest has recorded of
		// it. The manifest covers only the segments up to that of the recovery point. If the local
		// start has reached that point, the index may be gone already; see inheritOpen.
		if base <= l.Manifest.RecoverySegment && l.Manifest.RecoveryPoint > l.Manifest.FirstLocal() {
			if err := l.Manifest.Aborted.Expect(s); err != nil {
				return err
			}
		}
		l.Segments = append(l.Segments, s)
	}
	return nil
}

// inheritOpen measures a segment of the manifest's own epoch, whose leader may still be writing.
// The whole log file counts, but index entries count only below the recovery point, where they are
// synced. The recovery segment is the one in which that point lies. So all entries of an earlier
// segment count, those of the recovery segment that the manifest counts, and none of a later
// segment.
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
