package storage

import (
	"errors"
	"io"
	"os"
	"slices"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Section is a run of bytes of one log file, or of the remote cache: whole batches, except that the
// last may be cut by ReadOptions.MaxBytes. Its bytes never change. The caller must call Release; the
// file stays open until then.
//
// Two things can make a local section differ from the plain bytes of its file:
//   - The newest bytes may be in memory. The tail cache has a copy of recent writes, and a write
//     buffer has bytes that are in a journal but not yet in the file.
//   - A section leaves out a mirror's fillers, so a position in it may lie further on in the file.
//     If the file has a batch of 100 bytes, a filler of 61 and a batch of 50, the section has 150
//     bytes. Its filler is at position 100, and so is its second batch, which the file has at 161.
type Section struct {
	partition *Partition
	from      int64          // the offset that was read
	remote    *remoteSection // if it is set, segment and file are nil

	segment  *segment.Segment
	file     vfs.File
	offset   int64 // a byte position, not a log offset: where the section begins in its file or block
	size     int64 // in bytes, without fillers
	first    int64 // size of the first batch, in bytes
	end      int64 // see End; before the check, the segment.Place.Next of the first batch
	more     bool  // see More
	cached   bool  // it is served from the tail cache
	loaded   bool  // a background load has read it (see Loads), so Release starts a read-ahead
	released atomic.Bool

	// skipped has the positions of the omitted fillers; see the method fillers. It is a pointer
	// because a slice would make Section incomparable, which would change the public API.
	skipped *[]int64

	aborted *[]AbortedTransaction // Aborted, if a load has looked it up
}

// Size is the section's length in bytes.
func (s *Section) Size() int64 { return s.size }

// More reports whether readable records followed the section when it was read, in the same segment
// or in a later one: waiting will not make it larger.
func (s *Section) More() bool { return s.more }

// End returns an offset above all batches of the section. It may also be above some later batches.
// The error is always nil.
func (s *Section) End() (int64, error) {
	if s.remote != nil {
		return s.remote.end(), nil
	}
	return s.end, nil
}

// fileEnd is the position in the file after the section.
func (s *Section) fileEnd() int64 { return s.offset + s.size + int64(len(s.fillers()))*fillerSize }

// ReadAt reads from the section; offset 0 is its first byte.
func (s *Section) ReadAt(p []byte, offset int64) (int, error) {
	if offset < 0 || offset >= s.size {
		return 0, io.EOF
	}
	short := int64(len(p)) > s.size-offset
	if short {
		p = p[:s.size-offset]
	}
	n := len(p)
	err := error(nil)
	if s.remote != nil {
		s.remote.copyTo(p, s.offset+offset)
	} else if len(s.fillers()) > 0 {
		n, err = s.readAroundFillers(p, offset)
	} else if !s.cached || !s.segment.Cached.Load().Copy(p, s.offset+offset) {
		n, err = s.file.ReadAt(p, s.offset+offset)
	}
	if err == nil && short {
		err = io.EOF
	}
	return n, err
}

// File returns the section's file and position for sendfile; ok is false when it has no descriptor,
// when it leaves out fillers or reaches into a write buffer, or when ReadAt is cheaper because it
// is in the tail cache.
func (s *Section) File() (file *os.File, offset int64, ok bool) {
	if s.remote == nil && !s.cached && len(s.fillers()) == 0 {
		file = segment.Descriptor(s.file, s.fileEnd())
	}
	return file, s.offset, file != nil
}

// Release releases the file. Further calls do nothing.
func (s *Section) Release() {
	switch {
	case s.released.Swap(true):
	case s.remote != nil:
		s.remote.release(s.partition.engine.remote)
	default:
		s.segment.Log.Release()
		if s.loaded {
			s.partition.loader.readAhead(s)
		}
	}
}

// Pinned is the memory of the remote cache that the section holds until Release, in bytes. It is 0
// for a section of a local file.
func (s *Section) Pinned() int64 {
	if s.remote == nil {
		return 0
	}
	return s.remote.pinned
}

// Aborted lists the aborted transactions that overlap a section that was read with
// ReadOptions.Committed, ordered by marker. Call it before Release.
//
// Errors: those of Partition.AbortedIn. ErrNotCached means that local retention has passed the
// section meanwhile: release it, and read again.
func (s *Section) Aborted() ([]AbortedTransaction, error) {
	if s.remote != nil {
		return s.remote.aborted(s.from), nil
	}
	if s.aborted != nil {
		return *s.aborted, nil
	}
	p := s.partition
	found, err := p.AbortedIn(s.from, min(s.end, p.Offsets().LastStable))
	// AbortedIn searches only from the log start on. If that has passed the section's first offset
	// meanwhile, the list may be incomplete, and aborted records would look committed.
	if start := p.tier.current().LogStart; s.from < start {
		return nil, belowLogStart(s.from, start)
	}
	if errors.Is(err, ErrNotCached) {
		// A caller may wait for Watch after ErrNotCached, but here no load runs that would wake it.
		p.notify()
	}
	return found, err
}

// fillerSize is the size in bytes of a filler: an empty batch with which a mirror covers offsets
// that its source lacks. Fillers are in the file, but a section leaves them out.
const fillerSize = batch.HeaderSize

// readAroundFillers fills p, which lies within the section, with one file call.
func (s *Section) readAroundFillers(p []byte, offset int64) (n int, err error) {
	// The fillers with the indexes [before, until) are read along with p's bytes, and then dropped.
	before, _ := slices.BinarySearch(s.fillers(), offset)
	until, _ := slices.BinarySearch(s.fillers(), offset+int64(len(p)))
	stored := make([]byte, len(p)+(until-before)*fillerSize)
	if read, err := s.file.ReadAt(stored, s.offset+offset+int64(before)*fillerSize); read < len(stored) {
		return 0, logdir.OrUnexpectedEOF(err)
	}
	for _, filler := range s.fillers()[before:until] {
		copied := copy(p[n:filler-offset], stored)
		n += copied
		stored = stored[copied+fillerSize:]
	}
	return n + copy(p[n:], stored), nil
}

// fillers returns the positions in the section at which the file has a filler, ascending.
func (s *Section) fillers() []int64 {
	if s.skipped == nil {
		return nil
	}
	return *s.skipped
}

// ScanHeaders calls visit for each whole batch of a section that Read has returned, until visit
// returns false. visit gets the batch's header, which is valid only during the call, and its
// position and size in the section. buffer is scratch space of at least batch.HeaderSize bytes, and
// sets the size of the reads.
//
// Read has verified these batches, so a caller may skip what the headers show to have no records.
// The errors are those of Read.
func (p *Partition) ScanHeaders(s *Section, buffer []byte, visit func(header batch.Batch, position, size int64) bool) error {
	if len(buffer) < batch.HeaderSize {
		return io.ErrShortBuffer
	}
	headers := segment.HeaderReaderWith(s, s.Size(), buffer)
	for position := int64(0); ; {
		header, size, err := headers.Header(position)
		if errors.Is(err, io.EOF) || errors.Is(err, batch.ErrMalformed) {
			return nil // the section ends here, or within this batch
		}
		if err != nil {
			return p.failedScan(s, position, err)
		}
		if !visit(header, position, size) {
			if s.remote != nil {
				s.remote.whole = false // the cache must keep the blocks for the next read
			}
			return nil
		}
		position += size
	}
}

// failedScan is only for local sections: reading a remote one cannot fail.
func (p *Partition) failedScan(s *Section, position int64, err error) error {
	return p.failedRead(s.segment.ReadFailed(s.filePosition(position), err))
}

// filePosition converts the position of a batch in a local section to its position in the file.
func (s *Section) filePosition(position int64) int64 {
	fillers, _ := slices.BinarySearch(s.fillers(), position+1)
	return s.offset + position + int64(fillers)*fillerSize
}
