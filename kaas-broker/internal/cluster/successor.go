package cluster

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// successorPoll also limits the calls to the platform.
	successorPoll = 500 * time.Millisecond
	// successorTimeout bounds one call to the platform, whose outage must not delay a shutdown.
	successorTimeout = 2 * time.Second
)

// succession keeps the last serving broker from handing its partitions to brokers that clients
// cannot reach yet. A disruption budget cannot do that, because rollouts and deletions ignore it.
//
// The assignment shows a successor that waits for DNS caches. Only the platform knows of one that
// has not started, and whether new clients are sent to one.
//
// Invariants:
//   - A waiting broker is unchanged for clients and for the controller: it is alive and ready.
//   - No two brokers wait for each other. A settling broker is not ready, so it does not wait, and
//     the platform does not count a stopping broker while that is alive.
//   - Once there is no reason to wait, the shutdown goes on and never returns to this step.
type succession struct {
	*membership

	// aloneSince is when the last other broker ceased to be alive. It is nil while one is alive,
	// and if none has been.
	aloneSince atomic.Pointer[time.Time]
}

// watch records aloneSince until ctx ends.
func (s *succession) watch(ctx context.Context) {
	for ctx.Err() == nil {
		_ = s.placement.Await(ctx, func(*assignment.Assignment) bool { return s.hasSuccessors() })
		s.aloneSince.Store(nil)
		_ = s.placement.Await(ctx, func(*assignment.Assignment) bool { return !s.hasSuccessors() })
		s.aloneSince.Store(new(time.Now()))
	}
}

// await returns when no successor is pending, when ready fails, or when ctx ends.
func (s *succession) await(ctx context.Context, ready func() error) {
	began := time.Now()
	pending := func() bool { return (s.isSettling() || s.isStarting(ctx, began)) && ready() == nil }
	if !pending() {
		return
	}
	s.options.Logger.Info().Msg("the shutdown waits until another broker can serve the clients")
	for retry.Sleep(ctx, successorPoll) == nil && pending() {
	}
	if ctx.Err() != nil {
		s.options.Logger.Warn().Msg("no other broker became ready within kaas.shutdown.timeout.ms; clients may have to wait for one")
	}
}

// isSettling reports whether this broker's partitions would go to one that waits for DNS caches.
func (s *succession) isSettling() bool {
	if s.options.Config.Balance.AddressSettle <= 0 {
		return false // any new process has that reason until its first report
	}
	var reasons []assignment.Standby
	for _, b := range s.Assignment().Brokers {
		if b.ID != s.options.Config.BrokerID && b.State == assignment.Alive {
			reasons = append(reasons, b.Standby)
		}
	}
	leadsFirst := func(reason assignment.Standby) bool {
		return reason == "" || reason == assignment.OutsideRacks || reason == assignment.Unstable
	}
	return slices.Contains(reasons, assignment.Settling) && !slices.ContainsFunc(reasons, leadsFirst)
}

// isStarting asks the platform, for a shutdown that began at that time.
func (s *succession) isStarting(ctx context.Context, began time.Time) bool {
	if s.options.SuccessorPending == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, successorTimeout)
	defer cancel()
	return s.options.SuccessorPending(ctx, s.apart(began))
}

// apart is the argument of Options.SuccessorPending.
func (s *succession) apart(began time.Time) time.Duration {
	if s.hasSuccessors() {
		return 0
	}
	if since := s.aloneSince.Load(); since != nil {
		return began.Sub(*since).Abs()
	}
	return began.Sub(s.started)
}
