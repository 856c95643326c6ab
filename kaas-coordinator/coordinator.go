package coordinator

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// Coordinator serves the slots that this process leads.
type Coordinator struct {
	options   Options
	log       zerolog.Logger
	seats     []atomic.Pointer[seat]           // one for each slot of the cluster
	past      []atomic.Pointer[pastLeadership] // likewise; nil before the first has ended
	consumers *consumers
	reaping   trouble // of reap
	memory    stateMemory
	// transactions are the current transaction options. Their intervals are not used.
	transactions atomic.Pointer[TransactionOptions]
}

// seat is the local state of a slot. nil: it is not led here.
type seat struct {
	led     *leadership // nil while it is being replayed
	failure error       // why it could not be opened the last time
	// unread is the partition whose replay failed; nil if none was acquired.
	unread *storage.Partition
}

// failing ends with the leadership, because a slot that has moved is never tried here again.
func (s *seat) failing() bool {
	return s != nil && s.failure != nil && (s.unread == nil || s.unread.Err() == nil)
}

// setSeat replaces the state of a slot, and returns the former one.
func (c *Coordinator) setSeat(number int, s *seat) (before *seat) {
	before = c.seats[number].Swap(s)
	if c.options.SlotChanged != nil {
		c.options.SlotChanged()
	}
	return before
}

// New returns a coordinator that leads no slot before Run.
func New(o Options) *Coordinator {
	o = o.withDefaults()
	c := &Coordinator{options: o, log: o.Logger, seats: make([]atomic.Pointer[seat], o.Slots), consumers: newConsumers(o)}
	c.past = make([]atomic.Pointer[pastLeadership], o.Slots)
	c.transactions.Store(&o.Transactions)
	c.memory.limits = o.Memory
	return c
}

// SetTransactions changes the options about transactions while the coordinator runs. The intervals
// stay those that it was made with.
func (c *Coordinator) SetTransactions(o TransactionOptions) {
	o = o.withDefaults()
	c.transactions.Store(&o)
}

// Run serves until ctx ends, and returns when everything that it began has ended. It fails
// at once without Options.Source.
func (c *Coordinator) Run(ctx context.Context) error {
	if c.options.Source == nil {
		return errors.New("run coordinator: Options.Source is nil")
	}
	var work sync.WaitGroup
	for i := range c.seats {
		work.Go(func() { c.keep(ctx, i) })
	}
	work.Go(func() { every(ctx, c.options.Offsets.CheckInterval, c.sweep) })
	work.Go(func() { every(ctx, c.options.Transactions.ReapInterval, c.reap) })
	work.Go(func() { every(ctx, c.options.Transactions.IDReapInterval, c.forget) })
	work.Go(func() { every(ctx, c.uptimeInterval(), c.recordUptime) })
	work.Wait()
	return context.Cause(ctx)
}

// every calls do until ctx ends; never when there is no interval.
func every(ctx context.Context, interval time.Duration, do func()) {
	if interval <= 0 {
		return
	}
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			do()
		}
	}
}

// The backoff after a slot could not be served.
const (
	initialBackoff = time.Second
	maxBackoff     = 30 * time.Second
)

// keep acquires and serves one slot in a loop, until ctx ends.
func (c *Coordinator) keep(ctx context.Context, number int) {
	backoff := retry.Backoff{Initial: initialBackoff, Max: maxBackoff}
	for ctx.Err() == nil {
		p, err := c.acquireAndServe(ctx, number)
		if ctx.Err() != nil {
			break
		}
		if err == nil {
			backoff.Reset()
			continue
		}
		before := c.setSeat(number, &seat{failure: err, unread: p})
		delay := backoff.Next()
		if before == nil || before.failure == nil || before.failure.Error() != err.Error() {
			c.log.Error().Err(err).Int("slot", number).Dur("pause", delay).Msg("coordinator partition could not be opened")
		}
		_ = retry.Sleep(ctx, delay)
	}
	c.setSeat(number, nil)
}

