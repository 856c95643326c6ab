package election

import (
	"context"
	"time"
)

const (
	// steadyStreak is how many fast heartbeats in a row show that a broker can write. Mounts do not
	// recover from a stall at the same instant, so one is not enough.
	steadyStreak = 3
	// stallSkew is how far apart the last heartbeats of two brokers can be when a stall hits both.
	stallSkew = 1500 * time.Millisecond
	// stallPoll is how often a stalled controller looks at the heartbeats of the other brokers.
	stallPoll = 100 * time.Millisecond
	// maxHeartbeatAge caps HeartbeatAge, and stands for "never".
	maxHeartbeatAge = time.Hour
)

// HeartbeatAge is the time since this broker's last fast heartbeat that was at least the third fast
// one in a row, capped at an hour. The active controller needs it for Options.PeerHeartbeat.
func (e *Election) HeartbeatAge() time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	return min(time.Since(e.lastSteadyBeat), maxHeartbeatAge)
}

// awaitIsolation returns errSilent when the controller has not written its heartbeat for three
// seconds although another broker has written its own, and nil when ctx ends.
//
// While no broker can write, none can claim the cluster directory either, so resigning would only
// leave the cluster without a controller. Staying is safe for any length of time: every decision
// that needs it is still followed by a check of the claim.
func (e *Election) awaitIsolation(ctx context.Context, renewed <-chan struct{}) error {
	overdue := time.NewTimer(heartbeatTimeout)
	defer overdue.Stop()
	lastRenewal := time.Now()
	stalled := false
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-renewed:
			if stalled {
				e.options.Logger.Info().Dur("stalled", time.Since(lastRenewal)).Msg("the cluster directory takes writes again")
			}
			lastRenewal = time.Now()
			stalled = false
			overdue.Reset(heartbeatTimeout)
		case <-overdue.C:
			// A stall of all brokers does not stop their heartbeats at the same instant, so only one
			// that is more than stallSkew later shows that another broker can write.
			peer := e.options.PeerHeartbeat
			if peer == nil || peer().After(lastRenewal.Add(stallSkew)) {
				return errSilent
			}
			if !stalled {
				e.options.Logger.Warn().Msg("no broker can write to the cluster directory; this one stays controller")
			}
			stalled = true
			overdue.Reset(stallPoll)
		}
	}
}
