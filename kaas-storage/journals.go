package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
)

// JournalDir is the name of the directory that holds the journals of a volume. It is never removed.
const JournalDir = journal.Dir

// JournalOptions tune the journal, which Engine.EnableJournal switches on. The zero value has the
// defaults.
type JournalOptions struct {
	// MaxBytes is the size of a journal at which commits bypass it. Zero means 128 MiB.
	MaxBytes int64
	// FileBytes is the size of one journal file. Zero means an eighth of MaxBytes. On a file server, a
	// short journal has smaller files.
	FileBytes int64
	// MaxGroupBytes is the size above which a commit bypasses the journal. Zero means 32 KiB, and
	// the maximum is 4 MiB.
	MaxGroupBytes int64
	// Always also journals a commit that has no other commit to share the write with.
	Always bool
	// BufferBytes bounds the memory of the write buffers, in which journaled batches wait for up to
	// a minute before they go to their segments. Zero means no buffers, and local disks have none.
	//
	// Buffers shorten a failover. A killed process writes back each dirty file before its sockets
	// close, and only then do others notice its death. With buffers, few files are dirty.
	//
	// A buffered batch has no space in its segment yet, so the takeover that replays it needs space
	// even on a full volume. A VolumeOptions.Reserve of 4 MiB or more therefore grows by this size
	// for each broker of Options.Cluster, and no more is buffered than the reserve covers.
	BufferBytes int64
	// Expected reports whether the directory of a partition should exist, by its volume's id and its
	// path below TakeOptions.JournalRoot. While such a directory is missing, a sweep keeps the journals
	// with its records. nil: a missing directory was deleted.
	Expected func(volume, partition string) bool
}

// These are the defaults of JournalOptions, and the limit of its FileBytes.
const (
	defaultJournalBytes      = 128 << 20
	defaultJournalGroupBytes = 32 << 10
	// defaultJournalFiles is how many files of the default size fit into MaxBytes.
	defaultJournalFiles = 8
	// minJournalFiles is how many files must fit into MaxBytes. The current file is never trimmed,
	// so there must be room for another.
	minJournalFiles = 2
)

func (o JournalOptions) withDefaults() JournalOptions {
	if o.MaxBytes <= 0 {
		o.MaxBytes = defaultJournalBytes
	}
	if o.FileBytes <= 0 {
		o.FileBytes = o.MaxBytes / defaultJournalFiles
	}
	o.FileBytes = min(o.FileBytes, o.MaxBytes/minJournalFiles)
	if o.MaxGroupBytes <= 0 {
		o.MaxGroupBytes = defaultJournalGroupBytes
	}
	o.MaxGroupBytes = min(o.MaxGroupBytes, journal.MaxBatchBytes)
	return o
}

// journals is the engine's switch for the journal, and its journalSet for each place. A place is a
// volume and a root directory on it: see TakeOptions.JournalRoot.
type journals struct {
	mu        sync.Mutex
	owner     string // the argument of EnableJournal; empty while the journal is disabled
	places    map[recovery.JournalPlace]*journalSet
	takeovers map[chan struct{}]struct{} // under way; each channel is closed at the end
}

// EnableJournal lets the partitions that have a TakeOptions.Path share a journal on each volume.
// owner, of at most 64 letters, digits and hyphens, identifies this process to SweepJournals.
//
// A partition is bound to a journal while its manifest names it. Its commits may then sync that
// journal and check the journal's claim, instead of its own segment and claim. Each later takeover
// binds its partition, and partitions that are led already are bound in the background.
func (e *Engine) EnableJournal(owner string) {
	e.journals.mu.Lock()
	defer e.journals.mu.Unlock()
	e.journals.owner = owner
}

// DisableJournal unbinds every partition that is led here, and removes this engine's journals
// unless a partition whose leadership has ended needs them. After an error the unbinding goes on in
// the background, and the call can be repeated.
func (e *Engine) DisableJournal(ctx context.Context) error {
	if err := context.Cause(ctx); err != nil {
		return fmt.Errorf("disable journal: %w", err)
	}
	e.journals.mu.Lock()
	e.journals.owner = ""
	takeovers := slices.Collect(maps.Keys(e.journals.takeovers))
	e.journals.mu.Unlock()
	// A takeover that is under way may have chosen a journal already. Its partition would be
	// missing from the snapshot below, and stay bound.
	for _, done := range takeovers {
		if err := logdir.Await(ctx, done); err != nil {
			return fmt.Errorf("disable journal: %w", err)
		}
	}
	// Without an owner no journal is usable, so rebinding unbinds.
	if err := rebindAll(ctx, e.snapshot().all); err != nil {
		return fmt.Errorf("disable journal: %w", err)
	}
	var errs []error
	for _, set := range e.journals.list() {
		errs = append(errs, set.retireAll(ctx))
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("disable journal: %w", err)
	}
	return nil
}

// enableOnce enables the journal unless it has an owner already, and returns the owner.
func (j *journals) enableOnce(owner string) string {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.owner = cmp.Or(j.owner, owner)
	return j.owner
}

func (j *journals) currentOwner() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.owner
}

// beginTakeover registers a takeover that may bind to a journal, so that DisableJournal waits for
// it. Call end when the engine knows the partition, or when the last file call of a failed attempt
// has returned.
func (j *journals) beginTakeover() (end func()) {
	done := make(chan struct{})
	j.mu.Lock()
	defer j.mu.Unlock()
	j.takeovers[done] = struct{}{}
	return sync.OnceFunc(func() {
		j.mu.Lock()
		defer j.mu.Unlock()
		delete(j.takeovers, done)
		close(done)
	})
}

// journalsAt returns the journalSet of a place, and creates it on first use. It returns nil for
// Engine.unnamed, the placeholder volume without a file system.
func (e *Engine) journalsAt(v *volume.Volume, root string) *journalSet {
	if v.FS == nil {
		return nil
	}
	place := recovery.JournalPlace{Volume: v, Root: cmp.Or(root, ".")}
	e.journals.mu.Lock()
	defer e.journals.mu.Unlock()
	if e.journals.places[place] == nil {
		e.journals.places[place] = newJournalSet(e, place)
	}
	return e.journals.places[place]
}

func (j *journals) list() []*journalSet {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Collect(maps.Values(j.places))
}

// SweepJournals removes the journals below root on a volume that are closed, or whose owner is
// dead, once no takeover can need them. root is as TakeOptions.JournalRoot. left counts the
// journals that remain, open ones included.
//
// Any process may sweep at any time. If dead wrongly reports a live owner, that owner's journal is
// fenced and it has to create another, but no record is lost.
func (e *Engine) SweepJournals(ctx context.Context, v *Volume, root string, dead func(owner string) bool) (left int, err error) {
	set := e.journalsAt(v.core, root)
	if set == nil {
		return 0, nil
	}
	var remaining int
	err = e.blocking(ctx, v.core, func() (err error) {
		remaining, err = set.foreign.Sweep(ctx, dead)
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("sweep journals of volume %s: %w", v.ID(), err)
	}
	return remaining, nil
}
