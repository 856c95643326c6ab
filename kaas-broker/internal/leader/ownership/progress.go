package ownership

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// A takeover's timeout limits the time without progress, not the total time. Otherwise a partition
// with very many segments to measure could time out in every attempt.

// Progress is how far a slow takeover has come, for health reports. A manifest of v0.0.7 or earlier
// lacks the lengths of the segments, so the takeover must measure each segment with a few file
// calls. Measured and Total count segments, and Since is when the takeover began.
type Progress struct {
	Key             assignment.Key
	Since           time.Time
	Measured, Total int
}

// beginTimedLocked marks a takeover as under way in e.taking, and returns the function that makes
// it. The caller runs that function without the mutex, with the returned context, which ends after
// Options.TakeoverTimeout without progress.
func (m *Manager) beginTimedLocked(e *entry) (context.Context, func(context.Context) (*storage.Partition, error)) {
	ctx, cancel := context.WithCancelCause(m.ctx)
	timeout := time.AfterFunc(m.options.TakeoverTimeout, func() { cancel(context.DeadlineExceeded) })
	stop := func() {
		timeout.Stop()
		cancel(nil)
	}
	take := m.beginTakeoverLocked(e, stop, nil) // nil: it is no repair
	e.taking.timeout = timeout
	return ctx, take
}

// noteProgress is the storage.TakeOptions.Progress of e's running takeover. Each call restarts the
// takeover's timeout. The takeover of a repair has none.
func (m *Manager) noteProgress(e *entry, measured, total int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e.taking.progress.Measured = measured
	e.taking.progress.Total = total
	if e.taking.timeout != nil {
		e.taking.timeout.Reset(m.options.TakeoverTimeout)
	}
}

// isMeasuring reports whether a takeover has begun to measure segments, and has more to measure.
func (e *entry) isMeasuring() bool {
	return e.taking != nil && e.taking.progress.Measured < e.taking.progress.Total
}
