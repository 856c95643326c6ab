package journal

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// checks lets all partitions of a journal share its claim checks, including those of its commits.
//
// A check proves only that the claim existed at some time after the check began. So a waiter needs
// a check that began late enough, not one that returned late enough. Checks are numbered as they
// begin, and may return in any order. The callers of Check and Confirm are the waiters. They start
// at most one check at a time, which runs beside those of the commits.
//
// A check that fails or hangs closes the Writer, and the waiters then get Writer.Err. Writer.mu
// guards the fields.
type checks struct {
	begun    uint64        // how many have begun
	passed   uint64        // the highest number of a check that has succeeded; 0 if none has
	passedAt time.Time     // when that one began
	running  bool          // checkForWaiters is under way
	progress chan struct{} // closed and replaced when one has returned
}

// Check returns nil once a claim check that began after this call has succeeded. Unlike Confirm, it
// compares the numbers of checks and not their times, because a check that began just before the
// call can have the same clock reading.
func (w *Writer) Check(ctx context.Context) error {
	w.mu.Lock()
	before := w.checks.begun
	w.mu.Unlock()
	return w.awaitCheck(ctx, func() bool { return w.checks.passed > before })
}

// Confirm returns nil once a claim check that began at notBefore or later has succeeded. If one
// already has, it makes no file call.
func (w *Writer) Confirm(ctx context.Context, notBefore time.Time) error {
	return w.awaitCheck(ctx, func() bool { return w.checks.passed > 0 && !w.checks.passedAt.Before(notBefore) })
}

// awaitCheck starts checks until enoughLocked reports true, the writer is closed, or ctx ends.
func (w *Writer) awaitCheck(ctx context.Context, enoughLocked func() bool) error {
	for {
		w.mu.Lock()
		if err := w.Err(); err != nil || enoughLocked() {
			w.mu.Unlock()
			return err
		}
		if !w.checks.running {
			w.checks.running = true
			w.helpers.Go(w.checkForWaiters)
		}
		progress := w.checks.progress
		w.mu.Unlock()
		select {
		case <-progress:
		case <-w.ctx.Done():
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// checkForWaiters makes one check. It then wakes the waiters even if check has done so, because
// those for whom it began too early can start the next only once running is false.
func (w *Writer) checkForWaiters() {
	w.watched(w.check)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.checks.running = false
	w.checks.notify()
}

// check asks the file system whether the claim still exists, and tells the waiters if it does.
func (w *Writer) check() error {
	w.mu.Lock()
	w.checks.begun++
	number := w.checks.begun
	began := time.Now()
	w.mu.Unlock()
	err := w.claim.Check()
	switch {
	case errors.Is(err, vfs.ErrUnlinked):
		return ErrFenced
	case err != nil:
		return fmt.Errorf("check journal claim: %w", err)
	}
	w.options.Observer.Checked(time.Since(began))
	w.mu.Lock()
	defer w.mu.Unlock()
	if number > w.checks.passed {
		w.checks.passed = number
		w.checks.passedAt = began
		w.checks.notify()
	}
	return nil
}

func (c *checks) notify() {
	close(c.progress)
	c.progress = make(chan struct{})
}
