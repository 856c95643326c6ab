package journaled

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// call is a file call, or a step of a broker's program, that waits for its turn.
type call struct {
	broker *broker
	volume string
	op     vfs.Op
	step   string     // set instead of op
	key    string     // orders calls regardless of random names and of which goroutine came first
	turn   chan error // a non-nil error is injected into the call
	fault  error
}

func (c *call) String() string {
	switch {
	case c.step != "":
		return c.broker.name + ": * " + c.step
	case c.fault != nil:
		return fmt.Sprintf("%s: %s: %v, injected: %v", c.broker.name, c.volume, c.op, c.fault)
	}
	return fmt.Sprintf("%s: %s: %v", c.broker.name, c.volume, c.op)
}

func (c *call) inJournal() bool { return strings.Contains(c.op.Path, storage.JournalDir) }

func (c *call) storesRecords() bool {
	return slices.Contains([]vfs.OpKind{vfs.OpWriteAt, vfs.OpWriteVec, vfs.OpSync}, c.op.Kind) &&
		(strings.HasSuffix(c.op.Name, ".log") || isJournalFile(c.op.Name))
}

func (c *call) sortKey() string {
	dir, name := c.op.Path, c.op.Name
	if c.inJournal() {
		dir = storage.JournalDir
	}
	if !strings.HasSuffix(name, ".log") && !strings.HasSuffix(name, ".journal") {
		name = ""
	}
	return c.broker.name + c.step + c.volume + dir + c.op.Kind.String() + name
}

// scheduler lets one waiting call run at a time. Only the test's goroutine uses it, except for
// waiting, which world.mu guards.
type scheduler struct {
	waiting []*call
	holds   []*hold
	clients int
	// choose picks one of the runnable calls. nil picks the first.
	choose func([]*call) *call
	// inject runs before each call and may return an error for it. It is not re-entered, so it may
	// drive other brokers in the meantime.
	inject func(*call) error
}

// hold keeps matching calls waiting.
type hold struct {
	matches func(*call) bool
	reached bool
}

func (w *world) hold(matches func(*call) bool) *hold {
	h := &hold{matches: matches}
	w.holds = append(w.holds, h)
	return h
}

func (w *world) release(h *hold) {
	w.holds = slices.DeleteFunc(w.holds, func(other *hold) bool { return other == h })
}

// await blocks a broker's goroutine until the scheduler runs the call.
func (w *world) await(c *call) error {
	c.key, c.turn = c.sortKey(), make(chan error, 1)
	w.mu.Lock()
	if c.broker.dead {
		w.mu.Unlock()
		return errPowerOff
	}
	w.noteOverlapLocked(c)
	w.waiting = append(w.waiting, c)
	w.mu.Unlock()
	return <-c.turn
}

// noteOverlapLocked counts a sync beside a check in its directory, and allows no write or sync of
// records beside another of the same file.
func (w *world) noteOverlapLocked(c *call) {
	for _, other := range w.waiting {
		switch {
		case !c.storesRecords() || other.broker != c.broker || other.volume != c.volume || other.op.Path != c.op.Path:
		case other.op.Kind == vfs.OpCheck && c.op.Kind == vfs.OpSync:
			w.counts.overlaps++
		case other.storesRecords() && other.op.Name == c.op.Name:
			w.failLockedf("%v overlaps %v", c, other)
		}
	}
}

// runnable waits until every goroutine is blocked, lets the judge look, and returns the calls that
// no hold matches.
func (w *world) runnable() (calls []*call, anyHeld bool) {
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.observeLocked()
	for _, c := range w.waiting {
		held := false
		for _, h := range w.holds {
			if h.matches(c) {
				h.reached, held, anyHeld = true, true, true
			}
		}
		if !held {
			calls = append(calls, c)
		}
	}
	slices.SortStableFunc(calls, func(a, b *call) int { return cmp.Compare(a.key, b.key) })
	return calls, anyHeld
}

func (w *world) run(c *call) {
	var fault error
	if inject := w.inject; inject != nil {
		w.inject = nil
		h := w.hold(func(other *call) bool { return other == c })
		fault = inject(c)
		w.release(h)
		w.inject = inject
	}
	if c.step != "" {
		// Confirm compares times, so a step must begin later than every earlier claim check.
		time.Sleep(time.Microsecond)
		synctest.Wait()
	} else if c.op.Kind == vfs.OpCheck && w.checkTakes > 0 {
		time.Sleep(w.checkTakes)
		synctest.Wait()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	at := slices.Index(w.waiting, c)
	if at < 0 {
		return // the fault has cut its broker's power
	}
	w.waiting = slices.Delete(w.waiting, at, at+1)
	if fault == nil && c.step == "" {
		fault = c.broker.refusalLocked(c)
	}
	c.fault = fault
	w.script = append(w.script, c)
	c.turn <- fault
}

// drain runs calls until every program has finished, or until only held calls are left.
func (w *world) drain() {
	const tick, timeout, maxCalls = 50 * time.Millisecond, 3 * time.Minute, 100_000
	var waited time.Duration
	for count := 0; !w.failed(); count++ {
		calls, anyHeld := w.runnable()
		switch {
		case count > maxCalls || waited > timeout:
			w.failf("the brokers do not finish: %d calls and %v of waiting", count, waited)
		case len(calls) > 0 && w.choose != nil:
			w.run(w.choose(calls))
		case len(calls) > 0:
			w.run(calls[0])
		case anyHeld || !w.busy():
			return
		default:
			time.Sleep(tick)
			waited += tick
		}
	}
}

func (w *world) busy() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.brokers, func(b *broker) bool { return b.running > 0 && !b.dead })
}

// do runs steps on a broker as far as the holds allow.
func (w *world) do(b *broker, steps ...step) {
	b.start(steps...)
	w.drain()
}

// tick lets the engines' one-second housekeeping run, and client caches expire.
func (w *world) tick(times int) {
	for range times {
		w.notef("a second passes")
		time.Sleep(time.Second + time.Millisecond)
		w.drain()
	}
}
