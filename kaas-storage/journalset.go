package storage

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// stableJournal is the age from which a journal has proved to work. Its failure then begins a
	// new series of failures, whereas that of a younger one continues the series and its backoff.
	stableJournal = time.Minute
	// These bound the backoff before the next attempt to create a journal.
	minJournalBackoff = time.Second
	maxJournalBackoff = 30 * time.Second
	// immediateRetries is how many failures in a row are retried without a backoff.
	immediateRetries = 2
	// quarantine is how long a partition stays unbound after its failure has closed a journal.
	// Otherwise one damaged partition would make all others rebind at each of its retries.
	quarantine = time.Minute
)

var errJournalDisabled = errors.New("journal is disabled")

// journalSet is the engine's own journals in one directory of a volume: the open one that
// partitions bind to, and closed ones until they are retired. A journal goes through three states:
//   - It is open from its creation (createAndRun). At most one journal of a set is open.
//   - Any failure closes it for good, and so does Engine.DisableJournal. Its partitions then commit
//     directly, by syncing their own segments, until housekeep binds them to a new journal.
//   - It is retired once its writer has stopped and it has been fenced. It is also removed then,
//     unless a partition needs its entries. In that case it stays for the next leaders, and for
//     Engine.SweepJournals.
type journalSet struct {
	recovery.JournalPlace

	engine    *Engine
	foreign   *recovery.ForeignJournals // those of earlier leaders
	rebinding atomic.Bool               // housekeep is rebinding partitions in the background
	tidying   atomic.Bool               // housekeep is retiring journals in the background

	mu          sync.Mutex
	current     *ownJournal              // may have been closed since; see usableLocked
	creating    chan struct{}            // closed when an attempt at creation ends; nil between attempts
	failures    int                      // in a row
	retryAt     time.Time                // no journal is created earlier
	unretired   map[*ownJournal]struct{} // includes the open one
	quarantined map[string]time.Time     // by partition path: until when
}

// ownJournal is a journal that this engine has created.
type ownJournal struct {
	*journal.Writer

	created    time.Time
	remote     bool          // it is known to be on a file server
	committing atomic.Int32  // bound partitions with commits in flight
	stopped    chan struct{} // closed when the writer has stopped, after a first attempt to retire it
}

func newJournalSet(e *Engine, place recovery.JournalPlace) *journalSet {
	h := &journalSet{JournalPlace: place, engine: e, unretired: map[*ownJournal]struct{}{}, quarantined: map[string]time.Time{}}
	h.foreign = recovery.NewForeignJournals(place, e.options.Logger)
	h.foreign.Expected = e.options.Journal.Expected
	h.foreign.Producers = &e.producers
	return h
}

