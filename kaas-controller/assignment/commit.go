package assignment

import (
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-controller/internal/claimed"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// startLocked starts the goroutine that writes pending changes. It runs only while there are any.
func (s *Store) startLocked() {
	if !s.busy {
		s.busy = true
		s.work.Go(s.commit)
	}
}

// commit writes until no change is pending.
func (s *Store) commit() {
	for {
		s.mu.Lock()
		batch := s.waiting
		ended := s.ended
		s.waiting = nil
		s.announced = nil
		idle := len(batch) == 0 && !s.due
		if ended != nil || idle {
			s.busy = false
			s.mu.Unlock()
			refuse(batch, ended)
			return
		}
		base := s.Current()
		unsaved := s.unsaved
		s.unsaved = false
		s.due = false
		s.mu.Unlock()

		next := edited(base, batch)
		needsWrite := unsaved || next != base
		err := s.writeAndCheck(next, needsWrite)
		if errors.Is(err, vfs.ErrNotReplaced) {
			s.postpone(unsaved)
			refuse(batch, fmt.Errorf("%w: %w", ErrNotWritten, err))
			continue
		}
		s.finish(base, next, err)
		answer(batch, next, err)
	}
}

// postpone handles a write that has left the file as it was. The epoch continues, because a
// successor may not be able to write either, and brokers need a controller for sessions and
// revocations.
func (s *Store) postpone(unsaved bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if unsaved {
		s.saveLaterLocked()
	}
}

// edited applies a batch of changes. An edit that returns an error has no effect.
func edited(base *Assignment, batch []*change) *Assignment {
	draft := base.draft()
	for _, c := range batch {
		branch := draft.branch()
		c.err = c.edit(branch)
		if c.err == nil {
			draft = branch
		}
	}
	return draft.Result()
}

// writeAndCheck makes an assignment durable, and then checks the claim. It checks even if nothing
// has changed, because the refusal of a change also tells a client which topics exist.
func (s *Store) writeAndCheck(next *Assignment, needsWrite bool) error {
	if needsWrite {
		return s.write(next)
	}
	return s.check()
}

func (s *Store) save(a *Assignment) error {
	if err := s.writeAndCheck(a, true); err != nil {
		return fmt.Errorf("write assignment: %w", err)
	}
	return nil
}

func (s *Store) write(a *Assignment) error {
	data, err := s.encoder.encode(a)
	if err != nil {
		return fmt.Errorf("encode: %w", err)
	}
	s.size.Store(int64(len(data)))
	return claimed.Write(s.dir, files.Name(a.Epoch), data, s.check)
}

func (s *Store) check() error {
	if s.options.Check == nil {
		return nil
	}
	return s.options.Check()
}

// finish publishes what was written, with the changes that were announced meanwhile. After a
// failure the file's content is unknown, so the epoch is over.
func (s *Store) finish(base, next *Assignment, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.endLocked(fmt.Errorf("%w: %w", ErrEnded, err))
		return
	}
	if next != base {
		s.stored.Store(new(next.Version))
	}
	for _, edit := range s.announced {
		next = next.Edit(edit)
	}
	if next != base {
		// Generations that were announced meanwhile must stay below this one.
		if present := s.Current().Generation; next.Generation <= present {
			later := *next
			later.Generation = present + 1
			next = &later
		}
		s.publishLocked(next)
	}
}

func answer(batch []*change, made *Assignment, err error) {
	for _, c := range batch {
		if err != nil {
			c.err = fmt.Errorf("%w: %w", ErrEnded, err)
		} else if c.err == nil {
			c.made = made
		}
		close(c.done)
	}
}

func refuse(batch []*change, err error) {
	for _, c := range batch {
		c.err = err
		close(c.done)
	}
}

func (s *Store) publish(a *Assignment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.publishLocked(a)
}

func (s *Store) publishLocked(a *Assignment) {
	s.current.Store(a)
	if s.options.Publish != nil {
		s.options.Publish(a)
	}
	for _, ch := range s.watchers {
		select {
		case ch <- struct{}{}:
		default: // a wake-up is waiting there already
		}
	}
}
