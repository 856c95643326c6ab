package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
)

// parallelRebinds bounds the partitions that rebind at once. Each syncs its segment and writes its
// manifest, and commits must still get their share of the file server.
const parallelRebinds = 8

// journaling is a partition's relation to the journals of its volume. A partition is bound while its
// manifest names a journal. Its commits may then be acknowledged after a sync and a claim check of
// that journal, which many partitions share.
//
// That is safe because of one invariant: a partition uses a journal only while every later leader is
// certain to read a manifest that names it. Such a leader fences the journal, and replays its entries.
type journaling struct {
	p        *Partition
	journals *journalSet // nil without a volume
	path     string      // names the partition in journal entries; empty if it never binds

	// binding is set after a manifest that names the journal was written and the partition's claim
	// checked, and cleared before any other manifest is written.
	binding atomic.Pointer[binding]
	named   atomic.Bool // the manifest names a journal; unlike binding, it stays set during a rebind
	never   atomic.Bool // the partition must not bind again: Unbind or Handover was called
}

// binding is one period in which a partition uses a journal. It is compared by address, so that
// confirm notices any rebind, even one that ends at the same journal.
type binding struct{ journal *ownJournal }

// Unbind makes the partition independent of the journal for the rest of this leadership. Call it
// before Abandon in a planned release of the partition: abandoning a bound partition closes the
// journal, and all other partitions have to bind again. Handover and Move unbind by themselves.
func (p *Partition) Unbind(ctx context.Context) error {
	if err := context.Cause(ctx); err != nil {
		return fmt.Errorf("unbind %s: %w", p.label, err)
	}
	p.journaling.never.Store(true)
	if err := p.journaling.rebind(ctx); err != nil {
		return fmt.Errorf("unbind %s: %w", p.label, err)
	}
	return nil
}

func (j *journaling) mayBind() bool {
	return !j.never.Load() && j.journals.admits(j.path)
}

// needsRebind reports whether the partition's binding differs from what it should be. enabled says
// whether the engine's journal is switched on. current is the open journal of the partition's
// journalSet, or nil if there is none.
func (j *journaling) needsRebind(enabled bool, current *ownJournal) bool {
	select {
	case <-j.p.ended:
		return false
	default:
	}
	if j.p.completion.isPending() {
		return false // a lazy takeover has yet to write its manifest, and binds with that write
	}
	if !enabled || !j.mayBind() {
		return j.named.Load()
	}
	b := j.binding.Load()
	return b == nil || b.journal != current
}

// rebind binds the partition to the journal that is usable now, or to none.
func (j *journaling) rebind(ctx context.Context) error {
	return j.p.checkpointer.maintain(ctx, func() error {
		var next *ownJournal
		if j.mayBind() {
			next = j.journals.usable()
		}
		return j.bind(ctx, next)
	})
}

// bind changes the journal that the manifest names; nil is none. The caller holds
// checkpointer.maintenance. The order of the steps keeps the invariant:
//
//  1. Stop using the old journal, even for claim checks: a new leader that reads the next manifest
//     does not fence it. Commits that have already chosen the old journal are below the log end of
//     the checkpoint, so step 2 makes them durable without it.
//  2. The checkpoint syncs the segments, writes the manifest, and checks the partition's claim.
//  3. Use the next journal. Because that check succeeded, every later leader reads this manifest.
func (j *journaling) bind(ctx context.Context, next *ownJournal) error {
	if b := j.binding.Load(); b != nil && b.journal == next {
		return nil
	}
	if next == nil && j.p.checkpointer.manifest.Journal == nil {
		return nil
	}
	j.binding.Store(nil)
	if err := j.p.checkpointer.checkpoint(ctx, func(m *manifest.Manifest) { m.Journal = next.reference(j.path) }); err != nil {
		return err
	}
	j.use(next)
	return nil
}

// use lets commits use next, which is nil for no journal. The caller has written a manifest that
// names next, and has checked the claim afterwards.
func (j *journaling) use(next *ownJournal) {
	j.named.Store(next != nil)
	if next != nil {
		j.binding.Store(&binding{next})
	}
}

// reference is what a manifest says about the journal, nil for a nil journal.
func (j *ownJournal) reference(partition string) *manifest.JournalReference {
	if j == nil {
		return nil
	}
	return &manifest.JournalReference{Name: j.Name(), Partition: partition}
}

// closeJournal closes the journal of a partition whose leadership has ended while it was bound. The
// partition's entries must stay for its next leader, so the journal could no longer be trimmed, and
// that leader will fence it anyway. A partition that closes the journal by a failure of its own is
// quarantined, which keeps it unbound for a while, so that it cannot close the next journal too.
func (j *journaling) closeJournal(cause error) {
	b := j.binding.Load()
	if b == nil {
		return
	}
	first := b.journal.Close(fmt.Errorf("leadership of %s ended: %w", j.p.label, cause))
	if first && !errors.Is(cause, ErrClosed) && !errors.Is(cause, ErrFenced) {
		j.journals.quarantine(j.path)
	}
}

// rebindAll rebinds the busiest partitions first. It ignores those whose leadership has ended.
func rebindAll(ctx context.Context, partitions []*Partition) error {
	order := newRecency(partitions)
	order.sort()
	errs := make([]error, len(partitions))
	var rebinds errgroup.Group
	rebinds.SetLimit(parallelRebinds)
	for i, p := range order {
		rebinds.Go(func() error {
			if err := p.journaling.rebind(ctx); p.Err() == nil {
				errs[i] = err
			}
			return nil
		})
	}
	_ = rebinds.Wait()
	return cmp.Or(errs...)
}

// confirm is Partition.Confirm for a bound partition: it lets a check of the journal's claim stand
// in for one of the partition's own. If confirmed is false without an error, the journal has proved
// nothing, and the caller checks the partition's claim.
func (j *journaling) confirm(ctx context.Context, notBefore time.Time) (confirmed bool, err error) {
	b := j.binding.Load()
	if b == nil {
		return false, nil
	}
	if b.journal.Confirm(ctx, notBefore) != nil {
		return false, context.Cause(ctx)
	}
	// The check counts only if the manifest named the journal throughout. Otherwise a new leader
	// may have taken over without fencing that journal.
	return j.binding.Load() == b, nil
}
