package segment

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Locate returns the position and the size of the first batch that ends at or after offset, or
// io.EOF if readers may see none. A segment that ends after offset has such a batch, unless it is
// compacted. So a walk that finds none has met damage.
func (s *Segment) Locate(file vfs.File, offset int64) (position, size int64, err error) {
	end := s.End.Load()
	if end <= offset {
		return 0, 0, io.EOF
	}
	headers := pooledHeaderReader(file, s.present())
	defer headers.release()
	if position, err = s.seek(headers, offset); err != nil {
		return 0, 0, err
	}
	next := s.Base
	known := position == 0 // next is exact only then, because an index entry has no base offset
	for {
		header, size, err := headers.Header(position)
		switch {
		case errors.Is(err, io.EOF) && s.Compacted():
			return 0, 0, cmp.Or(s.Log.truncation(), io.EOF)
		case errors.Is(err, io.EOF):
			return 0, 0, s.EndsEarly(position, next, end)
		case err != nil:
			return 0, 0, s.ReadFailed(position, err)
		case header.BaseOffset() < next:
			return 0, 0, s.Corrupt(position, fmt.Sprintf("batch at offset %d comes behind offset %d", header.BaseOffset(), next))
		case header.LastOffset() >= offset && header.BaseOffset() > max(offset, s.Base) && !s.Compacted():
			return 0, 0, s.Corrupt(position, fmt.Sprintf("no batch holds offset %d", offset))
		case header.LastOffset() >= offset && header.BaseOffset() > next && known && !s.Compacted():
			return 0, 0, s.misplaced(position, header, next)
		case header.LastOffset() >= offset && headers.hasWrongChecksum(position, size):
			return 0, 0, s.WrongChecksum(position, header)
		case header.LastOffset() >= offset:
			return position, size, nil
		}
		position += size
		next = header.LastOffset() + 1
		known = true
	}
}

// The sparse indexes have no checksum. So an entry counts only if the log agrees with it, and a
// wrong one costs a longer scan.

// seek returns the position of a batch that ends at or before offset, or 0.
func (s *Segment) seek(headers *HeaderReader, offset int64) (int64, error) {
	for relative := min(max(offset-s.Base, 0), math.MaxUint32); relative > 0; {
		entry, found, err := s.Index.atOrBefore(uint32(relative), &s.Offsets)
		if err != nil {
			return 0, s.WrapError("read index", err)
		}
		if !found || entry.Position == 0 {
			break
		}
		// The header of a batch that is not committed yet cannot be read, and nor can a damaged one.
		if s.Agrees(headers, entry) {
			return int64(entry.Position), nil
		}
		relative = int64(entry.Relative) - 1
	}
	return 0, nil
}

// Agrees reports whether the log has the batch that an index entry describes.
func (s *Segment) Agrees(headers *HeaderReader, entry OffsetEntry) bool {
	header, _, err := headers.Header(int64(entry.Position))
	return err == nil && header.LastOffset() == s.Base+int64(entry.Relative)
}

// SeekTimestamp returns the offset of the batch that a time index entry speaks of, or the segment's
// base if the log disagrees.
func (s *Segment) SeekTimestamp(file vfs.File, entry TimeEntry) (offset int64, err error) {
	offset = s.Base + int64(entry.Relative)
	position, _, err := s.Locate(file, offset)
	if err != nil {
		if failed := (*logdir.StorageError)(nil); errors.As(err, &failed) {
			return 0, err
		}
		return s.Base, nil
	}
	agrees := false
	err = s.Scan(file, position, func(header batch.Batch, _, _ int64) bool {
		agrees = header.LastOffset() == offset && RecordTimestamp(header) == entry.Timestamp
		return false
	})
	if !agrees {
		offset = s.Base
	}
	return offset, err
}

// Scan calls visit for each batch header from position on until it returns false.
func (s *Segment) Scan(file vfs.File, position int64, visit func(header batch.Batch, position, size int64) bool) error {
	headers := NewHeaderReader(file, s.present())
	for {
		header, size, err := headers.Header(position)
		switch {
		case errors.Is(err, io.EOF):
			return s.Log.truncation()
		case err != nil:
			return s.ReadFailed(position, err)
		case !visit(header, position, size):
			return nil
		}
		position += size
	}
}

// Readable returns how many bytes of the segment may be read. With committed, it leaves out the
// batches from the offset limit on. The last stable offset can be within the committed bytes: at
// the first batch of an open transaction, or at a batch that was published after the caller read
// that offset.
func (s *Segment) Readable(file vfs.File, limit int64, committed bool) (int64, error) {
	bytes := s.present()
	if !committed || s.Reaching.Load() <= limit {
		return bytes, nil
	}
	position, err := s.seek(NewHeaderReader(file, bytes), limit)
	if err != nil {
		return 0, err
	}
	err = s.Scan(file, position, func(header batch.Batch, position, _ int64) bool {
		if header.BaseOffset() < limit {
			return true
		}
		bytes = min(bytes, position)
		return false
	})
	return bytes, err
}

// FirstHeader looks at the first header of the segment, if there is one, and leaves the file
// closed: there may be any number of inputs.
func (s *Segment) FirstHeader(look func(header batch.Batch)) error {
	defer s.Log.CloseUnused()
	file, err := s.Log.Acquire()
	if err != nil {
		return s.WrapError("open segment", err)
	}
	defer s.Log.Release()
	return s.Scan(file, 0, func(header batch.Batch, _, _ int64) bool {
		look(header)
		return false
	})
}

