package segment

import (
	"fmt"
	"math"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Inherit determines the valid size of another epoch's segment. The epoch's last segment is valid
// as far as the chain says. An earlier one is valid to the end of its file: the recovery point has
// passed it, so its bytes and indexes were complete and synced.
func (s *Segment) Inherit(dir vfs.Dir, lastBase int64, last IndexState, end int64, names *logdir.Listing) error {
	counts := IndexState{ValidBytes: math.MaxInt64, OffsetEntries: math.MaxInt64, TimeEntries: math.MaxInt64, AbortedEntries: math.MaxInt64}
	if s.Base == lastBase {
		counts = last
	}
	stat, err := logdir.StatAtLeast(dir, s.Log.Name, counts.ValidBytes)
	if err != nil {
		return &logdir.StorageError{Op: "measure segment", Path: dir.Path(), Err: err}
	}
	if s.Base == lastBase && stat.Size < counts.ValidBytes {
		return s.Corrupt(stat.Size, fmt.Sprintf("the file is truncated: it has %d of %d bytes", stat.Size, counts.ValidBytes))
	}
	s.Size = min(counts.ValidBytes, stat.Size)
	s.Log.counted = s.Size
	s.Reaching.Store(end)
	s.Committed.Store(s.Size)
	s.End.Store(end)
	s.Modified.Store(stat.ModTime.UnixMilli())
	s.InheritIndexes(names, counts)
	return s.InheritAborted(dir, names, counts.AbortedEntries)
}

// InheritIndexes bounds the entries that may be read, without a file call. Searches do without an
// index that is lost, and scan the log.
func (s *Segment) InheritIndexes(names *logdir.Listing, counts IndexState) {
	if names.Has(s.Offsets.Name) {
		s.Index.inherited.OffsetEntries = counts.OffsetEntries
	}
	if names.Has(s.Times.Name) {
		s.Index.inherited.TimeEntries = counts.TimeEntries
	}
}

// MeasureIndexes completes SparseIndex.Counts for an inherited segment.
func (s *Segment) MeasureIndexes() error {
	defer s.Offsets.CloseUnused()
	defer s.Times.CloseUnused()
	if _, err := s.Index.storedOffsets(&s.Offsets); err != nil {
		return s.WrapError("measure index", err)
	}
	if _, err := s.Index.storedTimes(&s.Times); err != nil {
		return s.WrapError("measure time index", err)
	}
	return nil
}

// InheritAborted counts the entries that another epoch left. The names were listed after its last
// write, so a file that is not among them does not exist.
func (s *Segment) InheritAborted(dir vfs.Dir, names *logdir.Listing, counted int64) error {
	found := int64(0)
	if names.Has(s.Transactions.Name) {
		bytes, err := logdir.SizeOf(dir, s.Transactions.Name)
		if err != nil {
			return &logdir.StorageError{Op: "measure transaction index", Path: dir.Path(), Err: err}
		}
		if found = bytes / AbortedEntrySize; counted == math.MaxInt64 && bytes%AbortedEntrySize != 0 {
			return s.lostAborted(bytes, "file ends inside an entry")
		}
	}
	if counted != math.MaxInt64 && found < counted {
		return s.lostAborted(found*AbortedEntrySize, fmt.Sprintf("%d entries of %d that were durable", found, counted))
	}
	s.Aborted.Stored = min(found, counted)
	return nil
}

// FileSizes returns the valid bytes that have been written to each of a segment's files. Inherited
// indexes count once they are measured.
func (s *Segment) FileSizes() map[*File]int64 {
	state := s.Index.Counts()
	state.ValidBytes, state.AbortedEntries = s.Committed.Load(), s.Aborted.Count()
	return s.SizesAt(state)
}
