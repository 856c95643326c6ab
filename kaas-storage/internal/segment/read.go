package segment

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Start is the place of the segment's first batch.
func (s *Segment) Start() Place { return Place{Next: s.Base} }

// Locate returns the place and the size of the first batch that ends at or after offset, or io.EOF
// if readers may see none. A segment that ends after offset has such a batch, unless it is
// compacted. So a walk that finds none has met damage. The caller must still verify the batch.
func (s *Segment) Locate(file vfs.File, offset int64) (at Place, size int64, err error) {
	end := s.End.Load()
	if end <= offset {
		return Place{}, 0, io.EOF
	}
	headers := pooledHeaderReader(file, s.present())
	defer headers.release()
	if at, err = s.seekPlace(headers, offset); err != nil {
		return Place{}, 0, err
	}
	passed := at
	for {
		header, size, err := headers.Header(at.Position)
		switch {
		case errors.Is(err, io.EOF) && s.Compacted():
			return Place{}, 0, cmp.Or(s.Log.truncation(), s.checkPassed(file, passed, at), io.EOF)
		case errors.Is(err, io.EOF):
			return Place{}, 0, s.EndsEarly(at.Position, at.Next, end)
		case err != nil:
			return Place{}, 0, s.ReadFailed(at.Position, err)
		case header.BaseOffset() < at.Next, header.BaseOffset() > at.Next && !s.Compacted():
			return Place{}, 0, cmp.Or(s.checkPassed(file, passed, at), s.misplaced(at.Position, header, at.Next))
		case header.BaseOffset() > offset:
			return at, size, s.checkPassed(file, passed, at)
		case header.LastOffset() >= offset:
			return at, size, nil
		}
		passed = at
		at = at.After(header)
	}
}

// checkPassed verifies the batch between two places, if there is one, before Locate concludes from
// its header that no batch has an offset. A wrong length or last offset would look like a gap.
func (s *Segment) checkPassed(file vfs.File, passed, next Place) error {
	if passed == next {
		return nil
	}
	return s.ScanChecked(file, passed, UnknownEpochs, func(batch.Batch, Place) bool { return false })
}

// The offset index has no checksum. So an entry counts only if the log agrees with it, and a wrong
// one costs a longer scan.

// seekPlace returns the place of a batch that ends at or before offset, or the segment's start.
func (s *Segment) seekPlace(headers *HeaderReader, offset int64) (Place, error) {
	for relative := min(max(offset-s.Base, 0), math.MaxUint32); relative > 0; {
		entry, found, err := s.Index.atOrBefore(uint32(relative), &s.Offsets)
		if err != nil {
			return Place{}, s.WrapError("read index", err)
		}
		if !found || entry.Position == 0 {
			break
		}
		// The header of a batch that is not committed yet cannot be read, and nor can a damaged one.
		header, _, err := headers.Header(int64(entry.Position))
		if err == nil && header.LastOffset() == s.Base+int64(entry.Relative) {
			return Place{Position: int64(entry.Position), Next: header.BaseOffset()}, nil
		}
		relative = int64(entry.Relative) - 1
	}
	return s.Start(), nil
}

// seek is seekPlace for a caller that needs only the position.
func (s *Segment) seek(headers *HeaderReader, offset int64) (int64, error) {
	at, err := s.seekPlace(headers, offset)
	return at.Position, err
}

// SeekTimestamp returns the offset of the batch that a time index entry speaks of, or the segment's
// base if the log disagrees.
func (s *Segment) SeekTimestamp(file vfs.File, entry TimeEntry) (offset int64, err error) {
	offset = s.Base + int64(entry.Relative)
	at, _, err := s.Locate(file, offset)
	if err != nil {
		if failed := (*logdir.StorageError)(nil); errors.As(err, &failed) {
			return 0, err
		}
		return s.Base, nil
	}
	agrees := false
	err = s.Scan(file, at.Position, func(header batch.Batch, _, _ int64) bool {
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

// ReadableEnd returns an offset above every batch that readers may see.
//
// Committed is the segment's readable bytes, and Reaching and End are both the offset after them. A
// commit stores Reaching, Committed and End in that order, and readers take no lock. So End may lag
// behind the bytes that a reader has seen, but Reaching does not.
func (s *Segment) ReadableEnd() int64 {
	return max(s.Reaching.Load(), s.End.Load())
}

// noHeader describes the error of HeaderReader.Header at a place. It is io.EOF if the segment may end
// there.
func (s *Segment) noHeader(at Place, err error) error {
	if !errors.Is(err, io.EOF) {
		return s.ReadFailed(at.Position, err)
	}
	return cmp.Or(s.Log.truncation(), io.EOF)
}

func nilIfEOF(err error) error {
	if err == io.EOF { //nolint:errorlint // a wrapped one is the error of a failed read
		return nil
	}
	return err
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
