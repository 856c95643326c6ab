package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/reader"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Reader reads a log, a snapshot or a broker's partition. It writes nothing and fences no writer.
// It is safe for concurrent use. Each call sees the log anew, and no file stays open between calls.
//
// It returns only committed records below the log's recovery point, which every later writer has at
// the same offsets. It omits aborted transactions, and stops at the first open one.
//
// Only a checkpoint moves the recovery point, so when a record appears depends on the writer:
//
//   - A closed log and a snapshot are read to their end.
//   - A writer with a checkpoint interval shows new records at that interval: see
//     WithCheckpointInterval.
//   - A writer without one, such as a broker, checkpoints after 16 MiB, or after 5 s without an
//     append (up to two minutes on a file server). So it can hide a slow, steady stream for any
//     length of time.
//   - The last records of a writer that has crashed stay hidden until the next writer's checkpoint.
//
// A transaction that is open in a snapshot never ends, and hides the records after it. So a job
// that needs every record must check ReaderBounds.OpenTransaction, even for a snapshot.
type Reader struct {
	path   string
	log    *reader.Reader
	closed atomic.Bool
}

// ReaderBounds says which offsets a Reader can read, and whether the log may have more.
type ReaderBounds struct {
	// Start is the log start offset. A writer whose Trim fails can show a higher one for a while.
	Start int64
	// LocalStart is the first offset that Read accepts. It is above Start only if tiered storage has
	// moved the earlier records to the remote store.
	LocalStart int64
	// End is the offset at which Read stops. It can fall for a while when the log gets a new writer.
	End int64
	// Tail reports that acknowledged records may follow the recovery point: in the log's files, in a
	// journal, or on the volume that it has moved to. It is false for a closed log and a snapshot.
	Tail bool
	// OpenTransaction reports that a transaction is open at End, which hides all records after it.
	OpenTransaction bool
}

// OpenReader opens the existing log in the directory path of a file system, for reading only. path
// is as for OpenLog. Open a real file system with vfs.OSOptions.ReadOnly: otherwise a read on FUSE
// can change a file's modification time. For a broker's partitions, see topicdir.OpenReader.
//
// Errors: fs.ErrNotExist, ErrNoManifest for a directory that is no log or has lost its manifest,
// vfs.ErrName, ErrDeleted, ErrFutureVersion, *CorruptionError, or that of a file call.
func OpenReader(filesystem vfs.FS, path string) (*Reader, error) {
	if filesystem == nil {
		return nil, fmt.Errorf("read log %s: the file system is nil; pass one from vfs.OSWith or vfs.NewMem", path)
	}
	r := &Reader{path: path, log: reader.New(filesystem, path)}
	if _, err := r.Bounds(); err != nil {
		return nil, err
	}
	return r, nil
}

// Bounds describes the log as it is now. Errors: those of OpenReader, ErrRewritten, ErrClosed.
func (r *Reader) Bounds() (ReaderBounds, error) {
	if r.closed.Load() {
		return ReaderBounds{}, r.wrap(ErrClosed)
	}
	bounds, err := r.log.Bounds()
	if err != nil {
		return ReaderBounds{}, r.wrap(err)
	}
	return ReaderBounds(bounds), nil
}

// Read iterates over the committed records from an offset to ReaderBounds.End. From an offset above
// that, it yields nothing. An error ends the iteration. The caller may retain the records.
//
// It continues by offset while a writer compacts, trims or takes over the log. So a slow reader can
// miss a tombstone. ctx is checked before each read of a file, and a read that hangs is abandoned a
// second after ctx has ended.
//
// Errors: ErrOffsetOutOfRange below the log start, also if retention overtakes the iteration;
// ErrRemote below ReaderBounds.LocalStart; that of ctx; those of Bounds.
func (r *Reader) Read(ctx context.Context, from int64) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		if _, err := r.read(ctx, from, yield); err != nil && !errors.Is(err, errStopped) {
			yield(Record{}, r.wrap(err))
		}
	}
}

// defaultPollInterval is that of Reader.Follow.
const defaultPollInterval = 100 * time.Millisecond

// Follow is like Read, but at or above the end it waits, and looks for new records at an interval.
// Zero or less means 100 ms. It continues while writers crash and take over, and always ends with
// one of the errors of Read. How soon a record appears depends on WithCheckpointInterval.
func (r *Reader) Follow(ctx context.Context, from int64, every time.Duration) iter.Seq2[Record, error] {
	if every <= 0 {
		every = defaultPollInterval
	}
	return func(yield func(Record, error) bool) {
		next, err := r.read(ctx, from, yield)
		for err == nil {
			_ = retry.Sleep(ctx, every) // read reports the end of ctx
			next, err = r.read(ctx, next, yield)
		}
		if !errors.Is(err, errStopped) {
			yield(Record{}, r.wrap(err))
		}
	}
}

// read yields the records from an offset to the current end, and returns the offset at which to
// continue. That offset is also above trailing markers and aborted records. The error is errStopped
// if the caller has left its loop.
func (r *Reader) read(ctx context.Context, from int64, yield func(Record, error) bool) (next int64, err error) {
	if r.closed.Load() {
		return from, ErrClosed
	}
	next = from
	err = r.visitRuns(ctx, from, func(run *reader.Run) error {
		if r.closed.Load() {
			return ErrClosed
		}
		for position, b := range run.Committed {
			if err := yieldRecords(b, from, nil, yield); err != nil {
				return undecodable(err, b, placeOf(run.Segment.Path(), position))
			}
		}
		next = run.End()
		return nil
	})
	return next, err
}

// visitRuns calls visit for each reader.Run, the batches of one read of a file. It makes the file
// calls on a goroutine that it can abandon if one hangs. visit runs the body of the caller's loop,
// so it stays on the caller's goroutine.
func (r *Reader) visitRuns(ctx context.Context, from int64, visit func(*reader.Run) error) error {
	if ctx.Done() == nil { // ctx cannot end, so nothing is ever abandoned
		return r.log.Read(ctx, from, visit)
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	// The reading goroutine sends each run, and then waits for the result of visit. Closing visited
	// ends that wait if visit panics.
	runs := make(chan *reader.Run)
	visited := make(chan error)
	done := make(chan error, 1)
	defer close(visited)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		done <- r.log.Read(ctx, from, func(run *reader.Run) error {
			select {
			case runs <- run:
				return <-visited
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		})
	}()
	var stopped error // the last result of visit, which takes precedence over the end of ctx
	for {
		select {
		case run := <-runs:
			stopped = visit(run)
			visited <- stopped
		case err := <-done:
			return err
		case <-ctx.Done():
			// The reading goroutine now ends by itself, unless a file call hangs.
			return cmp.Or(stopped, unlessHung(ctx, func() error { return <-done }))
		}
	}
}

func (r *Reader) wrap(err error) error { return fmt.Errorf("read log %s: %w", r.path, withRemedy(err)) }

// Close makes later calls fail with ErrClosed, and a running Read at its next read of a file. It does
// not close the file system.
func (r *Reader) Close() error {
	r.closed.Store(true)
	return nil
}