// usable returns the journal that partitions should be bound to. It returns nil if none is open, or
// if journaling is disabled, which an empty owner means. It makes no file call.
func (h *journalSet) usable() *ownJournal {
	if h.engine.journals.currentOwner() == "" {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.usableLocked()
}

// usableLocked returns the open journal, or nil. If the current journal has been closed, it forgets
// that one and counts a failure.
func (h *journalSet) usableLocked() *ownJournal {
	if j := h.current; j != nil && j.Err() != nil {
		h.current = nil
		// The close of a stable journal, or a deliberate one, begins a new series of failures.
		if time.Since(j.created) >= stableJournal || errors.Is(j.Err(), errJournalDisabled) {
			h.failures = 0
		}
		h.backOffLocked()
	}
	return h.current
}

func (h *journalSet) backOffLocked() {
	h.failures++
	if h.failures > immediateRetries {
		h.retryAt = time.Now().Add(retry.Delay(minJournalBackoff, maxJournalBackoff, h.failures-immediateRetries))
	}
}

// open is like usable, but first tries to create a journal if there is none. It waits for the
// creation for at most Options.journalDeadline.
func (h *journalSet) open() *ownJournal {
	h.mu.Lock()
	owner := h.engine.journals.currentOwner() // under mu, so that retireAll sees every creation
	if owner != "" && h.usableLocked() == nil && h.creating == nil && !time.Now().Before(h.retryAt) {
		done := make(chan struct{})
		if h.engine.start(func() { h.createAndRun(owner, done) }) == nil {
			h.creating = done
		}
	}
	creating := h.creating
	h.mu.Unlock()
	if creating != nil && owner != "" {
		ctx, cancel := context.WithTimeout(h.engine.ctx, h.engine.options.journalDeadline())
		defer cancel()
		_ = logdir.Await(ctx, creating) // the caller goes on unbound
	}
	return h.usable()
}

// createAndRun creates a journal, and closes the channel created when that has succeeded or failed.
// It then runs the journal's writer until the journal is closed, and retires the journal.
func (h *journalSet) createAndRun(owner string, created chan struct{}) {
	e := h.engine
	j, err := h.create(owner)
	h.mu.Lock()
	h.current = j
	h.creating = nil
	if err != nil {
		h.backOffLocked()
	} else {
		h.unretired[j] = struct{}{}
	}
	h.mu.Unlock()
	close(created)
	if err != nil {
		e.options.Logger.Warn().Err(err).Str("volume", h.Volume.ID).Msg("journal could not be created: partitions commit directly")
		return
	}
	defer close(j.stopped)
	defer context.AfterFunc(e.ctx, func() { j.Close(ErrClosed) })()
	j.Run()
	if e.isClosed() {
		return // A closed engine retires nothing. The next leaders fence the journal.
	}
	if cause := j.Err(); !errors.Is(cause, errJournalDisabled) {
		e.metrics.journalClosed.Add(e.ctx, 1, volumeAttribute(h.Volume))
		e.options.Logger.Warn().Err(cause).Str("volume", h.Volume.ID).Str("journal", j.Name()).
			Msg("journal closed: its partitions commit directly until they are bound to a new one")
	}
	_ = h.retire(j) // housekeep repeats it after an error
}

func (h *journalSet) create(owner string) (*ownJournal, error) {
	if err := h.Volume.UpgradeIdentity(); err != nil {
		return nil, err
	}
	root, err := h.Volume.OpenDir(h.Root)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	o := h.engine.options
	w, err := journal.Create(root, owner, journal.Options{
		FileBytes: o.Journal.FileBytes, MaxBytes: o.Journal.MaxBytes, Interval: o.CommitInterval, Deadline: o.journalDeadline(),
		Overlap:       func() bool { return h.engine.mayOverlap(h.Volume) },
		TrimEarly:     !h.Volume.Local,
		RecordLengths: h.engine.buffersOn(h.Volume),
		Observer:      journalObserver{h.engine, h.Volume, volumeAttribute(h.Volume)},
	})
	if err != nil {
		return nil, err
	}
	description, known := vfs.Describe(h.Volume.FS)
	remote := known && !description.Mount.Local()
	return &ownJournal{Writer: w, created: time.Now(), remote: remote, stopped: make(chan struct{})}, nil
}

// retire fences a journal whose writer has stopped, and removes it if all its entries are in synced
// segments. Otherwise the fence lets Engine.SweepJournals remove it later, although its owner is
// alive.
func (h *journalSet) retire(j *ownJournal) error {
	err := h.WithFenced(j.Name(), func(fenced *journal.Fenced) error {
		if j.Needed() {
			return nil
		}
		return fenced.Remove()
	})
	if err != nil {
		return fmt.Errorf("retire journal %s: %w", j.Name(), err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.unretired, j)
	return nil
}

func (h *journalSet) listUnretired() []*ownJournal {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Collect(maps.Keys(h.unretired))
}

// retireAll closes and retires every journal. The caller has disabled journaling, so no new one is
// created, apart from one whose creation is already under way.
func (h *journalSet) retireAll(ctx context.Context) error {
	h.mu.Lock()
	creating := h.creating
	h.mu.Unlock()
	if creating != nil {
		if err := logdir.Await(ctx, creating); err != nil {
			return err
		}
	}
	for _, j := range h.listUnretired() {
		j.Close(errJournalDisabled)
		if err := logdir.Await(ctx, j.stopped); err != nil {
			return err
		}
	}
	if len(h.listUnretired()) == 0 {
		return nil
	}
	return h.engine.blocking(ctx, h.Volume, h.retireStopped)
}

// retireStopped tries again to retire the journals for which the attempt in createAndRun has
// failed.
func (h *journalSet) retireStopped() error {
	var errs []error
	for _, j := range h.listUnretired() {
		select {
		case <-j.stopped:
			errs = append(errs, h.retire(j))
		default:
		}
	}
	return errors.Join(errs...)
}

func (h *journalSet) quarantine(path string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.quarantined[path] = time.Now().Add(quarantine)
}

// admits reports whether the partition at path may bind. It may not during its quarantine, nor if
// it has no volume (h is nil) or no TakeOptions.Path.
func (h *journalSet) admits(path string) bool {
	if h == nil || path == "" {
		return false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return !time.Now().Before(h.quarantined[path])
}

// housekeep trims the open journal, retires closed ones, and rebinds the partitions whose binding
// is outdated. It is called once a second with the partitions of the volume, and makes no file call
// itself.
func (h *journalSet) housekeep(partitions []*Partition) {
	h.mu.Lock()
	maps.DeleteFunc(h.quarantined, func(_ string, until time.Time) bool { return time.Now().After(until) })
	current := h.usableLocked()
	// The open journal is in h.unretired too, so only the others are closed.
	anyClosed := len(h.unretired) > 1 || (len(h.unretired) == 1 && current == nil)
	h.mu.Unlock()
	if current != nil {
		// Trim removes the journal's files whose entries are in synced segments. If the volume is
		// short of space, it also asks the partitions for those syncs at once.
		current.Trim(!h.Volume.HasJournalSpace())
	}
	// The same background task closes the indexes of earlier leaders' journals that takeovers have
	// stopped using.
	if anyClosed || h.foreign.HasIndexes() {
		h.engine.startUnless(&h.tidying, func() {
			h.foreign.CloseUnused(recovery.IndexLinger)
			_ = h.retireStopped() // repeated at the next call
		})
	}
	enabled := h.engine.journals.currentOwner() != ""
	var outdated []*Partition
	for _, p := range partitions {
		if p.journaling.journals == h && p.journaling.needsRebind(enabled, current) {
			outdated = append(outdated, p)
		}
	}
	if len(outdated) > 0 {
		h.engine.startUnless(&h.rebinding, func() {
			// If journaling is disabled, rebinding unbinds. If it is enabled but no journal can be
			// opened, the partitions are left as they are until a later call.
			if !enabled || h.open() != nil {
				_ = rebindAll(h.engine.ctx, outdated) // a failure ends that partition's leadership
			}
		})
	}
}
