package coordinator

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// How a request gets at its slot, and how its answer becomes certain.

// normal returns an id or a text of a client as it is stored. Kafka, too, reads bytes that are no
// UTF-8 as the replacement character.
func normal(text string) string { return strings.ToValidUTF8(text, "\uFFFD") }

// groupID returns the id of a group that must have a name, as it is stored.
func groupID(id string) (string, error) {
	if id = normal(id); id == "" {
		return "", ErrInvalidGroupID
	}
	return id, nil
}

func (c *Coordinator) slotOf(id string) int { return slot.Of(id, len(c.seats)) }

func (c *Coordinator) find(id string) (*leadership, error) { return c.findSlot(c.slotOf(id)) }

func (c *Coordinator) findSlot(number int) (*leadership, error) {
	if number < 0 || number >= len(c.seats) {
		return nil, ErrNotCoordinator
	}
	s := c.seats[number].Load()
	switch {
	case s == nil || s.failure != nil:
		return nil, ErrNotCoordinator
	case s.led == nil:
		return nil, ErrLoading
	}
	return s.led, nil
}

// enter finds the slot of a group or transactional id and takes its lock. The caller leaves it by
// Unlock.
func (c *Coordinator) enter(id string) (*leadership, error) { return c.enterSlot(c.slotOf(id)) }

// enterGroup is enter for a request about a group that must have a name. It returns the id as it is
// stored.
func (c *Coordinator) enterGroup(id string) (string, *leadership, error) {
	id, err := groupID(id)
	if err != nil {
		return "", nil, err
	}
	led, err := c.enter(id)
	return id, led, err
}

func (c *Coordinator) enterSlot(number int) (*leadership, error) {
	led, err := c.findSlot(number)
	if err != nil {
		return nil, err
	}
	if err := led.enter(); err != nil {
		return nil, err
	}
	return led, nil
}

// all returns the slots that are served.
func (c *Coordinator) all() []*leadership {
	var served []*leadership
	for i := range c.seats {
		if s := c.seats[i].Load(); s != nil && s.led != nil {
			served = append(served, s.led)
		}
	}
	return served
}

// runAndAwaitCertain does work in the slot of a group, and returns when what it saw and appended
// there is certain.
func (c *Coordinator) runAndAwaitCertain(ctx context.Context, id string, work func(*leadership)) error {
	arrived := arrivalOf(ctx)
	led, err := c.find(id)
	if err != nil {
		return err
	}
	return led.runAndAwaitCertain(ctx, arrived, func() { work(led) })
}

// runAndAwaitCertain does work under the slot's lock, and returns when what it saw and appended is
// certain.
func (l *leadership) runAndAwaitCertain(ctx context.Context, notBefore time.Time, work func()) error {
	if err := l.enter(); err != nil {
		return err
	}
	work()
	rests := l.Barrier()
	l.Unlock()
	return awaitCertain(ctx, l, rests, notBefore)
}

// inGroupSlot does work under the lock of a group's slot, with the id as it is stored. It returns
// when the result or refusal is certain. An append brings its own check of the claim.
func inGroupSlot[T any](ctx context.Context, c *Coordinator, id string, work func(led *leadership, id string) (T, error)) (none T, _ error) {
	arrived := arrivalOf(ctx)
	id, led, err := c.enterGroup(id)
	if err != nil {
		return none, err
	}
	next := led.slot.Next()
	result, refusal := work(led, id)
	answer := committed{refusal: refusal, rests: led.Barrier(), appended: led.slot.Next() > next}
	led.Unlock()
	if _, err := answer.awaitCertain(ctx, led, arrived); err != nil {
		return none, err
	}
	return result, nil
}

// inGroupSlots does work for each group, by its index, under the lock of its slot. It returns the
// results when they are certain. The groups of a slot share a sync, and other requests run between
// them.
func (c *Coordinator) inGroupSlots(ctx context.Context, ids []string, work func(led *leadership, i int) error) []error {
	arrived, bySlot := time.Now(), make(map[int][]int)
	for i, id := range ids {
		number := c.slotOf(id)
		bySlot[number] = append(bySlot[number], i)
	}
	results := make([]error, len(ids))
	var slots sync.WaitGroup
	for number, indexes := range bySlot {
		slots.Go(func() {
			led, err := c.findSlot(number)
			if err == nil {
				for _, i := range indexes {
					if led.enter() == nil {
						results[i] = work(led, i)
						led.Unlock()
					}
				}
				err = led.runAndAwaitCertain(ctx, arrived, func() {}) // also fails if a group was skipped
			}
			if err != nil {
				for _, i := range indexes {
					results[i] = err
				}
			}
		})
	}
	slots.Wait()
	return results
}

// awaitCertain waits until an answer is certain: what it rests on is durable, and the claim was
// checked at or after notBefore.
func awaitCertain(ctx context.Context, led *leadership, rests slot.Pending, notBefore time.Time) error {
	if err := rests.Wait(ctx); err != nil {
		return waitError(ctx, err)
	}
	return waitError(ctx, led.slot.Confirm(ctx, notBefore))
}
