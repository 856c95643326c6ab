package election

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	brokerHeartbeatInterval = time.Second             // between two renewals of a broker's heartbeat
	quick                   = time.Second             // a slower renewal does not count for isAble
	recent                  = 2500 * time.Millisecond // how long a fast renewal counts for isAble
	probeInterval           = 500 * time.Millisecond  // between two calls of Options.Ask
	askLimit                = time.Second             // the timeout of Options.Ask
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

// ask polls whether the last known controller is still active, while this broker has no session.
func (e *Election) ask(ctx context.Context) {
	for retry.Sleep(ctx, probeInterval) == nil {
		controller, shown := e.Controller()
		if _, holds := e.InOffice(); holds || !shown || controller.Node == e.options.Node || e.options.InSession() {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, askLimit)
		err := e.options.Ask(limited, controller.Address)
		cancel()
		refused := none
		if errors.Is(err, ErrNotController) || errors.Is(err, syscall.ECONNREFUSED) {
			refused = controller.Epoch
		}
		e.mu.Lock()
		e.refused = refused
		e.mu.Unlock()
	}
}

// isRefused reports whether the last answer from the controller's address showed that it is no
// longer active.
func (e *Election) isRefused(controller heartbeat) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.refused == controller.epoch
}
