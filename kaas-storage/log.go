package storage

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Log is a durable log of records, for programs that need no broker. To work with tickets or raw
// batches, use Partition. It is safe for concurrent use.
type Log struct {
	engine     *Engine // nil if the log shares one
	partition  *Partition
	tripwires  *batch.Tripwires
	filesystem vfs.FS
	retains    bool         // it starts retention passes itself; see WithRetention
	appended   atomic.Int64 // bytes since it last started one
}

// Record is what a Log stores.
type Record struct {
	Offset    int64     // given by Append
	Timestamp time.Time // in millisecond precision; zero means the time of Append
	Key       []byte    // nil for none
	Value     []byte    // nil for none
	Headers   []batch.Header
}

// Append writes the records atomically, at consecutive offsets, and returns the first offset. When
// it succeeds they are on disk and survive a crash of the machine.
//
// If ctx has already ended, nothing is written. After any other error the records may have been:
// canceling ctx does not cancel a write that has begun, and a disk can fail after it. A retry can
// therefore create duplicates, so give records an id if that matters. A disk error or ErrFenced ends
// the log: open it again to continue.
//
// With Config.Compact, a record without a key is [batch.ErrInvalidRecord], and nothing is written.
func (l *Log) Append(ctx context.Context, records ...Record) (first int64, err error) {
	if err := context.Cause(ctx); err != nil {
		return 0, fmt.Errorf("append: %w", err)
	}
	builder := batch.NewBuilder()
	compacted := l.partition.config.Load().Compact
	for i, r := range records {
		if compacted && r.Key == nil {
			return 0, fmt.Errorf("append: %w: record %d has no key, so compaction would drop it", batch.ErrInvalidRecord, i)
		}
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
	defer l.noteAppend(len(b))
	return ticket.Result().BaseOffset, ticket.WaitDurable(ctx)
}

// Bounds returns the first readable offset, and the offset of the next record.
func (l *Log) Bounds() (start, end int64) {
	o := l.partition.Offsets()
	return o.LogStart, o.HighWatermark
}

// Trim removes the records below an offset, durably. Their files are deleted soon after, in whole
// segments (Config.SegmentBytes). An offset at or below the start changes nothing. After an error
// the records may or may not be removed.
//
// Errors: ErrOffsetOutOfRange above the end or below 0, or the reason why the log has ended.
func (l *Log) Trim(ctx context.Context, offset int64) error {
	if offset < 0 { // DeleteRecords takes -1 for the end
		return fmt.Errorf("trim below offset %d: %w", offset, ErrOffsetOutOfRange)
	}
	_, err := l.partition.DeleteRecords(ctx, offset)
	return err
}

// Read iterates over the records from an offset until it reaches the end of the log. An offset
// below the start or above the end yields ErrOffsetOutOfRange. An error ends the iteration. The
// caller may retain the records. Damage is a *CorruptionError with its file and position. If the
// remote store fails or times out, the error is ErrRemote.
func (l *Log) Read(from int64) iter.Seq2[Record, error] {
	return l.ReadContext(context.Background(), from)
}

// ReadContext is like Read, but ends with the error of ctx. It checks ctx before each read of a
// file, and while it waits for the remote store.
func (l *Log) ReadContext(ctx context.Context, from int64) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		if _, err := l.readOn(ctx, from, yield); err != nil && !errors.Is(err, errStopped) {
			yield(Record{}, err)
		}
	}
}

// Follow is like Read, but waits for new records at the end of the log. It always ends with an
// error: that of ctx, ErrClosed, ErrFenced, or a read error.
func (l *Log) Follow(ctx context.Context, from int64) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		moved := make(chan struct{}, 1)
		stop := l.partition.Watch(moved)
		defer stop()
		for {
			next, err := l.readOn(ctx, from, yield)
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

// Partition returns the underlying partition, for tickets, offsets by timestamp and the like.
func (l *Log) Partition() *Partition { return l.partition }

// Close makes everything durable and closes the log, so that the next open needs no recovery. ctx
// limits the wait. After an error the log is closed too, and acknowledged records are safe.
func (l *Log) Close(ctx context.Context) error {
	l.applyRetention(ctx)
	err := l.partition.Handover(ctx)
	if l.engine != nil {
		err = errors.Join(err, l.engine.Close())
	}
	return err
}
