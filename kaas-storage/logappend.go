package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
)

// Append writes the records atomically, at consecutive offsets, and returns the first offset. When
// it succeeds they are on disk and survive a crash of the machine. Concurrent appends share a sync.
//
// Only with Config.FlushMessages above 1 does it succeed before the sync. A crash of the machine can
// then lose up to a second or 64 MiB of records, unless Sync or Close has succeeded since.
//
// If ctx has already ended, nothing is written. After any other error the records may be in the
// log: canceling ctx does not cancel a write that has begun, and a disk can fail after it. A retry
// can therefore create duplicates, which AppendAt prevents. A disk error or ErrFenced ends the log:
// close it and open it again to continue.
//
// Shortly before the disk is full, Append fails with ErrStorageFull, writes nothing, and leaves the
// log open for Trim. If the write itself finds no space, as under a quota, that is a disk error.
//
// With Config.Compact, a record without a key is [batch.ErrInvalidRecord], and nothing is written.
// A call without records fails too.
func (l *Log) Append(ctx context.Context, records ...Record) (first int64, err error) {
	return l.appendAt(ctx, anyOffset, records, AppendOptions{})
}

// AppendAt appends the records only if the log ends at offset, which the first of them then gets.
// Otherwise it writes nothing, and returns ErrConflict as soon as Bounds and Read show the records
// that came first. The other errors are those of Append, and ErrOffsetOutOfRange below 0.
//
// At most one call succeeds for an offset, among all goroutines and all writers that the log ever
// has. To guarantee that, it syncs regardless of Config.FlushMessages. A retry cannot create a
// duplicate: if it gets ErrConflict, Get shows whether the first attempt was written.
func (l *Log) AppendAt(ctx context.Context, offset int64, records ...Record) error {
	if offset < 0 {
		return fmt.Errorf("append at offset %d: %w", offset, ErrOffsetOutOfRange)
	}
	_, err := l.appendAt(ctx, offset, records, AppendOptions{Sync: true})
	return err
}

// Sync returns when all records that were appended before the call are on disk. Only a log with
// Config.FlushMessages above 1 needs it.
//
// Errors: that of ctx, ErrClosed, or another reason why the log has ended.
func (l *Log) Sync(ctx context.Context) error {
	err := context.Cause(ctx)
	if err == nil {
		err = l.partition.committer.syncTo(ctx, l.partition.logEnd.Load())
	}
	if err != nil {
		return fmt.Errorf("sync: %w", err)
	}
	return nil
}

// appendAt appends the records as one batch if the log ends at offset, or regardless for anyOffset.
// It then waits in Ticket.WaitDurable, which includes the sync unless Config.FlushMessages allows
// less.
func (l *Log) appendAt(ctx context.Context, offset int64, records []Record, o AppendOptions) (int64, error) {
	if err := context.Cause(ctx); err != nil {
		return 0, fmt.Errorf("append: %w", err)
	}
	b, err := l.encode(records)
	if err != nil {
		return 0, fmt.Errorf("append: %w", err)
	}
	ticket, err := l.partition.appendAt(offset, b, o)
	// A log from the package's OpenLog, which has an engine to itself, tries once more on a full
	// volume. That needs a volume whose free space is measured (Limited).
	ownsEngine := l.engine != nil
	if errors.Is(err, ErrStorageFull) && ownsEngine && l.partition.volume.Space.Limited() {
		if l.recheckSpace(ctx) == nil {
			ticket, err = l.partition.appendAt(offset, b, o)
		}
	}
	if errors.Is(err, ErrConflict) {
		// ErrConflict is reported only when it is certain. The append that came first can still
		// fail, so this call waits for it: ticket is that of the log's last append. A fenced log
		// does not know its real end, so the claim must also pass a check.
		return 0, cmp.Or(ticket.WaitDurable(ctx), l.partition.Confirm(ctx, time.Now()), err)
	}
	if err != nil {
		return 0, err
	}
	defer l.noteAppend(len(b)) // may start a retention pass
	return ticket.Result().BaseOffset, ticket.WaitDurable(ctx)
}

// recheckSpace removes the temporary causes of ErrStorageFull before an append is repeated. It
// checkpoints the tail, for whose copy the volume keeps space free, waits until trimmed files are
// removed, and measures the free space again. A broker does not need this, because its clients
// retry.
func (l *Log) recheckSpace(ctx context.Context) error {
	p := l.partition
	err := p.checkpointer.maintain(ctx, func() error {
		if !p.checkpointer.behindRecoveryPoint() {
			return nil
		}
		return p.checkpointer.checkpoint(ctx, func(*manifest.Manifest) {})
	})
	if err != nil {
		return err
	}
	p.remover.wait(ctx, false) // false: without a new retention pass
	return p.engine.blocking(ctx, p.volume, p.volume.Refresh)
}

// recordOverhead estimates the bytes that a record takes besides its key and value.
const recordOverhead = 16

// noRecordsError matches batch.ErrMalformed, which released versions return for an empty append.
type noRecordsError struct{}

func (noRecordsError) Error() string { return "no records" }
func (noRecordsError) Unwrap() error { return batch.ErrMalformed }

func (l *Log) encode(records []Record) (batch.Batch, error) {
	if len(records) == 0 {
		return nil, noRecordsError{}
	}
	size := 0
	for i := range records {
		size += len(records[i].Key) + len(records[i].Value) + recordOverhead
	}
	builder := batch.NewBuilder()
	builder.Grow(size)
	now := time.Now()
	compacted := l.partition.config.Load().Compact
	for i, r := range records {
		if compacted && r.Key == nil {
			return nil, fmt.Errorf("%w: record %d has no key, so compaction would drop it", batch.ErrInvalidRecord, i)
		}
		if r.Timestamp.IsZero() {
			r.Timestamp = now
		}
		builder.Add(r.Timestamp.UnixMilli(), r.Key, r.Value, r.Headers...)
	}
	return builder.Build()
}
