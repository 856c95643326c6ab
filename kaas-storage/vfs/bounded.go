package vfs

import (
	"context"
	"fmt"
	"time"
)

// BoundedCall bounds the wait for file calls. Nothing can interrupt a call to a file server that
// hangs, so the calls run on a goroutine of their own, and the caller abandons them when its
// context ends. The zero value does only that.
//
// An abandoned call may still take effect, at any later time.
type BoundedCall struct {
	// Slots is a semaphore that limits concurrent calls. An abandoned call keeps its permit until
	// it returns, so calls that hang cannot pile up. A call is not made if the context ends before
	// it has a permit. nil: no limit.
	Slots chan struct{}
	// Go starts the goroutine, for an owner that waits for it at shutdown. Run returns its error
	// without making the call. nil: a go statement.
	Go func(func()) error
	// Discard releases what the call was given or has opened. It runs exactly once if Run returns
	// an error, and never otherwise. It runs after the call has returned and freed its permit,
	// which for an abandoned call is after Run has returned. May be nil.
	Discard func()
	// Grace is how long Run still waits after the context has ended, for calls that watch the
	// context themselves.
	Grace time.Duration
	// Overdue is called on the goroutine of Run if the call has not returned after OverdueAfter. It
	// returns when to be called again, or an error, with which Run abandons the call. May be nil.
	Overdue      func() (again time.Duration, err error)
	OverdueAfter time.Duration
}

// Run runs call and returns its error. If ctx ends first, the error is or wraps [context.Cause].
// An abandoned call is still running, so only Discard may read what it writes.
func (b BoundedCall) Run(ctx context.Context, call func() error) error {
	// Unbuffered, so that a result goes either to Run or to Discard, never to both or neither.
	result := make(chan error)
	abandoned := ctx.Done()
	if b.Grace > 0 || b.Overdue != nil {
		returned := make(chan struct{})
		defer close(returned)
		abandoned = returned
	}
	if err := b.start(ctx, call, result, abandoned); err != nil {
		b.discard()
		return err
	}
	return b.wait(ctx, result)
}

func (b BoundedCall) start(ctx context.Context, call func() error, result chan<- error, abandoned <-chan struct{}) error {
	work := func() {
		err := b.withPermit(ctx, call)
		if err != nil {
			b.discard()
		}
		select {
		case result <- err:
		case <-abandoned:
			if err == nil {
				b.discard()
			}
		}
	}
	if b.Go != nil {
		return b.Go(work)
	}
	go work()
	return nil
}

func (b BoundedCall) withPermit(ctx context.Context, call func() error) error {
	if b.Slots != nil {
		if ctx.Err() != nil { // the select would choose at random
			return context.Cause(ctx)
		}
		select {
		case b.Slots <- struct{}{}:
			defer func() { <-b.Slots }()
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return call()
}

func (b BoundedCall) discard() {
	if b.Discard != nil {
		b.Discard()
	}
}

func (b BoundedCall) wait(ctx context.Context, result <-chan error) error {
	var overdue <-chan time.Time
	if b.Overdue != nil {
		overdue = time.After(b.OverdueAfter)
	}
	for {
		select {
		case err := <-result:
			return err
		case <-overdue:
			again, err := b.Overdue()
			if err != nil {
				return err
			}
			overdue = time.After(again)
		case <-ctx.Done():
			return b.waitGrace(ctx, result)
		}
	}
}

func (b BoundedCall) waitGrace(ctx context.Context, result <-chan error) error {
	if b.Grace <= 0 {
		return context.Cause(ctx)
	}
	select {
	case err := <-result:
		return err
	case <-time.After(b.Grace):
		return fmt.Errorf("the file system does not answer: %w", context.Cause(ctx))
	}
}
