package segment

import (
	"errors"
	"math"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
)

// CopyAt writes batches that a takeover copies, without a sync.
func (s *Segment) CopyAt(run []byte, position int64) error {
	file, err := s.Log.Acquire()
	if err != nil {
		return s.WrapError("make segment", err)
	}
	defer s.Log.Release()
	if _, err := file.WriteAt(run, position); err != nil {
		return s.WrapError("copy tail", err)
	}
	return nil
}

// Sync makes the log file durable with its write buffer, but not its name.
func (s *Segment) Sync() error {
	if err := s.Flush(); err != nil {
		return err
	}
	file, err := s.Log.Acquire()
	if err != nil {
		return s.WrapError("open segment", err)
	}
	defer s.Log.Release()
	if err := file.Sync(); err != nil {
		return s.WrapError("sync", err)
	}
	return nil
}

// Unpin lets the log be closed.
func (s *Segment) Unpin() {
	if s.Pinned {
		s.Pinned = false
		s.Log.Release()
	}
}

// WriteIndexes appends the index entries below offset to the index files and syncs them, so that
// the recovery point may move to it. The files are of the writer's own epoch, and a retry writes the
// same bytes. Reads use the entries in memory until the caller calls publish.
func (s *Segment) WriteIndexes(offset int64) (publish func(), made bool, err error) {
	offsets, times := s.Index.Pending(offset - s.Base)
	aborted := s.Aborted.Pending(offset)
	stored := s.Index.Counts()
	made = (s.Offsets.Missing() && len(offsets) > 0) || (s.Times.Missing() && len(times) > 0) || (s.Transactions.Missing() && len(aborted) > 0)
	if err := appendSynced(&s.Offsets, EncodeOffsetEntries(offsets), stored.OffsetEntries*OffsetEntrySize); err != nil {
		return nil, made, s.WrapError("write index", err)
	}
	if err := appendSynced(&s.Times, EncodeTimeEntries(times), stored.TimeEntries*TimeEntrySize); err != nil {
		return nil, made, s.WrapError("write time index", err)
	}
	if err := appendSynced(&s.Transactions, EncodeAborted(aborted), s.Aborted.Count()*AbortedEntrySize); err != nil {
		return nil, made, s.WrapError("write transaction index", err)
	}
	return func() {
		s.Index.written(len(offsets), len(times))
		s.Aborted.written(len(aborted))
	}, made, nil
}

// FinishIndexes writes the indexes of a segment that has no readers yet.
func (s *Segment) FinishIndexes(end int64) error {
	s.Index.Mark()
	publish, _, err := s.WriteIndexes(end)
	if err == nil {
		publish()
	}
	return err
}

// appendSynced leaves the file closed: it is written once in a while, and a recovery point may
// write those of any number of segments.
func appendSynced(h *File, data []byte, at int64) error {
	if len(data) == 0 {
		return nil
	}
	defer h.CloseUnused()
	file, err := h.Acquire()
	if err != nil {
		return err
	}
	defer h.Release()
	if _, err := file.WriteAt(data, at); err != nil {
		return err
	}
	return file.Sync()
}

// errOutputFull: what compaction leaves of one file does not fit into one file.
var errOutputFull = errors.New("compacted segment would pass 2 GiB")

// outputChunk is how much is written at once.
const outputChunk = 1 << 20

// Writer appends to a file that no manifest names yet.
type Writer struct {
	Segment       *Segment
	File          *pace.Writer
	Space         SpaceBudget
	Essential     bool // see TakeOptions.Essential
	IndexInterval int
	written       int64
	pending       []byte
}

// Add buffers and indexes a batch.
func (w *Writer) Add(b batch.Batch) error {
	s := w.Segment
	if s.Size+int64(len(b)) > math.MaxInt32 && s.Size > 0 {
		return s.WrapError("write", errOutputFull)
	}
	s.Add(b, w.IndexInterval)
	w.pending = append(w.pending, b...)
	if len(w.pending) < outputChunk {
		return nil
	}
	return w.flush()
}

func (w *Writer) flush() error {
	if len(w.pending) == 0 {
		return nil
	}
	if !w.Space.Spare(int64(len(w.pending)), w.Essential) {
		return w.Segment.WrapError("write", logdir.ErrStorageFull)
	}
	if _, err := w.File.WriteAt(w.pending, w.written); err != nil {
		return w.Segment.WrapError("write", err)
	}
	w.written += int64(len(w.pending))
	w.pending = w.pending[:0]
	return nil
}

// Finish makes the file and its indexes durable, all but their names.
func (w *Writer) Finish(end int64) error {
	if err := w.flush(); err != nil {
		return err
	}
	s := w.Segment
	if err := w.File.Sync(); err != nil {
		return s.WrapError("sync", err)
	}
	if err := s.FinishIndexes(end); err != nil {
		return err
	}
	s.Synced.Store(s.Size)
	s.Reaching.Store(end)
	s.Committed.Store(s.Size)
	s.End.Store(end)
	return nil
}
