package election

import (
	"context"
	"errors"
	"io/fs"
	"sync"
	"time"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	pollInterval         = 500 * time.Millisecond // between two listings of the directory
	failoverPollInterval = 20 * time.Millisecond  // the same, while a failover is expected
	lookLimit            = 5 * time.Second        // the timeout of a listing
	startTimeout         = 30 * time.Second       // the timeout of the first file call
	claimTimeout         = 30 * time.Second       // the timeout of a claim
	standBack            = 3 * time.Second        // the initial backoff after resigning or a failed claim
	longTerm             = 10 * time.Second       // resigning from a shorter term increases the backoff
)

// candidate is the state that a broker keeps between two listings of the directory.
type candidate struct {
	office    vacancy
	notBefore time.Time // the end of its backoff

	attempts sync.WaitGroup // one at most
	over     chan time.Duration
	giveWay  context.CancelCauseFunc // ends a claim under way; nil without an attempt
}

// stand lists the directory twice a second. It tries to become the active controller when there is
// none and it is this broker's turn.
func (e *Election) stand(ctx context.Context) error {
	c := &candidate{over: make(chan time.Duration, 1)}
	defer c.attempts.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	reads, removals := e.calls.newLane(), e.calls.newLane()
	for ctx.Err() == nil {
		v, err := limit(ctx, reads, lookLimit, func() (view, error) { return read(e.options.Dir, e.heartbeats) })
		wait := pollInterval
		switch {
		case err != nil && ctx.Err() == nil:
			e.options.Logger.Warn().Err(err).Msg("the cluster directory could not be read")
		case err != nil:
		case v.brokers[e.options.Node].incarnation > e.options.Incarnation:
			return ErrReplaced
		default:
			e.publish(v)
			wait = min(e.consider(ctx, c, v), e.listingInterval(v))
			e.clean(ctx, removals, v)
		}
		timer := time.NewTimer(wait)
		select {
		case <-ctx.Done():
		case <-timer.C:
		case <-e.listNow:
		case back := <-c.over:
			c.giveWay(nil)
			c.giveWay, c.notBefore = nil, time.Now().Add(back)
		}
		timer.Stop()
	}
	return nil
}

// listingInterval is short from the reset of a session until the next session, because every broker,
// even the successor itself, finds the new controller by a listing. On a slow volume, the listings
// leave half of the time to the claim.
func (e *Election) listingInterval(last view) time.Duration {
	if e.expectsFailover() && !e.options.InSession() {
		return max(failoverPollInterval, last.took)
	}
	return pollInterval
}

// consider begins an attempt if it is time for one, and returns when to look again.
func (e *Election) consider(ctx context.Context, c *candidate, v view) time.Duration {
	alive := c.office.note(v)
	if c.giveWay != nil {
		if alive {
			c.giveWay(errAlive)
		}
		return pollInterval
	}
	if e.options.InSession() || !e.isAble() || e.options.Eligible != nil && !e.options.Eligible() {
		return pollInterval
	}
	lastInLine := e.options.LastInLine != nil && e.options.LastInLine()
	remaining := max(c.office.remaining(e.self, e.probeOf(v.controller), lastInLine, e.Lives()), time.Until(c.notBefore))
	if remaining > 0 || !c.office.again {
		return min(max(remaining, 0), pollInterval)
	}
	claiming, giveWay := context.WithCancelCause(ctx)
	c.giveWay = giveWay
	c.attempts.Go(func() { c.over <- e.attempt(ctx, claiming, v) })
	return pollInterval
}

// clean removes heartbeats that newer ones replace: of earlier processes of this broker, and of
// earlier controllers if this one is active. They are harmless. One may come back if a call that
// hung takes effect late.
func (e *Election) clean(ctx context.Context, removals *lane, v view) {
	_, holds := e.InOffice()
	for _, s := range v.former {
		if s.controller && !holds || !s.controller && s.node != e.options.Node {
			continue
		}
		err := removals.run(ctx, lookLimit, func() error {
			return e.heartbeats.Do(func(dir vfs.Dir) error { return dir.Rmdir(s.name()) })
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			e.options.Logger.Debug().Err(err).Msg("an old heartbeat file could not be removed")
		}
	}
}

// attempt claims the cluster directory, and serves as controller for as long as it can. It returns
// the backoff before this broker's next attempt.
func (e *Election) attempt(ctx, claiming context.Context, before view) time.Duration {
	logger := e.options.Logger
	epoch, err := limit(ctx, e.calls.newLane(), claimTimeout, func() (storage.Epoch, error) { return e.options.Dir.Claim(claiming) })
	if errors.Is(err, storage.ErrNotFencing) && e.options.Unsafe != nil {
		e.options.Unsafe(err)
	}
	if err != nil {
		logger.Info().Err(err).Msg("this broker does not become controller")
		return standBack
	}
	began := time.Now()
	err = e.hold(ctx, newTerm(epoch, before))
	logger.Info().Err(err).Int32("epoch", int32(epoch)).Msg("this broker is no longer controller")
	if !errors.Is(err, errGivenUp) {
		e.vain = 0
		return 0
	}
	if time.Since(began) >= longTerm {
		e.vain = 0
	}
	e.vain++
	if e.vain == 1 || e.vain%10 == 0 {
		logger.Warn().Err(err).Int("terms", e.vain).Msg("this broker has resigned as active controller")
	}
	return retry.Delay(standBack, 8*standBack, e.vain)
}
