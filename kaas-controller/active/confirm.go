package active

import (
	"context"
	"fmt"
	"sync"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Confirm returns a version of the assignment that was the cluster's newest at some time after the
// call began. Before a broker takes over a partition, it waits until it has applied that version,
// and continues only if the partition is still assigned to it. With an outdated assignment it could
// fence the rightful leader.
//
// This controller may have been replaced without noticing. So it answers only after a check of its
// claim on the cluster directory (Options.Check) has passed.
//
// Errors: ErrNotJoined, ErrReplaced, ErrEnded, or that of ctx.
func (o *Controller) Confirm(ctx context.Context, node int32, incarnation int64) (assignment.Version, error) {
	if err := o.expect(node, incarnation); err != nil {
		return assignment.Version{}, err
	}
	r := o.checks.join()
	select {
	case <-r.done:
		return r.version, r.err
	case <-ctx.Done():
		return assignment.Version{}, context.Cause(ctx)
	case <-o.ended:
		return assignment.Version{}, ErrEnded
	}
}

// expect returns an error unless that incarnation of the broker has a session.
func (o *Controller) expect(node int32, incarnation int64) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	b := o.brokers[node]
	switch {
	case o.hasEnded():
		return ErrEnded
	case b != nil && incarnation < b.Incarnation:
		return ErrReplaced
	case b == nil || incarnation > b.Incarnation || !b.inSession():
		return ErrNotJoined
	}
	return nil
}

// checks lets all waiting callers share the next check of the claim.
//
// A caller joins only a round that has not begun. A check that is already running may have read the
// claim before the call, and so proves nothing about the time after it. One goroutine runs the
// rounds in turn (Controller.check), so a caller waits for two checks at most.
type checks struct {
	asked chan struct{} // has one element when next is set

	mu   sync.Mutex
	next *round // not begun yet; nil if no caller waits
}

// round is one check of the claim.
type round struct {
	done    chan struct{} // closed when the rest is set
	version assignment.Version
	err     error
}

// join returns the round that begins next, and asks Controller.check for one if there is none.
func (c *checks) join() *round {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.next == nil {
		c.next = &round{done: make(chan struct{})}
		c.asked <- struct{}{} // cannot block: the last element was taken before next became nil
	}
	return c.next
}

// begin returns the round that was asked for, and closes it to further callers.
func (c *checks) begin() *round {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.next
	c.next = nil
	return r
}

// check serves Confirm until ctx ends, or until a check fails, which ends the term.
func (o *Controller) check(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-o.checks.asked:
		}
		r := o.checks.begin()
		// The version is read first, so that the check proves that this controller was still active
		// when it read the version. After the check, it may be replaced at any moment.
		r.version = o.options.Assignments.Current().Version
		err := o.checkClaim()
		if err != nil {
			r.err = fmt.Errorf("%w: %w", ErrEnded, err)
		}
		close(r.done)
		if err != nil {
			return fmt.Errorf("check the controller's claim: %w", err)
		}
	}
}

func (o *Controller) checkClaim() error {
	if o.options.Check == nil {
		return nil
	}
	return o.options.Check()
}
