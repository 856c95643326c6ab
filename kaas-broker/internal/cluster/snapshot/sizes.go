package snapshot

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// sizesWait is how long one request waits for a measurement, which can take minutes.
	sizesWait = 2 * time.Second
	// sizesValid is how long a result waits for the client's next request.
	sizesValid = 5 * time.Second
)

// measurement is one walk over all snapshots. Clients that ask meanwhile share it.
type measurement struct {
	done chan struct{}

	// Set before done is closed.
	exclusive map[string]int64 // by name
	err       error
	ended     time.Time
}

func (w *measurement) isStale() bool {
	select {
	case <-w.done:
		return time.Since(w.ended) > sizesValid
	default:
		return false
	}
}

// awaitSizes returns nil while the measurement goes on.
func (m *Manager) awaitSizes(ctx context.Context) (exclusive map[string]int64, _ error) {
	m.mu.Lock()
	if m.measurement == nil || m.measurement.isStale() {
		m.measurement = &measurement{done: make(chan struct{})}
		m.toMeasure <- m.measurement // empty, because the previous one is done
	}
	w := m.measurement
	m.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, sizesWait)
	defer cancel()
	select {
	case <-ctx.Done():
		return nil, nil
	case <-w.done:
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.measurement == w {
		m.measurement = nil
	}
	return w.exclusive, w.err
}

// measure runs the measurements until ctx ends.
func (m *Manager) measure(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case w := <-m.toMeasure:
			exclusive := map[string]int64{}
			w.err = m.withRoots(ctx, vfs.BoundedCall{}, func(roots snapshots.Roots) error { return measureAll(ctx, roots, exclusive) })
			if ctx.Err() != nil {
				return // the client asks the next controller
			}
			w.exclusive, w.ended = exclusive, time.Now()
			close(w.done)
		}
	}
}

func measureAll(ctx context.Context, roots snapshots.Roots, exclusive map[string]int64) error {
	listed, err := snapshots.List(roots[0].Dir)
	for _, l := range listed {
		size, err := roots.Measure(ctx, l.Name)
		if err != nil {
			return err
		}
		exclusive[l.Name] = size.Exclusive
	}
	return err
}

// withSizes returns a copy, because Known shares the list.
func withSizes(all []adminapi.Snapshot, exclusive map[string]int64) []adminapi.Snapshot {
	sized := make([]adminapi.Snapshot, len(all))
	for i, s := range all {
		if bytes, measured := exclusive[s.Name]; measured {
			if s.Error == "" && !s.Import {
				bytes = min(bytes, s.Bytes) // an inventory cannot count itself
			}
			s.ExclusiveBytes = &bytes
		}
		sized[i] = s
	}
	return sized
}
