package testcluster

import (
	"slices"
	"sync"
	"time"
)

// Fault begins when it is called with true, and ends when it is called with false. Faults may
// overlap, also with themselves.
type Fault = func(on bool)

// During applies a fault, and returns when it is over.
func During(d time.Duration, fault Fault) {
	fault(true)
	time.Sleep(d)
	fault(false)
}

// All combines faults into one.
func All(faults ...Fault) Fault {
	return func(on bool) {
		for _, fault := range faults {
			fault(on)
		}
	}
}

// Inject applies a fault until heal or End is called.
func (c *Cluster) Inject(fault Fault) (heal func()) {
	fault(true)
	return c.healAtEnd(func() { fault(false) })
}

// Cycle applies a fault for the first part of each period, until heal or End is called.
func (c *Cluster) Cycle(fault Fault, period, on time.Duration) (heal func()) {
	healed := make(chan struct{})
	wait := func(d time.Duration) bool {
		select {
		case <-healed:
			return false
		case <-time.After(d):
			return true
		}
	}
	var cycling sync.WaitGroup
	cycling.Go(func() {
		for again := true; again; {
			fault(true)
			again = wait(on)
			fault(false)
			again = again && wait(period-on)
		}
	})
	return c.healAtEnd(func() {
		close(healed)
		cycling.Wait()
	})
}

func (c *Cluster) healAtEnd(heal func()) func() {
	heal = sync.OnceFunc(heal)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.heals = append(c.heals, heal)
	return heal
}

// Crash kills the broker of a node when it begins, and starts the next one when it ends. The
// killed process has no Broker afterwards, because a crash loop would keep hundreds in memory.
func (c *Cluster) Crash(node int) Fault {
	return func(on bool) {
		if p := c.Process(node); on {
			p.Kill()
			p.broker.Store(nil)
		} else if !p.Lives() {
			c.StartBroker(node)
		}
	}
}

// rules are the faults of one kind that are on, in the order in which they began.
type rules[T any] struct {
	mu sync.Mutex
	on []*T // never changed in place
}

// toggle returns the fault that adds and removes a rule.
func (r *rules[T]) toggle(rule T) Fault {
	return func(on bool) {
		r.mu.Lock()
		defer r.mu.Unlock()
		if on {
			r.on = append(slices.Clip(r.on), &rule)
		} else if i := slices.Index(r.on, &rule); i >= 0 {
			r.on = slices.Concat(r.on[:i], r.on[i+1:])
		}
	}
}

func (r *rules[T]) active() []*T {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.on
}