// acquireAndServe returns the acquired partition, and an error if it was not served at all.
func (c *Coordinator) acquireAndServe(ctx context.Context, number int) (*storage.Partition, error) {
	p, err := c.options.Source.Acquire(ctx, number)
	if err != nil {
		return nil, fmt.Errorf("acquire: %w", err)
	}
	if err := p.Err(); err != nil {
		return p, fmt.Errorf("acquired %s after its end: %w", p.Label(), err)
	}
	defer c.setSeat(number, nil)
	outage, ledHere := c.Unanswered(number, int32(p.PreviousEpoch()))
	if !ledHere { // a loading slot accepts heartbeats, which promises whole sessions
		c.setSeat(number, &seat{})
	}
	began := time.Now()
	led, err := c.loadWhenItFits(ctx, number, p)
	if err != nil {
		return p, err
	}
	if !ledHere {
		outage = c.outageElsewhere(ctx, number, int32(p.PreviousEpoch()), led)
	}
	led.shortenSessions(outage)
	c.serve(number, led)
	c.log.Debug().Int("slot", number).Int32("epoch", int32(p.Epoch())).Int("groups", led.groupCount()).Dur("took", time.Since(began)).Msg("coordinator partition is served")
	awaitEcho := c.startEcho(led)
	defer awaitEcho()
	select {
	case <-p.Done():
	case <-ctx.Done():
	}
	// New requests are refused from now on; close answers the waiting ones.
	c.past[number].Store(led.past()) // before the seat goes, so that Unanswered always finds one
	c.setSeat(number, nil)
	led.close()
	c.past[number].Store(led.past())
	c.log.Debug().Int("slot", number).AnErr("reason", p.Err()).Msg("coordinator partition is no longer served")
	return p, nil
}

// memoryInterval is the time between two looks at the free memory, for a slot that did not fit.
const memoryInterval = time.Second

// loadWhenItFits replays a slot again whenever more memory is free than its last replay had reached.
// Meanwhile the slot is among the Problems.
func (c *Coordinator) loadWhenItFits(ctx context.Context, number int, p *storage.Partition) (*leadership, error) {
	led, err := c.load(ctx, p)
	for {
		short, is := errors.AsType[*MemoryError](err)
		if !is {
			return led, err
		}
		c.setSeat(number, &seat{failure: short, unread: p})
		c.log.Error().Err(short).Int("slot", number).Msg("coordinator partition could not be opened")
		for fits := false; !fits; {
			select {
			case <-time.After(memoryInterval):
			case <-p.Done():
				return nil, p.Err()
			case <-ctx.Done():
				return nil, context.Cause(ctx)
			}
			// Other slots may have been loading when the replay was dropped.
			free := c.memory.free()
			c.setSeat(number, &seat{failure: &MemoryError{Missing: max(short.needed-free, 0)}, unread: p})
			fits = free >= short.reached && c.memory.retrying.CompareAndSwap(false, true)
		}
		led, err = c.load(ctx, p)
		c.memory.retrying.Store(false)
	}
}

// serve lets requests in. No new transaction is decided before delivery has resumed for those
// already decided.
func (c *Coordinator) serve(number int, led *leadership) {
	led.Lock()
	defer led.Unlock()
	led.returned = c.past[number].Load() != nil
	c.setSeat(number, &seat{led: led})
	c.resume(led)
}

// Status says whether this process coordinates the group or transactional id: nil, ErrLoading or
// ErrNotCoordinator. It uses only local state.
func (c *Coordinator) Status(id string) error {
	_, err := c.find(normal(id))
	return err
}

// Served returns how many slots are served here, of Options.Slots: led, and replayed.
func (c *Coordinator) Served() int { return len(c.all()) }

// ServedSlots returns the numbers of those slots, in order.
func (c *Coordinator) ServedSlots() (slots []int) {
	for i := range c.seats {
		if s := c.seats[i].Load(); s != nil && s.led != nil {
			slots = append(slots, i)
		}
	}
	return slots
}

// Problem is a slot that could not be opened; it is tried again.
type Problem struct {
	Slot int
	Err  error
}

// String is the problem as one line.
func (p Problem) String() string {
	return fmt.Sprintf("coordinator partition %d cannot be opened: %v", p.Slot, p.Err)
}

// Problems lists the slots that could not be opened when they were last tried, for a health page.
// It leaves out those whose leadership has ended since.
func (c *Coordinator) Problems() []Problem {
	var problems []Problem
	for i := range c.seats {
		if s := c.seats[i].Load(); s.failing() {
			problems = append(problems, Problem{Slot: i, Err: s.failure})
		}
	}
	return problems
}

// isGone reports that an error says that the slot or partition was closed here, which need not be
// logged.
func isGone(err error) bool {
	return errors.Is(err, slot.ErrClosed) || errors.Is(err, storage.ErrClosed) || errors.Is(err, storage.ErrFenced)
}
