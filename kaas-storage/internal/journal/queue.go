package journal

// Appends collect in one pending commit, which Writer.Run takes for its next write. The semaphore
// Writer.capacity bounds that commit: each entry acquires its weight, which is its size up to
// largeCommit, and takePendingLocked releases the weights of all of them.

import (
	"math"
	"slices"
)

const (
	// maxPending bounds the bytes that wait for the next write. Further appends wait for their turn:
	// a sync of each one's segment would cost far more than another write of the journal.
	maxPending = 4 << 20
	// largeCommit is the size from which a commit does not wait for Options.Interval. An entry
	// weighs at most this much, so an Append waits only while the pending commit is large.
	largeCommit = maxPending / 2
	// spareFactor is how many times larger than the recent commits a buffer may be, and still be
	// kept.
	spareFactor = 4
)

// entries is the memory of a commit, which later commits reuse.
type entries struct {
	data []byte           // the encoded entries
	ends map[Source]int64 // the offset after each partition's last entry
}

// Append copies batches into an entry of the next commit; e.Batches is not used. source must have
// written them to its segment, or to that segment's write buffer. It returns that commit, or nil if
// the entry is too large, or the journal is closed or has reached Options.MaxBytes.
//
// It waits while that commit is full, in arrival order. A full commit has at least largeCommit
// bytes, so the wait is at most one write for each largeCommit bytes that are ahead, and one more.
func (w *Writer) Append(source Source, e Entry, batches [][]byte) *Commit {
	size := 0
	for _, b := range batches {
		size += len(b)
	}
	if size > MaxBatchBytes || len(e.Partition) > math.MaxUint16 {
		return nil
	}
	weight := int64(min(headerSize+fixedSize+len(e.Partition)+size, largeCommit))
	if err := w.capacity.Acquire(w.ctx, weight); err != nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx.Err() != nil || w.size >= w.options.MaxBytes {
		w.capacity.Release(weight)
		return nil
	}
	if w.pending == nil {
		w.pending = &Commit{writer: w, entries: w.spare.take(), durable: make(chan struct{})}
		w.wakeRun()
	}
	c := w.pending
	e.CommitOffset = uint32(len(c.data))
	c.data = appendEntry(c.data, e, batches)
	c.ends[source] = e.End
	c.weight += weight
	// This tells Run not to wait for Options.Interval. Every send is under mu, so it cannot block.
	if c.weight >= largeCommit && len(w.large) == 0 {
		w.large <- struct{}{}
	}
	return c
}

// takePendingLocked returns the next commit or nil, and admits the appends that wait.
func (w *Writer) takePendingLocked() *Commit {
	c := w.pending
	if c != nil {
		w.pending = nil
		w.capacity.Release(c.weight)
	}
	// A signal that is left over from c must not make the next commit skip Options.Interval.
	select {
	case <-w.large:
	default:
	}
	return c
}

// spareEntries keeps the memory of stored commits. That is two at most: one commit is filled while
// another is written.
type spareEntries struct {
	free    []entries
	largest int // the size of the largest commit since the last shrink
}

func (s *spareEntries) take() entries {
	last := len(s.free) - 1
	if last < 0 {
		return entries{ends: make(map[Source]int64)}
	}
	taken := s.free[last]
	s.free = slices.Delete(s.free, last, last+1)
	return taken
}

func (s *spareEntries) put(used entries) {
	clear(used.ends)
	s.largest = max(s.largest, len(used.data))
	s.free = append(s.free, entries{used.data[:0], used.ends})
}

// shrink frees what only an earlier burst has needed.
func (s *spareEntries) shrink() {
	s.free = slices.DeleteFunc(s.free, func(e entries) bool { return cap(e.data) > spareFactor*s.largest })
	s.largest = 0
}
