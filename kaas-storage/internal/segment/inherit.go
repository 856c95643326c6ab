package segment

import (
	"fmt"
	"math"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Inheritance is what a listing and a manifest say about the files of earlier epochs.
type Inheritance struct {
	Names   *logdir.Listing
	Rows    Table // nil: every file is measured
	Aborted AbortedSums
}

// Uncounted is the state of a segment that is valid to the end of its files: the recovery point has
// passed it, so its bytes and indexes were complete and synced.
func Uncounted() IndexState {
	return IndexState{ValidBytes: math.MaxInt64, OffsetEntries: math.MaxInt64, TimeEntries: math.MaxInt64, AbortedEntries: math.MaxInt64}
}

// Inherit determines the valid size of another epoch's segment. counts is Uncounted, except for a
// compacted file and an epoch's last segment. A listed file whose row agrees needs no file call.
func (s *Segment) Inherit(from Inheritance, counts IndexState, end int64) error {
	agrees := func(counted, stored int64) bool { return counted == math.MaxInt64 || counted == stored }
	row := from.Rows.find(s.Log.Name)
	described := row != nil && from.Names.Has(s.Log.Name) && agrees(counts.ValidBytes, row.Bytes)
	if described {
		s.adoptRow(row)
	} else if err := s.measure(counts.ValidBytes); err != nil {
		return err
	}
	s.Reaching.Store(end)
	s.Committed.Store(s.Size)
	s.End.Store(end)
	s.InheritIndexes(from.Names, counts)
	if described && from.Names.Has(s.Transactions.Name) {
		if sum := from.Aborted[s.Transactions.Name.String()]; sum.Entries > 0 && agrees(counts.AbortedEntries, sum.Entries) {
			s.Aborted.Stored = sum.Entries
			s.Transactions.assumeLength(sum.Entries * AbortedEntrySize)
			return nil
		}
	}
	return s.InheritAborted(s.Log.dir, from.Names, counts.AbortedEntries)
}

// adoptRow leaves a timestamp without a checksum unconfirmed: it may have come from a damaged time
// index.
func (s *Segment) adoptRow(row *Row) {
	s.Size = row.Bytes
	s.Log.assumeLength(row.Bytes)
	s.Modified.Store(row.Modified)
	if row.Timestamp != nil {
		s.Index.newest = TimeEntry{*row.Timestamp, row.Relative}
		s.Index.anyTime = true
	}
	if row.Timestamp != nil && row.TimeSum != nil {
		s.Index.confirmed = true
		s.Index.timeCheck.sum = *row.TimeSum
	}
}

func (s *Segment) measure(valid int64) error {
	stat, err := logdir.StatAtLeast(s.Log.dir, s.Log.Name, valid)
	if err != nil {
		return &logdir.StorageError{Op: "measure segment", Path: s.Log.dir.Path(), Err: err}
	}
	if valid != math.MaxInt64 && stat.Size < valid {
		return s.Log.truncated(stat.Size, valid)
	}
	s.Size = min(valid, stat.Size)
	s.Log.counted = s.Size
	s.Modified.Store(stat.ModTime.UnixMilli())
	return nil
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
		found = bytes / AbortedEntrySize
		if counted == math.MaxInt64 && bytes%AbortedEntrySize != 0 {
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
	state.ValidBytes = s.Committed.Load()
	state.AbortedEntries = s.Aborted.Count()
	return s.SizesAt(state)
}
