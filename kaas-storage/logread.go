package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// errStopped means that the caller has left its range loop.
var errStopped = errors.New("range stopped")

// readSize is how much of a file is read at a time.
const readSize = 256 << 10

// readOn yields the records from an offset to the watermark and returns the offset to go on at.
func (l *Log) readOn(ctx context.Context, from int64, yield func(Record, error) bool) (int64, error) {
	for {
		if ctx.Err() != nil {
			return from, context.Cause(ctx)
		}
		section, err := l.partition.ReadWait(ctx, from, ReadOptions{MaxBytes: readSize, AtLeastOneBatch: true})
		if err != nil || section == nil {
			return from, withRemedy(err)
		}
		data := make([]byte, section.Size())
		n, err := section.ReadAt(data, 0)
		section.Release()
		next, decodeErr := l.decode(section, data[:n], from, yield)
		switch {
		case decodeErr != nil:
			return next, withRemedy(decodeErr)
		case n < len(data) && next == from: // otherwise the next read begins at the batch that failed
			return from, withRemedy(l.partition.failedScan(section, 0, logdir.OrUnexpectedEOF(err)))
		}
		from = next
	}
}

// decode yields the records of whole batches; the last batch of a section may be cut.
func (l *Log) decode(s *Section, data []byte, from int64, yield func(Record, error) bool) (int64, error) {
	for position := int64(0); ; {
		b, _, err := batch.Next(data[position:])
		if errors.Is(err, batch.ErrTruncated) {
			return from, nil
		}
		if err := l.check(s, b, position, from, err); err != nil {
			return from, err
		}
		if err := yieldRecords(b, from, l.tripwires, yield); err != nil {
			if s.remote != nil {
				return from, undecodable(err, b, "the remote store")
			}
			return from, undecodable(err, b, placeOf(s.segment.Path(), s.filePosition(position)))
		}
		from, position = b.LastOffset()+1, position+int64(len(b))
	}
}

// check verifies the batch at a position of a section. malformed is the error of parsing it.
func (l *Log) check(s *Section, b batch.Batch, position, next int64, malformed error) error {
	switch {
	case s.remote != nil && (malformed != nil || !b.ValidCRC()):
		// Its block has passed a checksum, so the batch was damaged before its upload.
		return fmt.Errorf("%w: the batch at offset %d of %s was uploaded with damage; trim the log above it to read the rest",
			ErrRemote, next, l.partition.label)
	case s.remote != nil:
		return nil
	case malformed != nil:
		return l.partition.failedScan(s, position, malformed)
	}
	if position == 0 {
		next = b.BaseOffset() // Read has located it
	} else if _, afterFiller := slices.BinarySearch(s.fillers(), position); afterFiller {
		next = max(next, b.BaseOffset())
	}
	return l.partition.failedRead(s.segment.CheckBatch(b, s.filePosition(position), next))
}

// yieldRecords yields the records of a verified batch from an offset on, and none of a control batch.
func yieldRecords(b batch.Batch, from int64, counters *batch.Tripwires, yield func(Record, error) bool) error {
	if b.Control() {
		return nil
	}
	for r, err := range b.Records(counters, batch.SiteTool, 0) {
		if err != nil {
			return err
		}
		timestamp := b.BaseTimestamp() + r.TimestampDelta
		if b.AppendTime() {
			timestamp = b.MaxTimestamp()
		}
		record := Record{Offset: b.BaseOffset() + int64(r.OffsetDelta), Timestamp: time.UnixMilli(timestamp), Key: r.Key, Value: r.Value, Headers: r.Headers}
		if record.Offset >= from && !yield(record, nil) {
			return errStopped
		}
	}
	return nil
}

// undecodable describes an error of yieldRecords. The batch is as its producer sent it, so no repair
// would change it.
func undecodable(err error, b batch.Batch, place string) error {
	return fmt.Errorf("decode the batch at offset %d in %s: %w; to skip it, read from offset %d", b.BaseOffset(), place, err, b.LastOffset()+1)
}

func placeOf(path string, position int64) string { return fmt.Sprintf("%s at byte %d", path, position) }
