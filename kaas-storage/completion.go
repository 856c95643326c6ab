package storage

import (
	"context"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
)

// lazyChecks is the number of claim checks after which a lazy takeover writes its manifest without
// waiting for an append. Only that manifest binds the partition to the journal, whose partitions
// share one claim check. Until then, a waiting consumer costs the partition a check of its own each
// second.
const lazyChecks = 3

// completion finishes a lazy takeover (TakeOptions.Lazy), which serves reads before it has written
// its manifest. That is safe as long as the partition changes nothing, because the previous
// leader's manifest still describes the log.
//
// So every commit calls await first, and so does everything that takes checkpointer.maintenance,
// the lock for changes of the manifest. The exception is the link of a snapshot, which changes
// nothing in the partition. In an idle partition, noteCheck or the removal of the takeover's
// garbage calls await.
type completion struct {
	p       *Partition
	pending atomic.Pointer[pendingManifest] // nil once the manifest is written and the claim checked
}

type pendingManifest struct {
	manifest *manifest.Manifest
	bound    *ownJournal   // the journal that the manifest names, or nil
	writing  chan struct{} // a lock of capacity 1, held during the write
	checks   atomic.Int32  // see lazyChecks
}

// postpone records the manifest that the takeover has not written.
func (c *completion) postpone(m *manifest.Manifest, bound *ownJournal) {
	c.pending.Store(&pendingManifest{manifest: m, bound: bound, writing: make(chan struct{}, 1)})
}

func (c *completion) isPending() bool { return c.pending.Load() != nil }

// await writes the takeover's manifest, unless that is done. An error other than that of ctx has
// ended the leadership.
//
// The write is harmless even if this leader has been fenced meanwhile. It creates only the manifest
// of this epoch, and a successor's manifest has a higher one. The claim check that follows then
// fails.
func (c *completion) await(ctx context.Context) error {
	pending := c.pending.Load()
	p := c.p
	if pending == nil {
		return nil
	}
	return p.runExclusive(ctx, pending.writing, func() error {
		if !c.isPending() { // another caller has written it during the wait for the lock
			return nil
		}
		if err := p.volume.RetryWhenFull(func() error { return p.checkpointer.withDeadline(c.write) }); err != nil {
			p.fail(err)
			return p.Err()
		}
		p.journaling.use(pending.bound)
		c.pending.Store(nil)
		return nil
	})
}

// write stores the pending manifest, and then checks the claim. Each of the two steps restarts the
// deadline of watch.
func (c *completion) write(watch *logdir.Watchdog) error {
	watch.Begin()
	size, err := c.pending.Load().manifest.Write(c.p.dir)
	if err != nil {
		return err
	}
	c.p.mu.Lock()
	c.p.checkpointer.stored.bytes = int64(size)
	c.p.mu.Unlock()
	watch.Begin()
	return c.p.claim.Check()
}

// noteCheck counts a claim check that was made without a commit, and starts the write of the
// manifest at lazyChecks. If the manifest names no journal, writing it would save no check, so
// nothing is counted.
func (c *completion) noteCheck() {
	pending := c.pending.Load()
	if pending == nil || pending.bound == nil {
		return
	}
	checks := pending.checks.Add(1)
	if checks == lazyChecks {
		_ = c.p.spawn(func() { _ = c.await(c.p.engine.ctx) }) // the leadership's end reports an error
	}
}
