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

// What a caller of a Ledger branches on.
var (
	// ErrNotBegun: the caller's context ended before the change's turn. Nothing was changed.
	ErrNotBegun = errors.New("the change's turn did not come in time")
	// ErrUncertain: the caller's context ended while the change was being written. It may be made.
	ErrUncertain = errors.New("the change is still being written")
	// ErrEnded: a write or a check of the claim failed, or Close was called. It is unknown whether
	// the last changes are in the file. Open a ledger of a later epoch, which reads what is there.
	ErrEnded = errors.New("the controller's epoch has ended")
	// ErrNotWritten: the volume is full, and the file is as it was. Nothing was changed, and the
	// ledger goes on.
	ErrNotWritten = errors.New("the list of topics cannot be written; nothing was changed")
)

// tellDelay is how long an announced change may be missing in the file.
const tellDelay = time.Second

// Options describe a ledger.
type Options struct {
	Epoch      int32 // of the controller: the number of its claim on the cluster directory
	Controller int32 // its node id
	// Check asks whether the controller's claim stands. nil: no other process can write.
	Check func() error
	// Import is asked for the topics of a directory that has no assignment yet; nil: there are
	// none.
	Import func() ([]*Topic, error)
	// Known is as for ReadAtLeast.
	Known Version
	// Replacement, for a repair, is written in place of the stored assignment, which is not read.
	Replacement *Assignment
	// Publish is called with each new assignment, in order, before any response depends on it. It
	// must not call the ledger. May be nil.
	Publish func(*Assignment)
	Logger  zerolog.Logger
}

// Ledger is the assignment as its one writer has it. It is safe for concurrent use.
//
// The order of each change is: written and synced, the claim checked, published, answered. Every
// other order loses topics with acknowledged records when a controller is replaced: one that
// answers before it writes reports topics that its successor does not know, and one that does not
// check reports what it has written into a file that is no longer read.
type Ledger struct {
	options Options
	dir     vfs.Dir
	encoder encoder
	current atomic.Pointer[Assignment]
	stored  atomic.Pointer[Version]
	size    atomic.Int64
	work    sync.WaitGroup

	mu        sync.Mutex
	waiting   []*change
	busy      bool           // commit runs
	announced []func(*Draft) // since the write under way began
	unsaved   bool           // the file lacks something that was announced
	due       bool           // and it is time to write that
	timer     *time.Timer    // that makes it due
	ended     error
	done      chan struct{} // closed when ended is set
	watchers  map[*chan<- struct{}]chan<- struct{}
}

// change is one call of Change.
type change struct {
	edit func(*Draft) error
	done chan struct{} // closed when result and err are set
	made *Assignment
	err  error
}

