// Package segment reads and writes one log file and its offset, time and transaction indexes. It
// does not know which segments form a log.
package segment

import (
	"errors"
	"iter"
	"math"
	"sort"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/tailcache"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Segment is one log file with its indexes. Its base and epoch are its name. Readers use it without
// a lock: they see the file up to Committed, which only grows.
type Segment struct {
	Base  int64
	Epoch logdir.Epoch

	Log     File
	Offsets File
	Times   File
	Index   SparseIndex

	Transactions File
	Aborted      AbortedIndex

	Reaching  logdir.Ordered // End, set before Committed; above every batch within Committed
	Committed atomic.Int64   // bytes that readers may see
	End       atomic.Int64   // offset after the last batch that readers may see
	Synced    atomic.Int64   // bytes of an own segment that are durable without a journal

	Cached atomic.Pointer[tailcache.File] // nil until a write is copied to the tail cache

	// Only the committer uses these.
	reserved  int64 // bytes of blocks that are reserved for the log
	allocated int64 // how many of them may really be allocated
	Written   int64 // bytes of batches in the file and its write buffer
	ahead     int64 // end of the zeros after them; below Written if there are none
	inert     bool  // the file system gains nothing by zeros
	Pinned    bool  // the log has unsynced bytes, and is kept open

	buffered atomic.Int64 // see Buffered
	cutEarly atomic.Bool  // see CutEarly
	Modified atomic.Int64 // ms since 1970 when it was last appended to; compaction does not count

	transactions transactionUse

	// The rest belongs to the appender, under the partition's mutex.
	Size    int64     // bytes, queued ones included
	Created time.Time // first append here, or the takeover
	first   int64     // largest timestamp of the first batch, ms since 1970; negative when it has none
	Sealed  bool      // the next batch begins a new segment
}

// New describes a file without touching it. mode says whether it is another epoch's or ours
// to make.
func New(dir vfs.Dir, base int64, epoch logdir.Epoch, mode FileMode) *Segment {
	s := &Segment{Base: base, Epoch: epoch}
	s.Log.Name.Suffix = logdir.LogSuffix
	s.Offsets.Name.Suffix = logdir.IndexSuffix
	s.Times.Name.Suffix = logdir.TimeSuffix
	s.Transactions.Name.Suffix = logdir.AbortedSuffix
	for _, file := range s.Files() {
		file.dir = dir
		file.Name.Base = base
		file.Name.Epoch = epoch
		file.mode.Store(mode)
	}
	s.End.Store(base)
	return s
}

// NewCompacted describes a file of compaction.
func NewCompacted(dir vfs.Dir, base int64, epoch logdir.Epoch, generation uint32, mode FileMode) *Segment {
	s := New(dir, base, epoch, mode)
	for _, file := range s.Files() {
		file.Name.Generation = generation
	}
	return s
}

// Compacted reports whether offsets may be missing between Base and End, even all of them.
func (s *Segment) Compacted() bool { return s.Log.Name.Generation > 0 }

// Files lists the segment's files in the order of their removal: the indexes first, the log last.
func (s *Segment) Files() []*File {
	return []*File{&s.Offsets, &s.Times, &s.Transactions, &s.Log}
}

// Close closes every file for good, those in use when their last user is done.
func (s *Segment) Close() {
	for _, file := range s.Files() {
		file.Retire(func() {})
	}
}

// Fits reports whether a batch may follow in this segment: positions and relative offsets are
// stored in 32 bits.
func (s *Segment) Fits(size, lastOffset, limit int64) bool {
	return s.Size == 0 || (!s.Sealed && s.Size+size <= min(limit, math.MaxInt32) && lastOffset-s.Base <= math.MaxInt32)
}

// farFuture is how far ahead Kafka accepts a timestamp by default.
const farFuture = time.Hour

// TooOldFor reports whether a batch is too new to follow in this segment. As in Kafka
// (LogSegment.timeWaitedForRoll), the time between the largest timestamps of the first batch and of
// this one counts, so that old records that are written now need not wait for new ones to expire.
// The time since the first append counts where timestamps cannot decide: the first batch has none,
// or it is in the far future. It also counts for a transaction marker, or each commit of results
// with old event times would begin a segment.
func (s *Segment) TooOldFor(b batch.Batch, age time.Duration, now time.Time) bool {
	switch {
	case s.Size == 0:
		return false
	case s.first < 0, b.Control():
		return now.Sub(s.Created) > age
	case s.first > now.Add(farFuture).UnixMilli() && now.Sub(s.Created) > age:
		return true
	}
	return max(b.MaxTimestamp(), batch.NoTimestamp)-s.first > age.Milliseconds()
}

// Add notes a batch that will be written at the end.
func (s *Segment) Add(b batch.Batch, indexInterval int) {
	if s.Size == 0 {
		s.first = b.MaxTimestamp()
	}
	size := int64(len(b))
	s.Index.add(OffsetEntry{uint32(b.LastOffset() - s.Base), uint32(s.Size)}, RecordTimestamp(b), size, indexInterval)
	s.transactions.note(b.Transactional() || b.Control())
	s.Size += size
}

// OpenEnd stands for the end of a segment that its epoch may go on writing to.
const OpenEnd = -1

// From cuts the list to the segments that may hold offset or what follows it.
func From(segments []*Segment, offset int64) []*Segment {
	i := sort.Search(len(segments), func(i int) bool { return segments[i].Base > offset })
	return segments[max(i-1, 0):]
}

// RolledSizes yields the readable bytes of each segment whose writer also began the next one.
func RolledSizes(segments []*Segment) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		for i := 1; i < len(segments); i++ {
			s, next := segments[i-1], segments[i]
			if s.Epoch == next.Epoch && s.Compacted() == next.Compacted() && !yield(s.Committed.Load()) {
				return
			}
		}
	}
}

