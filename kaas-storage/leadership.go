package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
)

// This file has the ways in which a leadership stops taking appends, and the helpers that tie
// goroutines and locks to its lifetime.
//
//   - It ends for good in fail. Abandon and Handover call fail too, and then close the files.
//   - It is paused while work such as a move needs a fixed log end, and can resume.
//   - It is suspended when a commit finds no space, and serves reads until endSuspended ends it.

// Done is closed when this leadership ends; Err then says why. Reads below the high watermark work
// until Abandon or Handover.
func (p *Partition) Done() <-chan struct{} { return p.ended }

// Closed is closed once Abandon or Handover has closed every file, except those of sections that
// are not released yet.
func (p *Partition) Closed() <-chan struct{} { return p.closed }

// Err returns nil while the partition is led here, else why not: it wraps ErrFenced, ErrStalled,
// ErrStorageFull, ErrClosed or is a *StorageError.
func (p *Partition) Err() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.err
}

// leading is like Err, but also returns ErrClosed once a handover has begun, because the claim may
// be gone from then on.
func (p *Partition) leading() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.err == nil && p.handover {
		return fmt.Errorf("%s: %w", p.label, ErrClosed)
	}
	return p.err
}

// fail ends the leadership, unless it has already ended: every waiter gets err, and nothing more is
// appended or acknowledged at this epoch. Nothing is retried: after a failed sync, a second one may
// falsely succeed.
func (p *Partition) fail(err error) {
	err = logdir.AsFull(err)
	p.mu.Lock()
	first := p.err == nil
	if first {
		p.err = err
		close(p.ended)
		p.committer.failLocked(err)
		// The volume keeps inodes free for the index files of new segments, which no checkpoint
		// will make now.
		p.checkpointer.indexedLocked(p.checkpointer.dirty.segments)
		p.notifyLocked()
	}
	p.mu.Unlock()
	if !first {
		return
	}
	p.tier.stop()
	p.journaling.closeJournal(err)
	if !errors.Is(err, ErrClosed) {
		p.engine.metrics.ended.Add(p.engine.ctx, 1)
		level := zerolog.ErrorLevel
		if errors.Is(err, ErrFenced) {
			level = zerolog.WarnLevel // expected after a freeze: there is a new leader
		}
		p.logger().WithLevel(level).Err(err).Msg("leadership of partition ended")
	}
	if logdir.IsFull(err) {
		p.volume.NoteRefusal(err)
	}
	if p.onEnd != nil && !errors.Is(err, ErrClosed) {
		p.onEnd(err)
	}
}

// Abandon ends the leadership and closes everything without a sync or a manifest: for a partition
// that is fenced, failed, or being deleted. The claim stays until the next leader removes it. The
// journal of a bound partition is closed; see Unbind.
func (p *Partition) Abandon() {
	p.fail(fmt.Errorf("%s: %w", p.label, ErrClosed))
	p.engine.dispose(p)
}

// Handover ends the leadership gracefully, so that the next leader has nothing to scan or copy. It
// commits pending appends, moves the recovery point to the end, removes the claim and closes the
// partition. After an error the partition is abandoned, which is equally safe but makes the next
// takeover slower.
func (p *Partition) Handover(ctx context.Context) error {
	p.mu.Lock()
	p.handover = true
	p.volume.Bandwidth.SetUrgent(&p.committer.urgent, true) // the last commits go first when they wait for bandwidth
	p.mu.Unlock()
	p.journaling.never.Store(true) // it must not bind to a journal again
	err := p.handOver(ctx)
	p.Abandon()
	return err
}

func (p *Partition) handOver(ctx context.Context) error {
	err := p.checkpointer.maintain(ctx, func() error {
		// The partition unbinds, so that the next leader need not fence and replay a journal that
		// other partitions still use.
		if err := p.journaling.bind(ctx, nil); err != nil {
			return err
		}
		// A checkpoint is needed if the log has a tail, or the manifest is outdated in another way.
		if p.checkpointer.behindRecoveryPoint() || p.checkpointer.noteOutdated() {
			return p.checkpointer.checkpoint(ctx, func(*manifest.Manifest) {})
		}
		return p.Err()
	})
	if err != nil {
		return fmt.Errorf("hand over %s: %w", p.label, err)
	}
	// The leadership must end before the claim is removed. Otherwise a concurrent check would miss
	// the claim, and report the handover as ErrFenced.
	p.fail(fmt.Errorf("%s: %w", p.label, ErrClosed))
	if err := p.Err(); !errors.Is(err, ErrClosed) {
		return fmt.Errorf("hand over %s: %w", p.label, err)
	}
	// A takeover chooses an epoch above those in all names of the directory. The manifest's name
	// has this epoch, so it is not used again after Release has removed the claim.
	return p.engine.blocking(ctx, p.volume, p.claim.Release)
}