// Open reads the newest assignment in the cluster directory, writes it again under its own epoch,
// and publishes it. dir stays the caller's to close.
//
// Atomic? Yes: the file is renamed into its place. Repeatable? Yes: the next controller reads what
// is there. One writer? The name carries the epoch of the claim, and only its holder writes it; a
// controller that was replaced writes a file that is no longer the newest. Names again? Claims take
// ever higher epochs.
func Open(dir vfs.Dir, o Options) (*Ledger, error) {
	l := &Ledger{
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
	next.Epoch, next.Generation, next.Controller = o.Epoch, a.Generation+1, o.Controller
	if err := l.save(&next); err != nil {
		return nil, err
	}
	l.stored.Store(new(next.Version))
	l.publish(&next)
	// A file server may have lent these files to a machine that is frozen, and then waits for it
	// before it removes them. That must not delay the new controller.
	l.work.Go(func() {
		if err := files.RemoveOlder(dir, o.Epoch); err != nil {
			o.Logger.Debug().Err(err).Msg("earlier assignments could not be removed")
		}
	})
	return l, nil
}

// inherit returns what earlier controllers have left.
func (l *Ledger) inherit() (*Assignment, error) {
	if a := l.options.Replacement; a != nil {
		return a, nil
	}
	a, err := readAtLeast(l.dir, l.options.Known)
	if !errors.Is(err, fs.ErrNotExist) {
		return a, err
	}
	if l.options.Import == nil {
		return Empty(), nil
	}
	topics, err := l.options.Import()
	if err != nil {
		return nil, fmt.Errorf("import topics: %w", err)
	}
	return With(Assignment{Controller: NoBroker}, topics), nil
}

// Current is the newest assignment that has been published. It never blocks.
func (l *Ledger) Current() *Assignment { return l.current.Load() }

// Size is that of the file in bytes, as of the last attempt to write it. It never blocks.
func (l *Ledger) Size() int64 { return l.size.Load() }

// Change runs edit on the newest assignment and returns the assignment that has it. Waiting changes
// share one write. An error of edit is returned as it is, after a check of the claim, and changes
// nothing; edit must not keep the draft.
//
// Errors of the ledger: ErrNotBegun, ErrUncertain, ErrNotWritten, ErrEnded.
func (l *Ledger) Change(ctx context.Context, edit func(*Draft) error) (*Assignment, error) {
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotBegun, err)
	}
	c := &change{edit: edit, done: make(chan struct{})}
	l.mu.Lock()
	if l.ended != nil {
		defer l.mu.Unlock()
		return nil, l.ended
	}
	l.waiting = append(l.waiting, c)
	l.startLocked()
	l.mu.Unlock()
	select {
	case <-c.done:
		return c.made, c.err
	case <-ctx.Done():
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if i := slices.Index(l.waiting, c); i >= 0 {
		l.waiting = slices.Delete(l.waiting, i, i+1)
		return nil, fmt.Errorf("%w: %w", ErrNotBegun, context.Cause(ctx))
	}
	return nil, fmt.Errorf("%w: %w", ErrUncertain, context.Cause(ctx))
}

// Tell publishes a change of brokers, slots, leaders or the policy's version at once, and writes it
// within about a second, on a full volume when there is space. It must not make, grow, configure or
// delete topics, unless another file makes that durable: these need Change. edit may run more than
// once.
func (l *Ledger) Tell(edit func(*Draft)) *Assignment {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ended != nil {
		return l.Current()
	}
	next := l.Current().Edit(edit)
	if next == l.Current() {
		return next
	}
	if l.busy {
		l.announced = append(l.announced, edit) // what is being written lacks it
	}
	l.saveLaterLocked()
	l.publishLocked(next)
	return next
}

func (l *Ledger) saveLaterLocked() {
	l.unsaved = true
	if l.timer == nil {
		l.timer = time.AfterFunc(tellDelay, l.saveAnnounced)
	}
}

func (l *Ledger) saveAnnounced() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.timer = nil
	l.saveLocked()
}

func (l *Ledger) saveLocked() {
	if l.ended == nil && l.unsaved {
		l.due = true
		l.startLocked()
	}
}

// Watch sends to ch after each publication without ever waiting for it: give it a buffer of one,
// and read Current after each receipt. stop ends it; ch is never closed.
func (l *Ledger) Watch(ch chan<- struct{}) (stop func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.watchers[&ch] = ch
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.watchers, &ch)
	}
}

// Close ends the ledger and waits for the write under way. What was announced is written first.
func (l *Ledger) Close() {
	l.mu.Lock()
	if l.timer != nil {
		l.timer.Stop()
		l.timer = nil
	}
	l.saveLocked()
	l.mu.Unlock()
	l.work.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.endLocked(ErrEnded)
}

// Done is closed when the ledger has ended: it takes no further change.
func (l *Ledger) Done() <-chan struct{} { return l.done }

// Err is why the ledger has ended, nil before.
func (l *Ledger) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ended
}

func (l *Ledger) endLocked(why error) {
	if l.ended == nil {
		l.ended = why
		close(l.done)
	}
}
