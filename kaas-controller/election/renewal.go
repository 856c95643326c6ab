package election

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	brokerHeartbeatInterval = time.Second             // between two renewals of a broker's heartbeat
	fastBeatLimit           = time.Second             // a renewal that takes longer is not fast
	fastBeatValidity        = 2500 * time.Millisecond // how long a fast renewal counts for writesQuickly
)

// renewBrokerHeartbeat writes this broker's heartbeat every second, until ctx ends.
func (e *Election) renewBrokerHeartbeat(ctx context.Context, own *heartbeater) {
	began := time.Now()
	for {
		if err := retry.Sleep(ctx, brokerHeartbeatInterval-time.Since(began)); err != nil {
			return
		}
		began = time.Now()
		e.writeBrokerHeartbeat(ctx, own)
	}
}

// writeBrokerHeartbeat renews the heartbeat once, and records whether that was fast. The new name
// also tells the other brokers whether clients reach this one. A series of fast renewals is
// recorded for HeartbeatAge, which keeps a controller from resigning while no broker can write.
func (e *Election) writeBrokerHeartbeat(ctx context.Context, own *heartbeater) {
	word := aloneWord
	if e.options.Reached() {
		word = reachedWord
	}
	began := time.Now()
	err := own.beat(ctx, word)
	if err != nil {
		e.options.Logger.Warn().Err(err).Msg("other brokers may consider this broker dead")
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if err != nil || time.Since(began) > fastBeatLimit {
		e.fastBeats = 0
		return
	}
	e.lastFastBeat = time.Now()
	e.fastBeats++
	if e.fastBeats >= steadyStreak {
		e.lastSteadyBeat = e.lastFastBeat
	}
}

// writesQuickly reports whether this broker has recently written a fast heartbeat. Otherwise it
// does not claim: a broker that cannot write to the cluster directory quickly could not serve as
// controller either.
func (e *Election) writesQuickly() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return !e.lastFastBeat.IsZero() && time.Since(e.lastFastBeat) <= fastBeatValidity
}
