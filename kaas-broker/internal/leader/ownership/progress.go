package ownership

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Progress is how far a slow takeover has come. After a manifest of v0.0.7 or earlier, a takeover
// must measure each segment, which takes a few file calls. Measured and Total count segments.
type Progress struct {
	Key             assignment.Key
	Since           time.Time
	Measured, Total int
}

// beginTimedLocked is beginTakeoverLocked with a context that ends after Options.TakeoverTimeout
// without progress.
func (m *Manager) beginTimedLocked(e *entry) (context.Context, func(context.Context) (*storage.Partition, error)) {
	ctx, cancel := context.WithCancelCause(m.ctx)
	timeout := time.AfterFunc(m.options.TakeoverTimeout, func() { cancel(context.DeadlineExceeded) })
	stop := func() {
		timeout.Stop()
		cancel(nil)
	}
	take := m.beginTakeoverLocked(e, stop, nil)
	e.taking.timeout = timeout
	return ctx, take
}

// noteProgress is storage.TakeOptions.Progress. Each call restarts the takeover's timeout.
func (m *Manager) noteProgress(e *entry, measured, total int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e.taking.progress.Measured, e.taking.progress.Total = measured, total
	if e.taking.timeout != nil {
		e.taking.timeout.Reset(m.options.TakeoverTimeout)
	}
}

func (e *entry) isMeasuring() bool {
	return e.taking != nil && e.taking.progress.Measured < e.taking.progress.Total
}
