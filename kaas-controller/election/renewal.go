package election

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	brokerHeartbeatInterval = time.Second             // between two renewals of a broker's heartbeat
	quick                   = time.Second             // a slower renewal does not count for isAble
	recent                  = 2500 * time.Millisecond // how long a fast renewal counts for isAble
)

// live renews this broker's heartbeat every second.
func (e *Election) live(ctx context.Context, own *heartbeater) {
	for began := time.Now(); retry.Sleep(ctx, brokerHeartbeatInterval-time.Since(began)) == nil; {
		began = time.Now()
		e.renew(ctx, own)
	}
}

func (e *Election) renew(ctx context.Context, own *heartbeater) {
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
	if err != nil || time.Since(began) > quick {
		e.streak = 0
		return
	}
	e.able = time.Now()
	if e.streak++; e.streak >= steadyStreak {
		e.steady = e.able
	}
}

// isAble reports whether this broker has recently written a fast heartbeat. A broker that cannot
// write to the cluster directory quickly could not serve as controller either.
func (e *Election) isAble() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return !e.able.IsZero() && time.Since(e.able) <= recent
}
