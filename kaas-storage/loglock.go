package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// writerLockName is the empty file that WithLock locks, in the log's directory.
const writerLockName = ".kaas-writer"

// WithLock makes writers take turns: OpenLog waits for another writer that has used this option,
// instead of fencing it. The lock is an flock, which ends when the log is closed or fails, or when
// its process dies. A writer without the option ignores the lock, and fences its holder.
//
// If the context of OpenLog ends during the wait, the error matches both its error and ErrLocked. On
// a file system without locks it matches errors.ErrUnsupported.
func WithLock() LogOption { return func(l *logOptions) { l.lock = true } }

// lockLog waits for the writer lock of the log in path, and returns the file that holds it.
func (e *Engine) lockLog(ctx context.Context, filesystem vfs.FS, path string) (vfs.File, error) {
	// The call can outlive this function if ctx ends. So waited is atomic, and Discard closes the
	// file, which also gives up a lock that was acquired too late.
	var file vfs.File
	var waited atomic.Bool
	call := vfs.BoundedCall{Go: e.start, Discard: func() {
		if file != nil {
			_ = file.Close()
		}
	}}
	err := call.Run(ctx, func() (err error) {
		if file, err = openWriterLock(filesystem, path); err != nil {
			return err
		}
		// The loop polls, because nothing could interrupt a blocking flock.
		backoff := retry.Backoff{Initial: time.Millisecond, Max: 50 * time.Millisecond}
		for !e.isClosed() {
			if locked, err := vfs.TryLock(file); locked || err != nil {
				return err
			}
			waited.Store(true)
			if err := retry.Sleep(ctx, backoff.Next()); err != nil {
				return err
			}
		}
		return fmt.Errorf("engine: %w", ErrClosed)
	})
	switch {
	case err == nil:
		return file, nil
	case waited.Load() && ctx.Err() != nil:
		return nil, fmt.Errorf("%w: %w", ErrLocked, context.Cause(ctx))
	}
	return nil, err
}

// openWriterLock opens the lock file, and creates it and the log's directory if necessary. Any
// writer may create the file, because it has no content. If it is removed and created again, two
// writers may each have a lock, and one then fences the other.
func openWriterLock(filesystem vfs.FS, path string) (vfs.File, error) {
	dir, err := filesystem.OpenDir(path)
	if err != nil {
		dir, err = makeLogDir(filesystem, path)
	}
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	file, err := dir.Create(writerLockName)
	if errors.Is(err, fs.ErrExist) {
		file, err = dir.OpenWrite(writerLockName)
	}
	if err != nil {
		return nil, &StorageError{Op: "open lock file", Path: path, Err: err}
	}
	return file, nil
}

// unlockAfter releases the lock when the leadership of p ends, or at once if p is nil. It does so in
// the background, because closing a file can hang.
func (e *Engine) unlockAfter(p *Partition, lock vfs.File) {
	unlock := func() {
		if p != nil {
			<-p.Done()
		}
		_ = lock.Close()
	}
	if e.start(unlock) != nil {
		unlock() // the engine is closed, which ends p
	}
}
