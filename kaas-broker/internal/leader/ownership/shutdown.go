package ownership

import (
	"context"
	"errors"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-storage"
)

// Shutdown hands every partition over, so that the next leader has nothing to scan. When ctx ends,
// the remaining partitions are abandoned, which is just as safe. The result joins the errors of the
// handovers. In a cluster, it is no error if another broker has already taken a partition.
func (m *Manager) Shutdown(ctx context.Context) error {
	led := m.endAll()
	m.stop()
	m.work.Wait()
	errs := make([]error, len(led))
	var handovers errgroup.Group
	handovers.SetLimit(m.options.Parallel)
	for i, p := range led {
		handovers.Go(func() error {
			errs[i] = m.handOverAtShutdown(ctx, p)
			return nil
		})
	}
	_ = handovers.Wait()
	return errors.Join(errs...)
}

func (m *Manager) handOverAtShutdown(ctx context.Context, p *storage.Partition) error {
	if p.Err() != nil {
		p.Abandon()
		return nil //nolint:nilerr // The leadership had ended before the shutdown.
	}
	err := p.Handover(ctx)
	inCluster := m.options.Fenced == nil // only a single broker sets Fenced
	if inCluster && errors.Is(err, storage.ErrFenced) {
		return nil
	}
	return err
}

// endAll drops all entries, and returns their partitions, which the caller must close. The
// leadership of some may have ended already. Nothing is taken over from then on.
func (m *Manager) endAll() []*storage.Partition {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	var open []*storage.Partition
	for k, e := range m.entries {
		delete(m.entries, k)
		if p := e.endLocked(storage.ErrClosed); p != nil {
			open = append(open, p)
		}
	}
	return open
}

// Close abandons every partition without writing, and waits for the takeovers under way. It is for
// a broker that was fenced or cannot go on. After Shutdown it does nothing.
func (m *Manager) Close() {
	for _, p := range m.endAll() {
		p.Abandon()
	}
	m.stop()
	m.work.Wait()
}