// Path is the path of the log file, for messages.
func (s *Segment) Path() string { return s.Log.dir.Path() + "/" + s.Log.Name.String() }

// Corrupt returns a *CorruptionError for a position of the log file, or -1 for the whole file.
func (s *Segment) Corrupt(position int64, cause string) error {
	return &logdir.CorruptionError{Dir: s.Log.dir.Path(), File: s.Log.Name.String(), Offset: position, Cause: cause}
}

// WrapError describes a failed operation on the segment. A malformed batch counts as damage.
func (s *Segment) WrapError(op string, err error) error {
	if errors.Is(err, batch.ErrMalformed) || errors.Is(err, batch.ErrMagic) {
		return s.Corrupt(-1, BrokenBatch)
	}
	return &logdir.StorageError{Op: op, Path: s.Path(), Err: err}
}

// Mark is SparseIndex.Mark, and returns how far the files will reach once they have everything that
// was added so far. Only the appender calls it.
func (s *Segment) Mark() IndexState {
	s.Index.Mark()
	state := IndexState{ValidBytes: s.Size}
	s.Index.mu.Lock()
	state.OffsetEntries = s.Index.stored.OffsetEntries + int64(len(s.Index.offsets))
	state.TimeEntries = s.Index.stored.TimeEntries + int64(len(s.Index.times))
	s.Index.mu.Unlock()
	s.Aborted.mu.Lock()
	state.AbortedEntries = s.Aborted.Stored + int64(len(s.Aborted.Recent))
	s.Aborted.mu.Unlock()
	return state
}

// SizesAt is FileSizes for an earlier state.
func (s *Segment) SizesAt(state IndexState) map[*File]int64 {
	return map[*File]int64{
		&s.Log:          state.ValidBytes,
		&s.Offsets:      state.OffsetEntries * OffsetEntrySize,
		&s.Times:        state.TimeEntries * TimeEntrySize,
		&s.Transactions: state.AbortedEntries * AbortedEntrySize,
	}
}
