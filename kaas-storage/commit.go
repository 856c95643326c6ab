package storage

import (
	"context"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// This file has the steps of one commit. The committer runs them in this order, and its comment has
// the invariants:
//
//   - store, the first stage, writes a group of appends.
//   - confirm, the second stage, waits until the group is durable and a claim check has passed.
//   - publishLocked shows the group to readers, and acknowledges it.
//
// A direct commit is one that does not copy its group into the journal. The window is the volume's
// limit on the bytes of large commits in flight.

// commitKind is the way in which a commit ends. planLocked chooses it.
//
//	kind          store, after the write   confirm waits for                 committer.synced
//	withoutSync   does nothing more        nothing                           stays
//	ownClaim      syncs the segments       a check of the partition's claim  advances
//	journalClaim  syncs the segments       a check of the journal's claim    advances
//	journaled     appends to the journal   the journal's sync and check      stays
//
// The journal's claim can stand for the partition's, because a takeover of a bound partition fences
// the journal too before it reads the log. One check then serves many partitions.
type commitKind int

const (
	// withoutSync publishes after the write, with neither a sync nor a claim check.
	// Config.FlushMessages above 1 allows it.
	withoutSync commitKind = iota
	// ownClaim syncs the segments and checks the partition's claim.
	ownClaim
	// journalClaim syncs the segments, and shares a check of the journal's claim.
	journalClaim
	// journaled leaves the segment unsynced, and shares a sync and a check of the journal.
	journaled
)

// commit is one group on its way to the disk.
type commit struct {
	kind    commitKind
	group   *commitGroup // nil if only a sync is due, so never for withoutSync or journaled
	journal *ownJournal  // the open journal that the partition is bound to, or nil
	began   time.Time
	entry   *journal.Commit   // the group's journal entry; nil if it is not journaled, or was refused
	turn    *bandwidth.Commit // its share of the window, or nil; see enterWindow

	// Guarded by Partition.mu.
	ended  bool // the second stage is over
	repeat bool // the journal has refused the group or failed, so it needs a direct commit
}

// store is the first stage of a commit. It writes the group, and then, depending on the commit's
// kind, syncs all that is written or copies the group into the journal.
func (c *committer) store(next *commit) (err error) {
	defer func() {
		// A commit leaves the window when its bytes are no longer on their way to the server. The
		// journal has yet to send those of an entry, so such a commit stays until committer.finish.
		if next.entry == nil {
			synced := err == nil && next.kind != journaled
			c.leaveWindow(next, synced)
		}
	}()
	if err := c.enterWindow(next); err != nil {
		return err
	}
	if next.kind == journaled {
		return c.storeJournaled(next)
	}
	return c.withPermit(c.watch, func() error {
		if err := c.writeDirect(next); err != nil {
			return err
		}
		if next.kind == withoutSync {
			return nil
		}
		return c.syncWritten()
	})
}

// writeDirect writes the group, unless there is none or an attempt to journal it has written it.
func (c *committer) writeDirect(next *commit) error {
	g := next.group
	if g == nil || g.inSegment {
		return nil
	}
	if err := c.writeGroup(g, next.kind); err != nil {
		return err
	}
	c.releaseBuffers(g)
	return nil
}

// confirm is the second stage of a commit. If durable is false without an error, the journal has not
// stored the group, and the commit must be repeated directly. If only a check of the journal's claim
// fails, the partition's own claim decides.
//
// The journal has its own deadline, so a wait for it needs no watchdog and no permit.
func (c *committer) confirm(stored *commit) (durable bool, err error) {
	switch stored.kind {
	case withoutSync:
		return true, nil
	case journaled:
		return stored.entry != nil && stored.entry.Wait() == nil, nil
	case journalClaim:
		if stored.journal.Check(c.p.engine.ctx) == nil {
			return true, nil
		}
	case ownClaim:
	}
	// Checks overlap with each other and with the writer, so each needs a watchdog of its own.
	watch := c.spareWatch.Swap(nil)
	if watch == nil {
		watch = c.newWatchdog()
	}
	defer c.spareWatch.Store(watch)
	return true, c.withPermit(watch, c.checkClaim)
}

func (c *committer) checkClaim() error {
	p := c.p
	began := time.Now()
	if err := p.claim.Check(); err != nil {
		return err
	}
	p.engine.metrics.check(p.engine.ctx, p.volume, time.Since(began))
	p.checks.succeeded(began)
	return nil
}

// withPermit runs calls with a permit, which is one of the volume's limited places for concurrent
// file calls. The watchdog covers the wait for the permit too.
func (c *committer) withPermit(watch *logdir.Watchdog, calls func() error) error {
	watch.Begin()
	defer watch.End()
	if err := c.p.enterVolume(); err != nil {
		return err
	}
	defer c.p.volume.Leave()
	return calls()
}

// publishLocked makes the result of a commit visible.
func (c *committer) publishLocked(done *commit) {
	p := c.p
	g := done.group
	if g != nil {
		c.publishGroupLocked(g)
		p.engine.metrics.commit(p.engine.ctx, done.kind, time.Since(done.began), g.bytes)
	}
	switch done.kind {
	case withoutSync:
		c.unsynced.bytes += g.bytes
		c.unsynced.records += g.records
		c.unsynced.unjournaled = true
		c.scheduleSyncLocked()
		return
	case ownClaim, journalClaim:
		// The sync has also covered the groups that earlier commits published unsynced.
		c.synced = p.watermark.Load()
		c.finishSyncWaitsLocked(nil)
	case journaled:
		// synced stays: only the journal has the group durably. Checkpoints, removal, compaction,
		// moves and the trimming of the journal need the segment itself to be durable.
	}
	c.noteDurableLocked()
	p.checkpointer.startIfDueLocked()
}

// publishGroupLocked moves the watermark past the oldest group, and wakes its producers.
//
// The order of the stores matters, because readers take no lock. End is the offset, and Committed
// the byte position, up to which they may read. One that saw the new End with the old Committed
// would find no bytes for a readable offset. Reaching is a copy of End that is stored first: a
// read_committed read uses it to learn whether Committed goes past the last stable offset. With an
// old Reaching, it could return the records of an open transaction.
func (c *committer) publishGroupLocked(g *commitGroup) {
	p := c.p
	p.volume.Space.Written.Add(g.bytes)
	c.groups = slices.Delete(c.groups, 0, 1)
	g.segment.Modified.Store(p.checkpointer.dirty.last.UnixMilli())
	g.segment.Reaching.Store(g.end)
	g.segment.Committed.Store(g.position + g.bytes)
	g.segment.End.Store(g.end)
	p.watermark.Store(g.end)
	p.transactions.Advance(g.end)
	g.finish(nil)
	p.notifyLocked()
}

// storeJournaled writes or buffers the group without a sync, and copies it into the journal. If the
// journal refuses the group, next.entry stays nil, and confirm asks for a direct commit.
func (c *committer) storeJournaled(next *commit) error {
	p := c.p
	g := next.group
	if err := c.withPermit(c.watch, func() error { return c.writeGroup(g, journaled) }); err != nil {
		return err
	}
	entry := journal.Entry{Partition: p.journaling.path, Epoch: int32(p.claim.Epoch), End: g.end}
	next.entry = next.journal.Append(journalSource{p}, entry, g.buffers)
	c.releaseBuffers(g) // not before the copy: the callers of Append then reuse them
	return nil
}

// journalSource lets a journal ask a partition to sync its segments. The journal can remove one of
// its files only when the records of all entries in it are in synced segments.
type journalSource struct{ p *Partition }

func (s journalSource) Synced() int64 {
	synced, _ := s.p.committer.progress()
	return synced
}

func (s journalSource) SyncTo(ctx context.Context, offset int64) error {
	// A partition that was handed over has synced everything, and then ended.
	if err := s.p.committer.syncTo(ctx, offset); err != nil && s.Synced() < offset {
		return err
	}
	return nil
}

// measureIfDue asks for the free space if much has been written since the last time. Housekeeping does
// that only once a second, and a fast producer could use up the margin of free space in less.
func (c *committer) measureIfDue() {
	v := c.p.volume
	if !v.MeasureDue() {
		return
	}
	_ = c.withPermit(c.watch, func() error { // housekeeping measures too, and logs a failure
		_, err := v.Measure()
		return err
	})
}
