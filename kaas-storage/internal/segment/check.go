package segment

// This file decides whether a stored batch may be served. The CRC covers a batch from its
// attributes on, and a wrong length or CRC field fails it too. The other three fields of the header
// are compared with what the log knows about them:
//
//   - The magic is always 2.
//   - The base offset follows the previous batch. In a compacted segment it may be later, so the
//     batch must also end before the next one. A wrong offset that fits into such a gap is the only
//     damage that passes.
//   - The leader epoch is the one that the manifest lists for those offsets.

import (
	"fmt"
	"hash/crc32"
	"io"
	"sync"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// Place is the start of a batch in a log file.
type Place struct {
	Position int64 // in bytes
	Next     int64 // the batch begins at this offset, or later in a compacted segment
}

// After returns the place after the batch that is at p and has this header.
func (p Place) After(header batch.Batch) Place {
	return Place{Position: p.Position + BatchSize(header), Next: header.LastOffset() + 1}
}

// EpochAt returns the leader epoch of an offset, or logdir.NoEpoch if that is unknown.
type EpochAt func(offset int64) logdir.Epoch

// UnknownEpochs is the EpochAt of a caller that passes on no leader epoch.
func UnknownEpochs(int64) logdir.Epoch { return logdir.NoEpoch }

// CheckBatch verifies a batch that is in memory. following is the bytes after it: a header or
// more, unless the segment ends before that.
func (s *Segment) CheckBatch(b batch.Batch, following []byte, at Place, epochAt EpochAt) error {
	if !b.ValidCRC() {
		return s.WrongChecksum(at.Position, b)
	}
	return s.checkUncovered(b, following, at, epochAt)
}

// checkUncovered checks the fields of a header that its CRC does not cover.
func (s *Segment) checkUncovered(header batch.Batch, following []byte, at Place, epochAt EpochAt) error {
	base := header.BaseOffset()
	end := s.ReadableEnd()
	skips := base > at.Next && !s.Compacted()
	if base < at.Next || skips || base >= end || header.LastOffset() >= end {
		return s.misplaced(at.Position, header, at.Next)
	}
	if len(following) >= batch.HeaderSize && following[MagicAt] == Magic {
		// If two batches overlap, either offset may be wrong. This one is cleared only if it could
		// not have been earlier.
		successor := batch.Batch(following).BaseOffset()
		earliestLast := at.Next + int64(header.LastOffsetDelta())
		if earliestLast < successor && successor <= header.LastOffset() {
			cause := fmt.Sprintf("the batch has the offsets %d to %d, but the next one begins at offset %d", base, header.LastOffset(), successor)
			return s.Corrupt(at.Position, cause)
		}
	}
	known := epochAt(header.LastOffset())
	if known != logdir.NoEpoch && known != logdir.Epoch(header.LeaderEpoch()) {
		return s.Corrupt(at.Position, fmt.Sprintf("the batch at offset %d has leader epoch %d, not %d", base, header.LeaderEpoch(), known))
	}
	return nil
}

const (
	// checkBytes is the size of a Checker's reads. They stay in the processor's cache until their
	// checksum is computed.
	checkBytes = 256 << 10
	// largeBatch is the size from which a read ends with its batch. The next one is probably as
	// large, and the caller may not want it.
	largeBatch = 64 << 10
	// checksumFrom is the first byte of a batch that its CRC covers.
	checksumFrom = 21
)

var checkers = sync.Pool{New: func() any { return &Checker{headers: HeaderReader{buf: make([]byte, 0, checkBytes)}} }}

// Checker verifies consecutive batches of a log file. Its memory does not depend on their sizes.
type Checker struct {
	// At is the place of the next batch. All batches from the first place up to it are intact.
	At Place

	segment *Segment
	epochAt EpochAt
	headers HeaderReader
	until   int64
	header  [batch.HeaderSize]byte
}

// NewChecker begins at a place that Locate has returned, or at the start of the segment. The caller
// expects to stop at the position until, which only sets the size of the reads. Close must follow.
func (s *Segment) NewChecker(file io.ReaderAt, from Place, until int64, epochAt EpochAt) *Checker {
	c, _ := checkers.Get().(*Checker)
	c.At = from
	c.segment = s
	c.epochAt = epochAt
	c.until = until
	c.headers.reset(file, s.present())
	return c
}

// Close frees the checker, and the header that Peek has returned.
func (c *Checker) Close() {
	c.segment = nil
	c.epochAt = nil
	c.headers.file = nil
	checkers.Put(c)
}

// Peek returns the unverified header of the next batch, which is valid until the next Peek. The
// error is io.EOF after the last readable batch.
func (c *Checker) Peek() (batch.Batch, error) {
	c.headers.until = c.until
	header, _, err := c.headers.Header(c.At.Position)
	if err != nil {
		return nil, c.segment.noHeader(c.At, err)
	}
	return append(c.header[:0], header...), nil
}

// Check verifies the batch of the last Peek, and moves past it.
func (c *Checker) Check() error {
	s := c.segment
	header := batch.Batch(c.header[:])
	after := c.At.After(header)
	sum, err := c.checksum(after.Position)
	if err != nil {
		return s.ReadFailed(c.At.Position, err)
	}
	if sum != header.CRC() {
		return s.WrongChecksum(c.At.Position, header)
	}
	var following []byte
	if s.Compacted() && header.BaseOffset() > c.At.Next && after.Position+batch.HeaderSize <= c.headers.limit {
		following, err = c.headers.atLeast(after.Position, batch.HeaderSize)
		if err != nil {
			return s.ReadFailed(after.Position, err)
		}
	}
	if err := s.checkUncovered(header, following, c.At, c.epochAt); err != nil {
		return err
	}
	c.At = after
	return nil
}

// checksum computes the CRC of the next batch, which ends at the position end.
func (c *Checker) checksum(end int64) (sum uint32, err error) {
	c.headers.until = max(c.until, end)
	if end-c.At.Position >= largeBatch {
		c.headers.until = min(c.headers.until, end+batch.HeaderSize)
	}
	for position := c.At.Position + checksumFrom; position < end; {
		piece, err := c.headers.atLeast(position, 1)
		if err != nil {
			return 0, err
		}
		piece = piece[:min(int64(len(piece)), end-position)]
		sum = crc32.Update(sum, logdir.Castagnoli, piece)
		position += int64(len(piece))
	}
	return sum, nil
}

// ScanChecked calls visit with the header and the place of each batch from a place on, until it
// returns false or the segment ends. It verifies each batch first.
func (s *Segment) ScanChecked(file io.ReaderAt, from Place, epochAt EpochAt, visit func(header batch.Batch, at Place) bool) error {
	c := s.NewChecker(file, from, from.Position, epochAt)
	defer c.Close()
	for {
		at := c.At
		// Most scans end early, so the reads grow with the distance.
		c.until = at.Position + max(at.Position-from.Position, headerChunk)
		header, err := c.Peek()
		if err == nil {
			err = c.Check()
		}
		if err != nil {
			return nilIfEOF(err)
		}
		if !visit(header, at) {
			return nil
		}
	}
}
