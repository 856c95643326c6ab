package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/placement"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// drainStallTimeout ends a drain in which the other brokers take no partition.
	drainStallTimeout = 15 * time.Second
	// lastTakeoverTimeout bounds the wait for the last new leaders. A damaged partition gets none.
	lastTakeoverTimeout = 5 * time.Second
	drainPoll           = 20 * time.Millisecond
)

// AwaitSuccessor implements Lifecycle.
func (m *Member) AwaitSuccessor(ctx context.Context, ready func() error) {
	m.succession.await(ctx, ready)
}

// Drain implements Lifecycle. The partitions that are left have no leader until this broker has
// exited and the others have taken them over.
func (m *Member) Drain(ctx context.Context) {
	m.reporter.draining.Store(true)
	m.reporter.notify()
	plane, err := m.options.DataPlane.Get()
	if err != nil {
		return
	}
	if deadline, has := ctx.Deadline(); has {
		plane.Partitions.LimitPacing(deadline)
	}
	led := plane.Partitions.Led()
	left := m.awaitReleases(ctx, plane.Partitions)
	if !m.hasSuccessors() {
		return
	}
	if left > 0 {
		m.options.Logger.Warn().Int("partitions", left).Bool("shutdown_timeout_reached", ctx.Err() != nil).
			Msg("the other brokers did not take all partitions in time; the rest fail over after the shutdown")
		return
	}
	m.awaitNewLeaders(ctx, led)
	if m.clients.recent() { // a closed port gives clients no leader hint
		_ = retry.Sleep(ctx, m.options.Config.Shutdown.Linger)
	}
}

// awaitReleases waits while other brokers take this one's partitions, and returns how many are left.
func (m *Member) awaitReleases(ctx context.Context, partitions *ownership.Manager) int {
	left := len(partitions.Led())
	fewest, progressed := left, time.Now()
	for left > 0 && m.hasSuccessors() && time.Since(progressed) < drainStallTimeout && retry.Sleep(ctx, drainPoll) == nil {
		left = len(partitions.Led())
		if left < fewest {
			fewest, progressed = left, time.Now()
		}
	}
	return left
}

// awaitNewLeaders waits for the takeovers of the released partitions. They need the active
// controller, which may be this broker.
func (m *Member) awaitNewLeaders(ctx context.Context, released []active.Led) {
	ctx, cancel := context.WithTimeout(ctx, lastTakeoverTimeout)
	defer cancel()
	_ = m.placement.Await(ctx, func(a *assignment.Assignment) bool {
		return !m.hasSuccessors() || !slices.ContainsFunc(released, func(led active.Led) bool {
			row, exists := placement.Row(a, led.Key)
			return exists && row.Epoch <= led.Epoch
		})
	})
}

// hasSuccessors reports whether another broker can take this broker's partitions.
func (m *membership) hasSuccessors() bool {
	return slices.ContainsFunc(m.Assignment().Brokers, func(b assignment.Broker) bool {
		return b.ID != m.options.Config.BrokerID && b.State == assignment.Alive
	})
}
