package metastore

import (
	"context"
	"errors"
	"sync"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// interrupted are changes whose callers stopped waiting while the assignment was being written,
// because of a timeout or a lost connection. The write goes on, so the steps after it must too.
type interrupted struct {
	wake chan struct{} // capacity 1

	mutex sync.Mutex
	steps []func(context.Context)
}

// change is assignment.Store.Change for an edit that leaves work to Run.
func (s *Store) change(ctx context.Context, edit func(*assignment.Draft) error) error {
	return s.changeOrResume(ctx, edit, func(context.Context) { s.notify() })
}

// changeOrResume is assignment.Store.Change for an edit after which the caller has more to do. If
// the error is assignment.ErrUncertain, Run calls resume instead, once the edit is durable, or
// could not be written.
func (s *Store) changeOrResume(ctx context.Context, edit func(*assignment.Draft) error, resume func(context.Context)) error {
	_, err := s.options.Assignments.Change(ctx, edit)
	if errors.Is(err, assignment.ErrUncertain) {
		s.interrupted.add(resume)
	}
	return err
}

func (i *interrupted) add(step func(context.Context)) {
	i.mutex.Lock()
	defer i.mutex.Unlock()
	i.steps = append(i.steps, step)
	select {
	case i.wake <- struct{}{}:
	default:
	}
}

func (i *interrupted) take() []func(context.Context) {
	i.mutex.Lock()
	defer i.mutex.Unlock()
	steps := i.steps
	i.steps = nil
	return steps
}

// resumeInterrupted runs until ctx or the assignment store ends; the next controller finishes what
// is left. It has its own goroutine, because removing a deleted topic's files can take long.
func (s *Store) resumeInterrupted(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.interrupted.wake:
		}
		steps := s.interrupted.take()
		// The assignment store writes in order: an empty change returns after those that were under way.
		_, err := s.options.Assignments.Change(ctx, func(*assignment.Draft) error { return nil })
		if err != nil && !errors.Is(err, assignment.ErrNotWritten) {
			return
		}
		inTurns(len(steps), func(i int) { steps[i](ctx) })
	}
}
