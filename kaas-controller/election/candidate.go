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
	failoverPollInterval = 20 * time.Millisecond  // the same, while a controller is expected soon
	startWindow          = time.Second            // for how long a starting broker expects one
	listingTimeout       = 5 * time.Second        // for a listing, and for removing an old heartbeat
	startTimeout         = 30 * time.Second       // for opening the directory of heartbeats
	claimTimeout         = 30 * time.Second
)

const (
	// initialAttemptBackoff is the wait after a failed claim, and after the first resignation.
	initialAttemptBackoff = 3 * time.Second
	// maxAttemptBackoff caps the backoff, which doubles with each further resignation.
	maxAttemptBackoff = 8 * initialAttemptBackoff
	// longTerm is the length of a term that resets the backoff.
	longTerm = 10 * time.Second
	// resignationsPerWarning limits the log of a broker that resigns again and again.
	resignationsPerWarning = 10
)

// candidate is the state that campaign keeps between two listings of the directory.
//
// An attempt runs on its own goroutine, so that the listings continue during its claim and its
// term. At most one runs at a time: cancelClaim is set from its start until campaign has received
// its result from attemptEnded.
type candidate struct {
	began     time.Time
	vacancy   vacancy
	notBefore time.Time // the end of the backoff after the last attempt

	attempts     sync.WaitGroup
	attemptEnded chan time.Duration      // delivers the backoff
	cancelClaim  context.CancelCauseFunc // has no effect on the term that follows a successful claim
}

// campaign lists the directory twice a second. It tries to become the active controller when there
// is none and it is this broker's turn. It returns ErrReplaced if a newer process of this broker
// has a heartbeat, and nil when ctx ends.
func (e *Election) campaign(ctx context.Context) error {
	c := &candidate{began: time.Now(), attemptEnded: make(chan time.Duration, 1)}
	defer c.attempts.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	listings := e.calls.newLane()
	removals := e.calls.newLane()
	for ctx.Err() == nil {
		v, err := runForValue(ctx, listings, listingTimeout, func() (view, error) {
			return read(e.options.Dir, e.heartbeats)
		})
		wait := pollInterval
		switch {
		case err != nil:
			if ctx.Err() == nil {
				e.options.Logger.Warn().Err(err).Msg("the cluster directory could not be read")
			}
		case v.brokers[e.options.Node].incarnation > e.options.Incarnation:
			return ErrReplaced
		default:
			e.publish(v)
			untilDue := e.attemptIfDue(ctx, c, v)
			wait = min(untilDue, e.listingInterval(c, v))
			e.removeOldHeartbeats(ctx, removals, v)
		}
		timer := time.NewTimer(wait)
		select {
		case <-ctx.Done():
		case <-timer.C:
		case <-e.listNow:
		case backoff := <-c.attemptEnded:
			c.cancelClaim(nil)
			c.cancelClaim = nil
			c.notBefore = time.Now().Add(backoff)
		}
		timer.Stop()
	}
	return nil
}

// listingInterval returns the time until the next listing. It is short from the reset of a session
// until the next session, because every broker, even the successor itself, finds the new controller
// by a listing. The same applies to brokers that start together. The short interval is at least as
// long as the last listing took, so that a slow volume has half of its time left for the claim.
func (e *Election) listingInterval(c *candidate, last view) time.Duration {
	expectsFirst := !last.hasController && time.Since(c.began) < startWindow
	if (expectsFirst || e.expectsFailover()) && !e.options.InSession() {
		return max(failoverPollInterval, last.took)
	}
	return pollInterval
}

// attemptIfDue records a listing, and starts an attempt if the election timeout and the backoff
// have passed. It returns the time until the next listing.
func (e *Election) attemptIfDue(ctx context.Context, c *candidate, v view) time.Duration {
	controllerAlive := c.vacancy.note(v)
	if c.cancelClaim != nil {
		// A claim in progress must not remove the claim of a controller that turns out to be alive.
		if controllerAlive {
			c.cancelClaim(errAlive)
		}
		return pollInterval
	}
	if !e.mayClaim() {
		return pollInterval
	}
	lastInLine := e.options.LastInLine != nil && e.options.LastInLine()
	timeoutLeft := c.vacancy.remaining(e.self, e.probeOf(v.controller), lastInLine, e.BrokerHeartbeats())
	remaining := max(timeoutLeft, time.Until(c.notBefore))
	// A claim also needs two listings in a row that show the same controller heartbeat and the same
	// highest claim (vacancy.confirmed). If only that is missing, the next listing follows at once.
	if remaining > 0 || !c.vacancy.confirmed {
		return min(max(remaining, 0), pollInterval)
	}
	claiming, cancelClaim := context.WithCancelCause(ctx)
	c.cancelClaim = cancelClaim
	c.attempts.Go(func() { c.attemptEnded <- e.attempt(ctx, claiming, v) })
	return pollInterval
}

// mayClaim reports whether this broker needs a controller, and could be one. A session proves that
// the controller is alive, whatever the directory shows.
func (e *Election) mayClaim() bool {
	if e.options.InSession() || !e.writesQuickly() {
		return false
	}
	return e.options.Eligible == nil || e.options.Eligible()
}

// removeOldHeartbeats removes heartbeats that newer ones replace: of earlier processes of this
// broker, and of earlier controllers if this one is active. Such heartbeats are harmless. It runs
// after every listing, because one may come back if a call that hung takes effect late.
func (e *Election) removeOldHeartbeats(ctx context.Context, removals *lane, v view) {
	_, isController := e.IsActive()
	for _, old := range v.former {
		if old.controller && !isController {
			continue
		}
		if !old.controller && old.node != e.options.Node {
			continue
		}
		err := removals.run(ctx, listingTimeout, func() error {
			return e.heartbeats.Do(func(dir vfs.Dir) error { return dir.Rmdir(old.name()) })
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			e.options.Logger.Debug().Err(err).Msg("an old heartbeat file could not be removed")
		}
	}
}

// attempt claims the cluster directory, and serves as controller for as long as it can. It returns
// the backoff before this broker's next attempt. The end of ctx stops the whole attempt. The end of
// claiming stops only a claim in progress, and not the term. The view named before is the listing
// that led to the attempt.
func (e *Election) attempt(ctx, claiming context.Context, before view) time.Duration {
	logger := e.options.Logger
	epoch, err := runForValue(ctx, e.calls.newLane(), claimTimeout, func() (storage.Epoch, error) {
		return e.options.Dir.Claim(claiming)
	})
	if errors.Is(err, storage.ErrNotFencing) && e.options.Unsafe != nil {
		e.options.Unsafe(err)
	}
	if err != nil {
		logger.Info().Err(err).Msg("this broker does not become controller")
		return initialAttemptBackoff
	}

	began := time.Now()
	err = e.runTerm(ctx, newTerm(epoch, before))
	logger.Info().Err(err).Int32("epoch", int32(epoch)).Msg("this broker is no longer controller")
	if !errors.Is(err, errResigned) {
		e.resignations = 0
		return 0
	}

	// A broker that has resigned backs off, so that the other brokers get their turns.
	if time.Since(began) >= longTerm {
		e.resignations = 0
	}
	e.resignations++
	if e.resignations == 1 || e.resignations%resignationsPerWarning == 0 {
		logger.Warn().Err(err).Int("terms", e.resignations).Msg("this broker has resigned as active controller")
	}
	return retry.Delay(initialAttemptBackoff, maxAttemptBackoff, e.resignations)
}