// close releases every handle. Sections that are still being sent keep their file open until they
// are released.
func (p *Partition) close() {
	p.work.Wait()
	p.tier.reader.close()
	p.loader.streams.Close()
	p.committer.close()
	for _, s := range *p.segments.Load() {
		s.Close()
	}
	p.claim.Close()
	_ = p.dir.Close()
	close(p.closed)
}

// spawn runs f on a goroutine that close waits for, or returns why the leadership has ended.
func (p *Partition) spawn(f func()) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.err == nil {
		p.wake()
		p.work.Go(f)
	}
	return p.err
}

// runExclusive acquires lock, a channel of capacity 1, and then runs f as runLocked does.
func (p *Partition) runExclusive(ctx context.Context, lock chan struct{}, f func() error) error {
	if err := p.acquire(ctx, lock); err != nil {
		return err
	}
	return p.runLocked(ctx, lock, f)
}

// runLocked runs f on a goroutine, and then releases the lock that the caller has acquired. If ctx
// or the leadership ends first, it returns while f continues with the lock. Despite its name, the
// caller must not hold Partition.mu.
func (p *Partition) runLocked(ctx context.Context, lock chan struct{}, f func() error) error {
	result := make(chan error, 1)
	err := p.spawn(func() {
		defer func() { <-lock }()
		result <- f()
	})
	if err != nil {
		<-lock
		return err
	}
	select {
	case err := <-result:
		return err
	case <-p.ended:
		return p.Err()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// acquire takes lock by sending to it, unless ctx or the leadership ends first. The caller releases
// it by receiving from it.
func (p *Partition) acquire(ctx context.Context, lock chan struct{}) error {
	// With a free lock and an ended context, the select below would choose at random.
	if ctx.Err() != nil {
		return cmp.Or(p.Err(), context.Cause(ctx))
	}
	select {
	case lock <- struct{}{}:
		return nil
	case <-p.ended:
		return p.Err()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// pause refuses appends until resume. The caller holds checkpointer.maintenance.
func (p *Partition) pause() error {
	if err := p.leading(); err != nil {
		return err
	}
	p.setPaused(true)
	return nil
}

// pauseAndSync refuses appends until resume, and waits until the accepted ones are synced.
func (p *Partition) pauseAndSync(ctx context.Context) error {
	p.setPaused(true)
	return p.committer.syncTo(ctx, p.logEnd.Load())
}

func (p *Partition) resume() { p.setPaused(false) }

func (p *Partition) setPaused(paused bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.paused = paused
	p.volume.Bandwidth.SetUrgent(&p.committer.urgent, paused || p.handover)
}

// suspension is the state of a leadership whose commit has found no space. Its offsets, producers
// and indexes are ahead of its files, so it never appends again. Only a new takeover lets the
// partition append. That needs space too, so this leadership serves reads until there is some.
type suspension struct {
	err error // nil while the partition is not suspended
	// urgent is set if a write that is allowed on a full volume, such as a transaction marker or a
	// move of the log start, waits for the takeover.
	urgent bool
}

// suspend handles a commit that has found no space: it fails the queued appends, and lets reads go
// on. It reports false if the leadership must end instead. That is so for any other error, on an
// unknown volume, whose space endSuspended cannot test, and if readers can see unsynced records,
// which the failure may have lost.
func (p *Partition) suspend(cause error) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	atRisk := p.committer.synced < p.watermark.Load()
	if !logdir.IsFull(cause) || p.volume.FS == nil || p.err != nil || atRisk {
		return false
	}
	err := logdir.AsFull(cause)
	p.suspended = suspension{err: err, urgent: p.essential}
	p.committer.failLocked(err)
	p.logger().Warn().Err(cause).Msg("partition serves only reads until its volume has free space")
	return true
}

// endSuspended ends each suspended leadership once the volume has space for its takeover. While the
// volume still counts as full, it ends only the urgent ones, because reads stop too if the takeover
// then fails.
func endSuspended(v *volume.Volume, partitions []*Partition) {
	// A takeover copies the partition's tail, so a trial write of that size and a margin tests for
	// its space. That is expensive, so a success also counts for all smaller sizes, and a failure
	// for all larger ones.
	largestFit := int64(0)
	smallestFailure := int64(math.MaxInt64)
	for _, p := range partitions {
		p.mu.Lock()
		s := p.suspended
		size := p.checkpointer.dirty.bytes + volume.MinMargin
		ended := p.err != nil
		p.mu.Unlock()
		if s.err == nil || ended {
			continue
		}
		if (v.Full() && !s.urgent) || size >= smallestFailure {
			continue
		}
		if size > largestFit {
			if v.TrialWrite(size) != nil {
				smallestFailure = size
				continue
			}
			largestFit = size
		}
		p.fail(fmt.Errorf("%w: %s needs a takeover after a write that found no space", ErrStorageFull, p.label))
	}
}
