package segment

import (
	"io"
	"os"
	"sync"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	pageBytes = 4 << 10
	// crowdedQuarters is how many quarters of the budget are used before large buffers must be
	// written.
	crowdedQuarters = 3
)

var freePages = sync.Pool{New: func() any { return new([pageBytes]byte) }}

// BufferBudget bounds the memory of an engine's write buffers. It is safe for concurrent use.
type BufferBudget struct {
	Limit          int64 // bytes
	bytes, buffers atomic.Int64
}

// Crowded reports whether a buffer of size bytes should be written instead of growing by more: it
// needs another page, three quarters of the budget are used, and it is at least of average size.
func (b *BufferBudget) Crowded(size, more int64) bool {
	used := b.bytes.Load()
	own := inPages(size)
	needsPage := inPages(size+more) > own
	scarce := used > b.Limit/4*crowdedQuarters
	return needsPage && scarce && own*b.buffers.Load() >= used
}

// Used returns the bytes of all buffers.
func (b *BufferBudget) Used() int64 { return b.bytes.Load() }

// take reserves bytes of the budget, and reports whether they were free.
func (b *BufferBudget) take(bytes int64) bool {
	if bytes > 0 && b.bytes.Add(bytes) > b.Limit {
		b.bytes.Add(-bytes)
		return false
	}
	return true
}

func inPages(bytes int64) int64 { return (bytes + pageBytes - 1) / pageBytes * pageBytes }

// ownLog is the handle of a log file of this epoch. Its last bytes may be in a write buffer, which
// reads include. Segment.Flush must precede any write or sync. Close discards the buffer, so the
// committer pins the handle until its sync.
type ownLog struct {
	vfs.File

	budget *BufferBudget
	failed error // of a flush

	// Only the committer changes these, so it reads them without the mutex.
	mu       sync.RWMutex // never held across a file call
	from, to int64        // positions of the buffer; equal while it is empty
	pages    [][]byte     // all but the last are full
}

// Buffer copies batches of size bytes to the end of an acquired log, which is at position. It makes
// no file call, and reports false if the budget is used up. Only the committer calls it.
func (s *Segment) Buffer(budget *BufferBudget, file vfs.File, batches [][]byte, position, size int64) bool {
	f, own := file.(*ownLog)
	if !own {
		return false
	}
	before := s.Buffered()
	reserved := budget.take(inPages(before+size) - inPages(before))
	if !reserved {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.pages) == 0 {
		f.budget = budget
		f.from = position
		budget.buffers.Add(1)
	}
	for _, data := range batches {
		f.appendLocked(data)
	}
	f.to = position + size
	s.buffered.Add(size)
	return true
}

func (f *ownLog) appendLocked(data []byte) {
	for len(data) > 0 {
		if n := len(f.pages); n == 0 || len(f.pages[n-1]) == pageBytes {
			page, _ := freePages.Get().(*[pageBytes]byte)
			f.pages = append(f.pages, page[:0])
		}
		last := &f.pages[len(f.pages)-1]
		n := min(len(data), pageBytes-len(*last))
		*last = append(*last, data[:n]...)
		data = data[n:]
	}
}

// Buffered is the number of bytes that the log file lacks.
func (s *Segment) Buffered() int64 { return s.buffered.Load() }

// Flush writes the buffer, without a sync. Only the committer calls it. After an error the buffer
// stays readable, and is never written again: an NFS client may have reported the loss of earlier
// writes, which it does only once.
//
// A crash can tear the write, but the journal has its records. A late write of a fenced leader is
// harmless too: these positions were never synced, so no later manifest counts them.
func (s *Segment) Flush() error {
	if s.Buffered() == 0 {
		return nil
	}
	file, err := s.Log.Acquire()
	if err != nil {
		return s.WrapError("open segment", err)
	}
	defer s.Log.Release()
	f, _ := file.(*ownLog)
	if f.failed == nil {
		_, f.failed = f.WriteVec(f.pages, f.from)
	}
	if f.failed != nil {
		return s.WrapError("write", f.failed)
	}
	f.discard()
	s.buffered.Store(0)
	return nil
}

func (f *ownLog) discard() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.pages) == 0 {
		return
	}
	for _, page := range f.pages {
		freePages.Put((*[pageBytes]byte)(page[:pageBytes]))
	}
	f.budget.bytes.Add(-inPages(f.to - f.from))
	f.budget.buffers.Add(-1)
	f.pages = nil
	f.from = f.to
}

func (f *ownLog) Close() error {
	f.discard()
	return f.File.Close()
}

// ReadAt reads the buffer first: whatever it lacks at that moment is in the file.
func (f *ownLog) ReadAt(p []byte, position int64) (int, error) {
	stored, n := f.readBuffer(p, position)
	if stored > 0 {
		if got, err := f.File.ReadAt(p[:stored], position); got < stored {
			return got, err
		}
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// readBuffer fills p[stored:end]. The bytes before those are in the file.
func (f *ownLog) readBuffer(p []byte, position int64) (stored, end int) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if len(f.pages) == 0 {
		return len(p), len(p)
	}
	stored = int(min(max(f.from-position, 0), int64(len(p))))
	for end = stored; end < len(p) && position+int64(end) < f.to; {
		at := position + int64(end) - f.from
		end += copy(p[end:], f.pages[at/pageBytes][at%pageBytes:])
	}
	return stored, end
}

// Descriptor is OSFile for sending the bytes of an acquired log below end. It is nil if some of
// them are buffered.
func Descriptor(file vfs.File, end int64) *os.File {
	if f, own := file.(*ownLog); own && f.buffersBelow(end) {
		return nil
	}
	return file.OSFile()
}

func (f *ownLog) buffersBelow(end int64) bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return len(f.pages) > 0 && f.from < end
}

// unwrapped returns the file that has the optional interfaces of package vfs.
func unwrapped(file vfs.File) vfs.File {
	if f, own := file.(*ownLog); own {
		return f.File
	}
	return file
}
