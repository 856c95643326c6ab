package storage

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// checkpointBytes is how much is appended before the recovery point moves, at least; it bounds what
// a takeover scans and copies. A checkpoint makes four calls that wait for the disk's journal, as
// many as eight commits of 2 MiB: half as much would cost twice the share of a busy log. Twice as
// much makes recovery slower.
const checkpointBytes = 16 << 20

// frozen is the state of a partition at one log end, taken under one lock.
type frozen struct {
	end       int64
	own       ownEnd
	segments  []*segment
	producers []producer
	epochs    leaderEpochs
	dirty     dirtyBytes
	mirror    storedMirror
}

func (p *Partition) freeze() frozen {
	now := p.now().UnixMilli()
	p.mu.Lock()
	defer p.mu.Unlock()
	age := p.Config().ProducerExpiry
	p.transactions.forget(p.producers.expire(now, age.Milliseconds()))
	maps.DeleteFunc(p.unverified, func(_ int64, u unverified) bool { return time.Since(u.at) >= age })
	for _, s := range *p.segments.Load() {
		if p.grows(s) {
			s.index.mark() // here, where nothing is appended: an append above the log end may be newer and hide what is below
		}
	}
	return frozen{
		end:       p.logEnd.Load(),
		own:       p.lastOwn,
		segments:  *p.segments.Load(),
		producers: p.producers.snapshot(),
		epochs:    slices.Clone(p.epochs),
		dirty:     p.dirty,
		mirror:    p.mirror.state,
	}
}

// grows: the files may lack index entries below the log end. Those of closed segments and of
// compaction do not. The caller holds maintenance.
func (p *Partition) grows(s *segment) bool {
	return s.epoch == p.claim.epoch && s.base >= p.manifest.RecoverySegment && !s.compacted()
}

// checkpointIfDueLocked starts a checkpoint off the commit path when enough was appended.
func (p *Partition) checkpointIfDueLocked() {
	if p.dirty.bytes >= min(p.dirty.limit, p.volume.space.tailLimit()) {
		p.startCheckpointLocked()
	}
}

// checkpointBackoff is the time after a checkpoint that has found no space before the next one.
const checkpointBackoff = 3 * time.Second

func (p *Partition) mayCheckpointLocked() bool {
	return !p.dirty.checkpointed && p.err == nil && !p.handover && p.suspended.err == nil && !time.Now().Before(p.dirty.retryAt)
}

func (p *Partition) startCheckpointLocked() {
	if !p.mayCheckpointLocked() {
		return
	}
	p.dirty.checkpointed = true
	p.work.Go(func() {
		err := p.lockMaintenance(p.engine.ctx)
		if err == nil {
			err = p.checkpoint(p.engine.ctx, func(*manifest) {}) // the leadership's end or the volume reports an error
			p.unlockMaintenance()
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.dirty.checkpointed = false
		if err != nil {
			p.dirty.retryAt = time.Now().Add(checkpointBackoff)
		}
	})
}

// checkpoint moves the recovery point to the log end as it is now, and writes the manifest with a
// change of the caller's. The order:
//
//  1. freeze the state at the log end;
//  2. wait until everything below it is synced and checked: a recovery point beyond that would hide
//     a torn tail from the scan; then see that its files still exist;
//  3. write and sync the index entries below it: a taker does not look at the log below the point
//     again;
//  4. write the manifest under one's own epoch, synced with its name;
//  5. check the claim: only then may the caller rely on the change, remove files, or answer.
//
// The caller holds maintenance. The end of ctx ends the wait of step 2 and nothing else: an error
// after it means that the change may or may not be on disk, and ends the epoch; but see
// persistOrFail.
func (p *Partition) checkpoint(ctx context.Context, change func(*manifest)) error {
	state := p.freeze()
	if err := p.committer.syncTo(ctx, state.end); err != nil {
		return err
	}
	if err := p.checkFiles(ctx, state); err != nil {
		return err
	}
	return p.persistOrFail(state, change)
}

// withDeadline makes file calls with a permit of the volume. One that hangs ends the leadership.
func (p *Partition) withDeadline(calls func(*watchdog) error) error {
	watch := newWatchdog(p.engine.options.IODeadline, func() {
		p.fail(fmt.Errorf("checkpoint of %s: %w", p.label, ErrStalled))
	})
	defer watch.end()
	if err := p.enterVolume(); err != nil {
		return err
	}
	defer p.volume.leave()
	return calls(watch)
}

func (p *Partition) persist(watch *watchdog, state frozen, change func(*manifest)) error {
	if err := p.persistIndexes(watch, state); err != nil {
		return err
	}
	m := p.nextManifest(state)
	change(m)
	m.LeaderEpochs = m.LeaderEpochs.trim(m.LogStart)
	m.pruneFiles()
	watch.begin()
	size, err := m.write(p.dir)
	if err != nil {
		return err
	}
	watch.begin()
	began := time.Now()
	if err := p.claim.check(); err != nil {
		return err
	}
	p.checks.succeeded(began)
	p.checkpointed(m, state, size)
	return nil
}

// persistIndexes lets reads use a new index file only after its name is synced: a crash of the file
// server could remove the file until then, and a read would report that as damage.
func (p *Partition) persistIndexes(watch *watchdog, state frozen) error {
	var written []func()
	for _, s := range state.segments {
		if !p.grows(s) || s.base >= state.end {
			continue
		}
		watch.begin()
		publish, made, err := s.writeIndexes(state.end)
		p.newIndexes = p.newIndexes || made
		if isFull(err) { // the next attempt writes all of these entries again
			return fmt.Errorf("%w: %w", err, vfs.ErrNotReplaced)
		}
		if err != nil {
			return err
		}
		written = append(written, publish)
	}
	if p.newIndexes {
		watch.begin()
		if err := p.dir.Sync(); err != nil {
			return &StorageError{Op: "sync directory", Path: p.dir.Path(), Err: err}
		}
		p.newIndexes = false
	}
	for _, publish := range written {
		publish()
	}
	return nil
}

func (p *Partition) nextManifest(state frozen) *manifest {
	m := *p.manifest
	m.Chain = slices.Clone(p.manifest.Chain)
	m.RecoveryPoint = state.end
	m.LeaderEpochs = state.epochs
	m.Producers = state.producers
	m.Mirror = state.mirror
	m.Synced, m.Aborted = 0, abortedSums{}.add(state.segments, state.end)
	if s := state.own.segment; s != nil {
		m.RecoverySegment = s.base
		m.Recovery = s.index.counts()
		m.Recovery.ValidBytes = state.own.size
		m.Recovery.AbortedEntries = s.aborted.count()
	}
	return &m
}

func (p *Partition) checkpointed(m *manifest, state frozen, size int) {
	p.manifest = m
	p.tier.view.Store(new(m.tiers()))
	p.mu.Lock()
	defer p.mu.Unlock()
	p.epochs = p.epochs.trim(m.LogStart)
	p.mirror.storedCaughtUp = m.Mirror.CaughtUp
	p.dirty.bytes -= state.dirty.bytes
	p.indexedLocked(state.dirty.segments)
	p.dirty.limit = max(p.volume.longestTail(), 4*int64(size))
}

// shortenTail moves the recovery point if the free space has become too small for the tail. On a
// full volume no tail is left, except where appends go on.
func (p *Partition) shortenTail() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dirty.bytes > 0 && p.volume.Full() && !p.essential {
		p.startCheckpointLocked()
	}
	p.checkpointIfDueLocked()
}
