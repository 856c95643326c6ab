package assignment

import (
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-controller/internal/claimed"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// startLocked starts the goroutine that writes pending changes. It runs only while there are any.
func (l *Ledger) startLocked() {
	if !l.busy {
		l.busy = true
		l.work.Go(l.commit)
	}
}

// commit writes until no change is pending.
func (l *Ledger) commit() {
	for {
		l.mu.Lock()
		batch := l.waiting
		ended := l.ended
		l.waiting = nil
		l.announced = nil
		idle := len(batch) == 0 && !l.due
		if ended != nil || idle {
			l.busy = false
			l.mu.Unlock()
			refuse(batch, ended)
			return
		}
		base := l.Current()
		unsaved := l.unsaved
		l.unsaved = false
		l.due = false
		l.mu.Unlock()

		next := edited(base, batch)
		needsWrite := unsaved || next != base
		err := l.writeAndCheck(next, needsWrite)
		if errors.Is(err, vfs.ErrNotReplaced) {
			l.postpone(unsaved)
			refuse(batch, fmt.Errorf("%w: %w", ErrNotWritten, err))
			continue
		}
		l.finish(base, next, err)
		answer(batch, next, err)
	}
}

// postpone handles a write that has left the file as it was. The epoch continues, because a
// successor may not be able to write either, and brokers need a controller for sessions and
// revocations.
func (l *Ledger) postpone(unsaved bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if unsaved {
		l.saveLaterLocked()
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
	return draft.finish()
}

// writeAndCheck makes an assignment durable, and then checks the claim. It checks even if nothing
// has changed, because the refusal of a change also tells a client which topics exist.
func (l *Ledger) writeAndCheck(next *Assignment, needsWrite bool) error {
	if needsWrite {
		return l.write(next)
	}
	return l.check()
}

func (l *Ledger) save(a *Assignment) error {
	if err := l.writeAndCheck(a, true); err != nil {
		return fmt.Errorf("write assignment: %w", err)
	}
	return nil
}

func (l *Ledger) write(a *Assignment) error {
	data, err := l.encoder.encode(a)
	if err != nil {
		return fmt.Errorf("encode: %w", err)
	}
	l.size.Store(int64(len(data)))
	return claimed.Write(l.dir, files.Name(a.Epoch), data, l.check)
}

func (l *Ledger) check() error {
	if l.options.Check == nil {
		return nil
	}
	return l.options.Check()
}

// finish publishes what was written, with the changes that were announced meanwhile. After a
// failure the file's content is unknown, so the epoch is over.
func (l *Ledger) finish(base, next *Assignment, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.endLocked(fmt.Errorf("%w: %w", ErrEnded, err))
		return
	}
	if next != base {
		l.stored.Store(new(next.Version))
	}
	for _, edit := range l.announced {
		next = next.Edit(edit)
	}
	if next != base {
		// Generations that were announced meanwhile must stay below this one.
		if present := l.Current().Generation; next.Generation <= present {
			later := *next
			later.Generation = present + 1
			next = &later
		}
		l.publishLocked(next)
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

func (l *Ledger) publish(a *Assignment) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.publishLocked(a)
}

func (l *Ledger) publishLocked(a *Assignment) {
	l.current.Store(a)
	if l.options.Publish != nil {
		l.options.Publish(a)
	}
	for _, ch := range l.watchers {
		select {
		case ch <- struct{}{}:
		default: // a wake-up is waiting there already
		}
	}
}
