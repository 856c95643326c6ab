package assignment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-controller/internal/claimed"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Errors of a Store.
var (
	// ErrNotBegun: the caller's context ended while the change was queued. Nothing was changed.
	ErrNotBegun = errors.New("the change's turn did not come in time")
	// ErrUncertain: the caller's context ended while the change was being written. It may still
	// take effect.
	ErrUncertain = errors.New("the change is still being written")
	// ErrEnded: a check of the claim failed, a write failed that may have replaced the file, or Close
	// was called. It is unknown whether the last changes are in the file. Open a store of a later
	// epoch, which reads the file again.
	ErrEnded = errors.New("the controller's epoch has ended")
	// ErrNotWritten: a write failed, for example on a full volume, and the file is as it was.
	// Nothing was changed, and the store stays usable.
	ErrNotWritten = errors.New("the list of topics cannot be written; nothing was changed")
)

// tellDelay is how long a change from Tell may stay unwritten.
const tellDelay = time.Second

// Options describe a store.
type Options struct {
	Epoch      int32 // of the controller: the number of its claim on the cluster directory
	Controller int32 // its node id
	// Check fails if the controller has lost its claim. nil: no other process can write.
	Check func() error
	// Import returns the topics of a directory that has no assignment yet. nil: there are none.
	Import func() ([]*Topic, error)
	// Known is as for ReadAtLeast.
	Known Version
	// Replacement, for a repair, is written in place of the stored assignment, which is not read.
	Replacement *Assignment
	// Publish is called with each new assignment, in order, before any response depends on it. It
	// must not call the store. May be nil.
	Publish func(*Assignment)
	Logger  zerolog.Logger
}

// Store is the single writer of the assignment. It is safe for concurrent use.
//
// Each change is written and synced, then the claim is checked, then the change is published, and
// then the caller is answered. Any other order can lose topics with acknowledged records in a
// controller failover. An answer before the write reports topics that the successor does not know.
// An answer without the check reports changes in a file that is no longer read.
type Store struct {
	options Options
	dir     vfs.Dir
	encoder encoder
	current atomic.Pointer[Assignment]
	stored  atomic.Pointer[Version]
	size    atomic.Int64
	work    sync.WaitGroup

	mu        sync.Mutex
	waiting   []*change
	busy      bool           // commit is running
	announced []func(*Draft) // edits from Tell since the current write began
	unsaved   bool           // the file lacks an edit from Tell
	due       bool           // it is time to write that edit
	timer     *time.Timer    // sets due
	ended     error
	done      chan struct{} // closed when ended is set
	watchers  map[*chan<- struct{}]chan<- struct{}
}

// change is one call of Change.
type change struct {
	edit func(*Draft) error
	done chan struct{} // closed when made and err are set
	made *Assignment
	err  error
}

// Open reads the newest assignment in the cluster directory, writes it again under its own epoch,
// and publishes it. The caller still owns dir.
//
// The file appears by a rename, and its name has the epoch of the claim. The next controller reads
// the newest file, so it ignores what a replaced controller writes under a lower epoch.
func Open(dir vfs.Dir, o Options) (*Store, error) {
	l := &Store{
		options: o, dir: dir, done: make(chan struct{}), watchers: map[*chan<- struct{}]chan<- struct{}{},
	}
	a, err := l.inherit()
	if err == nil && o.Replacement == nil {
		err = cmp.Or(checkNewest(dir), claimed.CheckEpoch(o.Epoch, a.Epoch))
	}
	if err != nil {
		return nil, err
	}
	next := *a
	next.Epoch = o.Epoch
	next.Generation = a.Generation + 1
	next.Controller = o.Controller
	if err := l.save(&next); err != nil {
		return nil, err
	}
	l.stored.Store(new(next.Version))
	l.publish(&next)
	// A file server may have delegated these files to a frozen client, and then blocks their
	// removal. That must not delay the new controller.
	l.work.Go(func() {
		if err := files.RemoveOlder(dir, o.Epoch); err != nil {
			o.Logger.Debug().Err(err).Msg("earlier assignments could not be removed")
		}
	})
	return l, nil
}