// OpReadLog is the StorageError.Op of a failed read of batches.
const OpReadLog = "read log"

// A section is sent without being read, so its checksums are left to the client. There are two
// exceptions, besides a first batch that the search for it has read anyway:
const (
	// Unsynced bytes, from one page on, are checked once: the journal can still replace them.
	checkedUnsynced = 4 << 10
	// So is a batch that is asked for so often in a row, as by a client that cannot parse it.
	checkedRepeats = 8
)

// sectionChecks is what a segment remembers to choose those checks. Races only change the choice.
type sectionChecks struct {
	until    atomic.Int64 // position up to which unsynced bytes were checked
	position atomic.Int64 // of the last section
	repeats  atomic.Int32
}

// SkipChecksBelow exempts the unsynced bytes below a position from CheckSection.
func (s *Segment) SkipChecksBelow(position int64) { s.checks.until.Store(position) }

// CheckSection is given a section's position and size, and the size of its first batch.
func (s *Segment) CheckSection(file vfs.File, position, size, first int64) error {
	c := &s.checks
	previous := c.position.Swap(position)
	if previous != position {
		c.repeats.Store(0)
	}
	repeats := c.repeats.Add(1)
	if repeats == checkedRepeats {
		if _, err := s.checkBatches(file, position, first); err != nil {
			c.repeats.Store(checkedRepeats - 1)
			return err
		}
	}
	from := max(position, s.Synced.Load(), c.until.Load())
	if s.Log.mode.Load() != fileOwn || position+size-from < checkedUnsynced {
		return nil
	}
	until, err := s.checkBatches(file, from, position+size-from)
	c.until.Store(until)
	return err
}

// checkBatches checks the whole batches among size bytes, and returns the position after them.
func (s *Segment) checkBatches(file vfs.File, position, size int64) (int64, error) {
	data := make([]byte, size)
	if n, err := file.ReadAt(data, position); n < len(data) {
		return position, s.ReadFailed(position+int64(n), logdir.OrUnexpectedEOF(err))
	}
	for {
		b, rest, err := batch.Next(data)
		switch {
		case errors.Is(err, batch.ErrTruncated):
			return position, nil
		case err != nil:
			return position, s.ReadFailed(position, err)
		case !b.ValidCRC():
			return position, s.WrongChecksum(position, b)
		}
		position += int64(len(b))
		data = rest
	}
}

// ReadableEnd returns an offset above every batch that readers may see.
//
// Committed is the segment's readable bytes, and Reaching and End are both the offset after them. A
// commit stores Reaching, Committed and End in that order, and readers take no lock. So End may lag
// behind the bytes that a reader has seen, but Reaching does not.
func (s *Segment) ReadableEnd() int64 {
	return max(s.Reaching.Load(), s.End.Load())
}

// CheckBatch verifies the batch at position before its records are decoded. The checksum does not
// cover its offsets, so it must begin at next, or later in a compacted file, and end in the segment.
func (s *Segment) CheckBatch(b batch.Batch, position, next int64) error {
	switch base, end := b.BaseOffset(), s.ReadableEnd(); {
	case !b.ValidCRC():
		return s.WrongChecksum(position, b)
	case base < next, base > next && !s.Compacted(), base >= end, b.LastOffset() >= end:
		return s.misplaced(position, b, next)
	}
	return nil
}

func (s *Segment) misplaced(position int64, b batch.Batch, next int64) error {
	return s.Corrupt(position, fmt.Sprintf("the batch has the offsets %d to %d, but the log continues at offset %d", b.BaseOffset(), b.LastOffset(), next))
}

// EndsEarly is Corrupt for a file that ends at position without the offsets from next to below end.
// Segments are found by name, so nothing says whether those were in this file or in another.
func (s *Segment) EndsEarly(position, next, end int64) error {
	cause := "this file is empty"
	if position > 0 {
		cause = fmt.Sprintf("this file is truncated, or the segment %s is missing", logdir.SegmentName{Base: next, Epoch: s.Epoch, Suffix: logdir.LogSuffix})
	}
	return s.Corrupt(position, fmt.Sprintf("the offsets %d to %d are missing: %s", next, end-1, cause))
}

// WrongChecksum is Corrupt for a batch that fails its checksum.
func (s *Segment) WrongChecksum(position int64, b batch.Batch) error {
	return s.Corrupt(position, fmt.Sprintf("the batch at offset %d has a wrong checksum", b.BaseOffset()))
}

// BrokenBatch is the cause of damage for a batch whose header is invalid, or does not fit the file.
const BrokenBatch = "a batch is truncated, or its header is damaged"

// ReadFailed describes an error of reading the batch at position.
func (s *Segment) ReadFailed(position int64, err error) error {
	switch {
	case errors.Is(err, batch.ErrMalformed), errors.Is(err, batch.ErrMagic):
		return s.Corrupt(position, BrokenBatch)
	case errors.Is(err, io.ErrUnexpectedEOF):
		return s.Corrupt(position, "the file is truncated")
	}
	return s.WrapError(OpReadLog, err)
}
