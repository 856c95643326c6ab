package api

// The long poll of Fetch and ShareFetch. Its rule: whatever hangs, each healthy partition is served
// within a bound. So a pass over the partitions only starts what is slow, and all waits are here.

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

const (
	// The bounds of how long a slow partition delays the records of others. Without the lower one, a
	// slow consumer with max_wait_ms=0 might get only those of its partitions that need no load.
	minLoadWait = 10 * time.Millisecond
	maxLoadWait = 100 * time.Millisecond
)

// passResult is the state of a response after a pass.
type passResult struct {
	records bool // it has some
	enough  bool // waiting would not improve it
	urgent  bool // it has something to report at once
	loading bool // a partition's records are being loaded
	refuses bool // a partition has a refusal, which needs a claim check even beside records

	heldUntil        time.Time // until when takeovers may hold it
	recordsHeldUntil time.Time // until when takeovers may hold it although it has records
}

// passFunc tries each partition once.
type passFunc func(context.Context) passResult

// longPoll decides when a response is due.
//
// It alternates between a pass over the partitions and a wait for one of them to change. The
// response is what the last pass has found. These invariants are always true:
//
//   - The first pass registers no watch, because it usually finds records. If it does not suffice,
//     a second pass registers the watches before the first sleep, so that no change is missed.
//   - A response that has records waits for a slow partition only briefly: for maxLoadWait,
//     briefHold or maxRefusalWait.
//   - An empty response, or a refusal that comes from a log, follows a claim check (confirm).
type longPoll struct {
	handlers        *Handlers
	began, deadline time.Time
	draining, stop  <-chan struct{} // either ends the poll
	wanted          <-chan struct{} // so does this, when others need its memory
	loads           storage.Loads

	// Only Fetch has parked partitions, which its passes skip.
	woken     <-chan struct{}
	unparkAll func() (added bool)

	changed chan struct{} // nil while the passes register no watches
	watches []watch       // one for each partition
	timer   *time.Timer
}

// watchable signals a channel when a pass may have a new result.
type watchable interface {
	Watch(changed chan<- struct{}) (stop func())
}

type watch struct {
	target watchable
	stop   func()
}

func (h *Handlers) newLongPoll(r *protocol.Request, maxBytes int, maxWait time.Duration) longPoll {
	now := time.Now()
	return longPoll{
		handlers: h,
		began:    now,
		deadline: now.Add(maxWait),
		draining: r.Conn.Draining(),
		wanted:   r.MemoryWanted(),
		loads:    storage.Loads{MaxBytes: maxBytes, MaxWait: min(max(maxWait, minLoadWait), maxLoadWait)},
	}
}

// shorten lowers the request's maximum wait.
func (p *longPoll) shorten(maxWait time.Duration) {
	if p.deadline.Sub(p.began) > maxWait {
		p.deadline = p.began.Add(maxWait)
	}
}

// run repeats pass until the response is due. A pass follows every wait, also the last one, because
// retention deletes records without waking the poll.
func (p *longPoll) run(ctx context.Context, partitions int, pass passFunc, claims claimsFunc) {
	defer p.unwatch()
	result := p.read(ctx, pass)
	for {
		wait := p.remaining(result)
		if wait <= 0 || p.ended(ctx) {
			break
		}
		if p.changed == nil {
			// Nothing is watched yet, so the next pass must come before any sleep.
			p.changed = make(chan struct{}, 1)
			p.watches = make([]watch, partitions)
			p.timer = time.NewTimer(wait)
		} else {
			p.sleep(ctx, wait)
		}
		result = p.read(ctx, pass)
	}
	// An empty response speaks for the parked partitions too, so their claims need the check.
	if !result.records && p.unparkAll != nil {
		added := p.unparkAll()
		if added {
			p.changed = nil // nothing waits for a change from here on
			result = p.read(ctx, pass)
		}
	}
	p.confirm(ctx, result, pass, claims)
}

// read is a pass, and another after the loads that it has started. The byte limits thus apply in
// Kafka's order.
func (p *longPoll) read(ctx context.Context, pass passFunc) passResult {
	result := pass(ctx)
	for p.awaitLoads(ctx) {
		result = pass(ctx)
		if result.enough || result.urgent {
			break
		}
	}
	return result
}

// awaitLoads reports whether loads have started since its last call.
func (p *longPoll) awaitLoads(ctx context.Context) bool {
	started := p.loads.Started() && ctx.Err() == nil
	if started {
		defer worktime.Pause(ctx)()
	}
	p.loads.Wait(ctx)
	return started
}

// remaining is how long the response may still wait. An empty response waits for a load or a
// takeover beyond the request's maximum wait, or a client with a short maximum would spin.
func (p *longPoll) remaining(r passResult) (wait time.Duration) {
	if !r.enough && !r.urgent {
		wait = time.Until(p.deadline)
	}
	if r.urgent {
		return wait
	}
	if r.records {
		return max(wait, time.Until(r.recordsHeldUntil))
	}
	if r.loading {
		wait = max(wait, p.handlers.values().RemoteStorage().FetchMaxWait-time.Since(p.began))
	}
	return max(wait, time.Until(r.heldUntil))
}

func (p *longPoll) sleep(ctx context.Context, wait time.Duration) {
	defer worktime.Pause(ctx)()
	p.timer.Reset(wait)
	select {
	case <-p.changed:
	case <-p.woken:
	case <-p.timer.C:
	case <-p.draining:
	case <-p.stop:
	case <-p.wanted:
	case <-ctx.Done():
	}
}

func (p *longPoll) ended(ctx context.Context) bool {
	select {
	case <-p.draining:
	case <-p.stop:
	case <-p.wanted:
	default:
		return ctx.Err() != nil
	}
	return true
}

// watch makes the changes of a partition wake the poll. A pass calls it before it looks at the target.
func (p *longPoll) watch(partition int, target watchable) {
	if p.changed == nil {
		return
	}
	for len(p.watches) <= partition {
		p.watches = append(p.watches, watch{})
	}
	if p.watches[partition].target == target {
		return
	}
	if stop := p.watches[partition].stop; stop != nil {
		stop()
	}
	p.watches[partition] = watch{target, target.Watch(p.changed)}
}

func (p *longPoll) unwatch() {
	for _, w := range p.watches {
		if w.stop != nil {
			w.stop()
		}
	}
}