// inherit returns the assignment that the new epoch starts from.
func (s *Store) inherit() (*Assignment, error) {
	if a := s.options.Replacement; a != nil {
		return a, nil
	}
	a, err := readAtLeast(s.dir, s.options.Known)
	if !errors.Is(err, fs.ErrNotExist) {
		return a, err
	}
	if s.options.Import == nil {
		return Empty(), nil
	}
	topics, err := s.options.Import()
	if err != nil {
		return nil, fmt.Errorf("import topics: %w", err)
	}
	return With(Assignment{Controller: NoBroker}, topics), nil
}

// Current is the newest assignment that has been published. It never blocks.
func (s *Store) Current() *Assignment { return s.current.Load() }

// Size is the file's size in bytes, as of the last attempt to write it. It never blocks.
func (s *Store) Size() int64 { return s.size.Load() }

// Change runs edit on the newest assignment and returns the resulting assignment. Concurrent
// changes share one write. An error of edit is returned as it is, after a check of the claim, and
// changes nothing; edit must not keep the draft.
//
// Errors of the store: ErrNotBegun, ErrUncertain, ErrNotWritten, ErrEnded.
func (s *Store) Change(ctx context.Context, edit func(*Draft) error) (*Assignment, error) {
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotBegun, err)
	}
	c := &change{edit: edit, done: make(chan struct{})}
	s.mu.Lock()
	if s.ended != nil {
		defer s.mu.Unlock()
		return nil, s.ended
	}
	s.waiting = append(s.waiting, c)
	s.startLocked()
	s.mu.Unlock()
	select {
	case <-c.done:
		return c.made, c.err
	case <-ctx.Done():
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.Index(s.waiting, c); i >= 0 {
		s.waiting = slices.Delete(s.waiting, i, i+1)
		return nil, fmt.Errorf("%w: %w", ErrNotBegun, context.Cause(ctx))
	}
	return nil, fmt.Errorf("%w: %w", ErrUncertain, context.Cause(ctx))
}

// Tell publishes a change of brokers, slots, leaders or the policy's version at once. It writes the
// change within about a second or, if that fails, when the volume takes it. Use Change to create,
// grow, configure or delete topics, unless another file makes that durable. edit may run more than
// once.
func (s *Store) Tell(edit func(*Draft)) *Assignment {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended != nil {
		return s.Current()
	}
	next := s.Current().Edit(edit)
	if next == s.Current() {
		return next
	}
	if s.busy {
		s.announced = append(s.announced, edit) // the current write lacks it
	}
	s.saveLaterLocked()
	s.publishLocked(next)
	return next
}

func (s *Store) saveLaterLocked() {
	s.unsaved = true
	if s.timer == nil {
		s.timer = time.AfterFunc(tellDelay, s.saveAnnounced)
	}
}

func (s *Store) saveAnnounced() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.timer = nil
	s.saveLocked()
}

func (s *Store) saveLocked() {
	if s.ended == nil && s.unsaved {
		s.due = true
		s.startLocked()
	}
}

// Watch sends to ch after each publication, without blocking. Give ch a buffer of one, and call
// Current after each receive. stop cancels the watch; ch is never closed.
func (s *Store) Watch(ch chan<- struct{}) (stop func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watchers[&ch] = ch
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.watchers, &ch)
	}
}

// Close writes the pending changes from Tell, waits for the current write, and ends the store.
func (s *Store) Close() {
	s.mu.Lock()
	if s.timer != nil {
		s.timer.Stop()
		s.timer = nil
	}
	s.saveLocked()
	s.mu.Unlock()
	s.work.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endLocked(ErrEnded)
}

// Done is closed when the store has ended and accepts no more changes.
func (s *Store) Done() <-chan struct{} { return s.done }

// Err is why the store has ended, nil before.
func (s *Store) Err() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ended
}

func (s *Store) endLocked(why error) {
	if s.ended == nil {
		s.ended = why
		close(s.done)
	}
}
