package election

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// maxCalls bounds the file calls in flight, so that calls that hang do not pile up.
const maxCalls = 16

// calls runs file calls, which may hang forever, under deadlines.
type calls struct {
	permits chan struct{} // has one element for each call in flight
}

func newCalls() *calls { return &calls{permits: make(chan struct{}, maxCalls)} }

// lane runs the file calls of one loop, one at a time. Only one goroutine may use it. If a call has
// timed out, the next one first waits for it to return, for up to lostAfter. Otherwise each retry
// would queue behind all earlier ones and time out too, so that a slow file server never recovers
// from a stall.
type lane struct {
	calls     *calls
	abandoned chan struct{} // closed when the last call has returned; nil if that call succeeded
	began     time.Time     // when the last failed call began
}

// lostAfter is the age at which a call that hangs no longer holds up its lane.
const lostAfter = time.Minute

func (c *calls) newLane() *lane { return &lane{calls: c} }

// run returns the call's error, errHung after the deadline, or the context's cause. In the last two
// cases a call that has begun continues, and its result is dropped.
//
// The wait for the lane's previous call has a deadline of its own, so run can take twice as long as
// deadline. If that wait times out, the new call is not made.
func (l *lane) run(ctx context.Context, deadline time.Duration, call func() error) error {
	if l.abandoned != nil && time.Since(l.began) < lostAfter {
		select {
		case <-l.abandoned:
		case <-time.After(deadline):
			return errHung
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	ctx, cancel := context.WithTimeoutCause(ctx, deadline, errHung)
	defer cancel()
	began := time.Now()
	// Discard runs after any error of Run, as soon as the call is not running. So after an ordinary
	// failure the channel is closed at once, and only a call that hangs holds up the next one.
	returned := make(chan struct{})
	bounded := vfs.BoundedCall{Slots: l.calls.permits, Discard: func() { close(returned) }}
	err := bounded.Run(ctx, call)
	l.abandoned = nil
	if err != nil {
		l.abandoned = returned
		l.began = began
	}
	return err
}

// runForValue is lane.run for a call that returns a value. After an error it returns the zero
// value, because an abandoned call may still write its result.
func runForValue[T any](ctx context.Context, l *lane, deadline time.Duration, call func() (T, error)) (T, error) {
	var value, zero T
	err := l.run(ctx, deadline, func() (err error) {
		value, err = call()
		return err
	})
	if err != nil {
		return zero, err
	}
	return value, nil
}

// drain waits until no call is in flight, and returns false on timeout. It takes all permits and
// never gives them back, so it is only for a shutdown.
func (c *calls) drain(timeout time.Duration) bool {
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	for range cap(c.permits) {
		select {
		case c.permits <- struct{}{}:
		case <-timer.C:
			return false
		}
	}
	return true
}
