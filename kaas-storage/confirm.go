package storage

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// checkGate lets all callers that need a claim check share one. A check proves only that the claim
// existed at some moment after the check began, so a caller cannot use one that was already running
// when its request arrived. It waits for that one to end, and shares the next.
type checkGate struct {
	mu      sync.Mutex
	last    time.Time // beginning of the latest check that succeeded
	running *checkRun
}

// checkRun is one claim check that Confirm has started. done is closed when it has ended.
type checkRun struct {
	began time.Time
	done  chan struct{}
}

// succeeded records a check that a commit or a checkpoint has made.
func (g *checkGate) succeeded(began time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if began.After(g.last) {
		g.last = began
	}
}

// since reports whether a check that began at notBefore or later has succeeded.
func (g *checkGate) since(notBefore time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return !g.last.Before(notBefore)
}

// join returns nil if a check that began at notBefore or later has succeeded. Otherwise it returns
// the run to wait for, and whether the caller must start it.
func (g *checkGate) join(notBefore time.Time) (run *checkRun, start bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.last.Before(notBefore) {
		return nil, false
	}
	if g.running != nil {
		return g.running, false
	}
	g.running = &checkRun{began: time.Now(), done: make(chan struct{})}
	return g.running, true
}

// finish ends a run, and wakes its waiters. ok says that the check has found the claim.
func (g *checkGate) finish(run *checkRun, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if ok && run.began.After(g.last) {
		g.last = run.began
	}
	g.running = nil
	close(run.done)
}

// Confirm returns nil after a claim check that began at or after notBefore has succeeded. That
// proves that no other leader had acknowledged anything by then, which a response without an append
// relies on. Concurrent callers, commits and the partitions of one journal share their checks.
func (p *Partition) Confirm(ctx context.Context, notBefore time.Time) error {
	if err := p.Err(); err != nil || p.checks.since(notBefore) {
		return err
	}
	// A new leader fences the journal of a bound partition too, so a check of the journal's claim
	// is enough. If the partition is not bound, or that check fails, its own claim decides.
	switch confirmed, err := p.journaling.confirm(ctx, notBefore); {
	case err != nil:
		return err
	case confirmed:
		return p.Err()
	}
	// A run reports no result. Each round asks the gate again, because the run may have begun
	// before notBefore. A run that has failed shows in Err.
	for {
		if err := p.Err(); err != nil {
			return err
		}
		run, start := p.checks.join(notBefore)
		if run == nil {
			return nil
		}
		if start && !p.startCheck(run) {
			p.checks.finish(run, false)
			continue
		}
		select {
		case <-run.done:
		case <-p.ended:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// startCheck makes the claim check of run in the background. It reports false, and starts nothing,
// if the leadership has ended. A failed check ends the leadership.
func (p *Partition) startCheck(run *checkRun) bool {
	return p.spawn(func() {
		err := p.checkOnce()
		if err != nil {
			p.fail(err)
		}
		p.checks.finish(run, err == nil)
	}) == nil
}

// checkOnce checks the claim with a permit of the volume. If that takes longer than
// Options.IODeadline, the leadership ends.
func (p *Partition) checkOnce() error {
	// A takeover may have postponed its manifest, so that the partition is not bound yet. After
	// lazyChecks checks it writes the manifest, in order to share the journal's checks.
	p.completion.noteCheck()
	watch := logdir.NewWatchdog(p.engine.options.IODeadline, func() {
		p.fail(fmt.Errorf("check of %s: %w", p.label, ErrStalled))
	})
	defer watch.End()
	if err := p.enterVolume(); err != nil {
		return err
	}
	defer p.volume.Leave()
	return p.claim.Check()
}
