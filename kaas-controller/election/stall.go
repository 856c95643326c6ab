package election

import (
	"context"
	"time"
)

// A controller that cannot write its heartbeat must tell two cases apart. If only its own mount has
// failed, it is isolated, and must resign. If the file server has stalled for all brokers, it
// stays. The brokers' own heartbeats decide: each broker reports its HeartbeatAge over its session,
// and Options.PeerHeartbeat turns those reports into the time at which another broker last wrote.

const (
	// steadyStreak is how many fast heartbeats in a row, each written within fastBeatLimit, show
	// that a broker can write. Mounts do not recover from a stall at the same instant. If one
	// heartbeat were enough, a controller would resign just because another mount has recovered
	// before its own.
	steadyStreak = 3
	// stallSkew is how far apart the last heartbeats of two brokers can be when a stall hits both.
	stallSkew = 1500 * time.Millisecond
	// stallPoll is how often a stalled controller looks at the heartbeats of the other brokers.
	stallPoll = 100 * time.Millisecond
	// maxHeartbeatAge caps HeartbeatAge, and stands for "never".
	maxHeartbeatAge = time.Hour
)

// HeartbeatAge is the time since this broker's last steady heartbeat, capped at an hour. A
// heartbeat is steady if it and the two before it were each written within a second.
func (e *Election) HeartbeatAge() time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	return min(time.Since(e.lastSteadyBeat), maxHeartbeatAge)
}

// awaitIsolation returns errSilent when the controller has not written its heartbeat for three
// seconds although another broker has written its own, and nil when ctx ends. renewed receives a
// value after each successful write of the controller's heartbeat.
//
// While no broker can write, none can claim the cluster directory either, so resigning would only
// leave the cluster without a controller. Staying is safe for any length of time, because safety
// rests on the checks of the claim, which fail if another broker has claimed meanwhile.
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
