package storage

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
)

// commitBound commits for a bound partition: through the journal if that saves calls, and else
// directly. shared says that another partition of the journal is committing too.
func (p *Partition) commitBound(watch *watchdog, j *ownJournal, g *commitGroup) error {
	shared := j.committing.Add(1) > 1
	defer j.committing.Add(-1)
	o := &p.engine.options
	if (shared || o.Journal.Always || o.CommitInterval > 0) && p.mayJournal(g) {
		if done, err := p.commitJournaled(watch, j, g); done || err != nil {
			return err
		}
	}
	if !shared && !j.remote {
		j = nil // a check that asks no server is cheaper than sharing one
	}
	return p.commitDirect(watch, j, g)
}

// mayJournal reports whether g may be acknowledged without a sync of its segment.
func (p *Partition) mayJournal(g *commitGroup) bool {
	if g == nil || g.bytes > p.engine.options.Journal.MaxGroupBytes {
		return false
	}
	// A roll syncs, so that one segment at most waits for a trim, and so that compaction, which only
	// reads below synced offsets, can take the segment before.
	if g.position == 0 && (p.lastWritten != nil || p.config.Load().Compact) {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	// A replay stops at the first record that is neither synced nor journaled.
	return !p.unsynced.unjournaled && len(p.syncWaits) == 0 && p.volume.hasJournalRoom()
}

// commitJournaled writes the segment without a sync, and waits for the journal. If done is false
// without an error, the journal has refused or failed, and the group is written but not synced.
func (p *Partition) commitJournaled(watch *watchdog, j *ownJournal, g *commitGroup) (done bool, err error) {
	if err := p.withPermit(watch, func() error { return p.writeGroup(watch, g, false) }); err != nil {
		return false, err
	}
	watch.end() // the journal has its own deadline
	entry := journal.Entry{Partition: p.journaling.path, Epoch: int32(p.claim.epoch), End: g.end}
	commit := j.Append(journalSource{p}, entry, g.buffers)
	p.releaseBuffers(g) // only now: a producer with acks=1 reuses them
	if commit == nil {
		return false, nil
	}
	if done = commit.Wait() == nil; done {
		p.publishJournaled(g)
	}
	return done, nil
}

// publishJournaled moves the watermark, but not Partition.synced: checkpoints, removal, compaction,
// moves and trimming all need the segment itself to be durable.
func (p *Partition) publishJournaled(g *commitGroup) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.err != nil {
		return
	}
	p.unsynced.bytes, p.unsynced.records = 0, 0
	p.publishLocked(g)
	p.engine.metrics.commitPaths.Add(p.engine.ctx, 1, journaledPath...)
	p.checkpointIfDueLocked()
}

// confirmByJournal is Confirm for a bound partition. If confirmed is false without an error, the
// partition's own claim decides.
func (p *Partition) confirmByJournal(ctx context.Context, notBefore time.Time) (confirmed bool, err error) {
	b := p.journaling.binding.Load()
	if b == nil {
		return false, nil
	}
	if b.journal.Confirm(ctx, notBefore) != nil {
		return false, context.Cause(ctx)
	}
	// The check counts only if the manifest named the journal throughout.
	return p.journaling.binding.Load() == b, nil
}

// journalSource is a partition as trimming sees it.
type journalSource struct{ p *Partition }

func (s journalSource) Synced() int64 {
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	return s.p.synced
}

func (s journalSource) SyncTo(ctx context.Context, offset int64) error {
	// A partition that was handed over has synced everything, and then ended.
	if err := s.p.syncTo(ctx, offset); err != nil && s.Synced() < offset {
		return err
	}
	return nil
}
