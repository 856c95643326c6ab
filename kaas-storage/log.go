package storage

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// Log is a partition for a program that wants a durable log and no broker: records in, records out.
// For tickets, or batches as they are, use Partition. It is safe for concurrent use.
type Log struct {
	engine    *Engine // nil if the log shares one
	partition *Partition
	tripwires *batch.Tripwires
}

// Record is what a Log stores.
type Record struct {
	Offset    int64     // given by Append
	Timestamp time.Time // of millisecond precision; zero stands for the time of Append
	Key       []byte    // nil for none
	Value     []byte    // nil for none
	Headers   []batch.Header
}

// Append writes the records together and returns the offset of the first; the others follow it.
// When it returns nil they are on the disk and survive a crash of the machine.
//
// After an error they may have been written all the same, together: the end of ctx ends the wait
// and not the write, and a disk can fail after it. Who appends them again may find them twice, so
// give records something to be known by where that matters. An error of the disk, and ErrFenced,
// end the log: open it again to go on.
func (l *Log) Append(ctx context.Context, records ...Record) (first int64, err error) {
	builder := batch.NewBuilder()
	for _, r := range records {
		if r.Timestamp.IsZero() {
			r.Timestamp = time.Now()
		}
		builder.Add(r.Timestamp.UnixMilli(), r.Key, r.Value, r.Headers...)
	}
	b, err := builder.Build()
	if err != nil {
		return 0, fmt.Errorf("append: %w", err)
	}
	ticket, err := l.partition.Append(b, AppendOptions{})
	if err != nil {
		return 0, err
	}
	return ticket.Result().BaseOffset, ticket.WaitDurable(ctx)
}

// Bounds returns the first offset that can be read and the one behind the last.
func (l *Log) Bounds() (start, end int64) {
	o := l.partition.Offsets()
	return o.LogStart, o.HighWatermark
}

// Trim removes the records below an offset. They are gone for good when it returns nil; the files
// that held them go soon after, each as a whole (Config.SegmentBytes). An offset at or below the
// start changes nothing. After an error the records may be gone or not.
//
// Errors: ErrOffsetOutOfRange above the end or below 0, or why the log has ended.
func (l *Log) Trim(ctx context.Context, offset int64) error {
	if offset < 0 { // DeleteRecords takes -1 for the end
		return fmt.Errorf("trim below offset %d: %w", offset, ErrOffsetOutOfRange)
	}
	_, err := l.partition.DeleteRecords(ctx, offset)
	return err
}

// Read ranges over the records from an offset to the end of the log as it is when the range comes
// to it. An offset below the start or above the end is ErrOffsetOutOfRange. An error is the last
// thing yielded. Records may be kept.
func (l *Log) Read(from int64) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		if _, err := l.readOn(from, yield); err != nil && !errors.Is(err, errStopped) {
			yield(Record{}, err)
		}
	}
}

// Follow is Read that waits at the end of the log for more, until ctx ends or the log is closed or
// fenced. It always ends with an error: what ctx says, ErrClosed, ErrFenced, or what went wrong.
func (l *Log) Follow(ctx context.Context, from int64) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		moved := make(chan struct{}, 1)
		stop := l.partition.Watch(moved)
		defer stop()
		for {
			next, err := l.readOn(from, yield)
			switch {
			case errors.Is(err, errStopped):
				return
			case err != nil:
				yield(Record{}, err)
				return
			}
			from = next
			select {
			case <-moved:
			case <-l.partition.Done(): // maybe before the watch began
			case <-ctx.Done():
				yield(Record{}, context.Cause(ctx))
				return
			}
			if err := l.partition.Err(); err != nil {
				yield(Record{}, err)
				return
			}
		}
	}
}

// errStopped: the loop over a range has ended it.
var errStopped = errors.New("range stopped")

// readSize is how much of a file is read at a time.
const readSize = 256 << 10

// readOn yields the records from an offset to the watermark and returns the offset to go on at.
func (l *Log) readOn(from int64, yield func(Record, error) bool) (int64, error) {
	for {
		section, err := l.partition.Read(from, ReadOptions{MaxBytes: readSize, AtLeastOneBatch: true})
		if err != nil || section == nil {
			return from, err
		}
		data := make([]byte, section.Size())
		_, err = section.ReadAt(data, 0)
		section.Release()
		if err != nil {
			return from, fmt.Errorf("read at offset %d: %w", from, err)
		}
		if from, err = l.decode(data, from, yield); err != nil {
			return from, err
		}
	}
}

// decode yields the records of whole batches; the last batch of a section may be cut.
func (l *Log) decode(data []byte, from int64, yield func(Record, error) bool) (int64, error) {
	for {
		b, rest, err := batch.Next(data)
		if errors.Is(err, batch.ErrTruncated) {
			return from, nil
		}
		if err == nil && !b.ValidCRC() {
			err = batch.ErrMalformed
		}
		if err != nil {
			return from, &CorruptionError{Dir: l.partition.dir.Path(), File: l.partition.label, Offset: -1, Cause: fmt.Sprintf("batch at offset %d: %v", from, err)}
		}
		if !b.Control() {
			if err := l.yieldBatch(b, from, yield); err != nil {
				return from, err
			}
		}
		from, data = b.LastOffset()+1, rest
	}
}

func (l *Log) yieldBatch(b batch.Batch, from int64, yield func(Record, error) bool) error {
	for r, err := range b.Records(l.tripwires, batch.SiteTool, 0) {
		if err != nil {
			return fmt.Errorf("batch at offset %d: %w", b.BaseOffset(), err)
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

// Partition gives access to all that the engine offers: tickets, offsets by timestamp, deleting
// records.
func (l *Log) Partition() *Partition { return l.partition }

// Close makes everything durable and closes the log, so that opening it again has nothing to
// repair; ctx bounds the wait. After an error the log is closed too, and what was acknowledged is
// safe.
func (l *Log) Close(ctx context.Context) error {
	err := l.partition.Handover(ctx)
	if l.engine != nil {
		err = errors.Join(err, l.engine.Close())
	}
	return err
}
