package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/election"
)

// ErrSameNode comes with stores.ErrFenced when a later process runs with the same node id.
var ErrSameNode = errors.New("a later process runs with this broker's node id")

// taskGroup runs the tasks of a membership, and keeps the first failure. Unlike in an errgroup the
// other tasks go on after a failure: the broker decides when it leaves the cluster.
type taskGroup struct {
	start func(name string, task func(context.Context) error)
	// stop ends all tasks and waits for them.
	stop func()

	failOnce sync.Once
	failure  error
	failed   chan struct{} // closed when failure is set
}

// newTaskGroup returns a group whose tasks have the values of ctx, and outlive it.
func newTaskGroup(ctx context.Context) *taskGroup {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var work sync.WaitGroup
	g := &taskGroup{failed: make(chan struct{})}
	g.start = func(name string, task func(context.Context) error) {
		work.Go(func() {
			if err := task(ctx); err != nil && ctx.Err() == nil {
				g.fail(name, err)
			}
		})
	}
	g.stop = func() {
		cancel()
		work.Wait()
	}
	return g
}

func (g *taskGroup) fail(name string, err error) {
	g.failOnce.Do(func() {
		if errors.Is(err, active.ErrReplaced) || errors.Is(err, election.ErrReplaced) {
			g.failure = fmt.Errorf("%w: %w", stores.ErrFenced, ErrSameNode)
		} else {
			g.failure = fmt.Errorf("%s: %w", name, err)
		}
		close(g.failed)
	})
}

// awaitFailure returns the first failure, or nil when ctx ends.
func (g *taskGroup) awaitFailure(ctx context.Context) error {
	select {
	case <-g.failed:
		return g.failure
	case <-ctx.Done():
		return nil
	}
}

// untilFailure returns a context that also ends with the first failure, which is then its cause.
func (g *taskGroup) untilFailure(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() { cancel(g.awaitFailure(ctx)) }()
	return ctx, func() { cancel(nil) }
}

// infallible makes a task of a function that cannot fail.
func infallible(run func(context.Context)) func(context.Context) error {
	return func(ctx context.Context) error {
		run(ctx)
		return nil
	}
}
