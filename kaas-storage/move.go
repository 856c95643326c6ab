package storage

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// MoveOptions describe the move of a partition to another volume.
type MoveOptions struct {
	Volume *Volume // the target; the old directory records its ID
	// Dir is an empty directory on the target, which must be durable, as must its parents. Its name
	// must contain this leader's epoch, so that no other move uses it. Move closes it.
	Dir vfs.Dir
	// BytesPerSecond throttles the copy while the partition is served. Zero means no limit. The
	// last phase exceeds it if appends arrive faster.
	BytesPerSecond int64
	// Progress receives the copied and the total bytes. It must not block, and may be nil.
	Progress func(copied, total int64)
}

// A move copies in rounds, each of which copies what was appended during the one before. It ends
// with a pause, in which it refuses appends and copies the rest. These constants bound both; see
// copyServed.

const (
	// fewBytes is how much may be left to copy in the pause.
	fewBytes = 1 << 20
	// mostPaused replaces fewBytes once an unthrottled round fails to halve what is left.
	mostPaused = 16 << 20
	// maxPause ends a move whose copy in the pause takes too long; the partition stays in service.
	maxPause = 5 * time.Second
	// maxBehind is how many rounds in a row may fail to halve what is left.
	maxBehind = 10
)

// errTooFast ends a move that would never end.
var errTooFast = errors.New("producers append faster than the target volume takes the copy")

// errLongPause ends a move that would block producers for too long.
var errLongPause = fmt.Errorf("the last step of the move took more than %v: %w", maxPause, ErrStalled)

// Move copies the partition to another volume while it is served. For the last part it refuses
// appends with ErrClosed, which is retriable, and then it ends this leadership. Reads work until
// Abandon. The next leader takes over the target directory.
//
// If Move fails and Err is nil, the partition is served as before, and the caller removes the copy
// with DestroyPartition. If Err is not nil, take over the old directory again: Take reports whether
// the partition has moved after all.
//
// Errors: ErrStorageFull (the target), ErrStalled, ErrFenced, ErrClosed, *StorageError, and that of
// ctx.
//
// Why it is safe: the copy has a unique name, and no leader until the old directory points to it.
// The atomic step renames the claim in the old directory to the pointer, a name that says where the
// copy is. A concurrent takeover removes the same claim, so only one of the two succeeds.
//
// If the removal is first, the rename fails and the copy is garbage. The new leader has every
// record, because all acknowledged records are in the old directory.
//
// If the rename is first, the copy is synced and complete, and this leadership has already ended.
// The takeover lists the directory again after it has removed the claims, finds the pointer, and
// gives up.
//
// A frozen process does no harm when it resumes: its claim is gone, so its rename fails. A move can
// be interrupted at any point. A server crash may undo the rename until it is synced, so Move
// reports success only after the sync, and a takeover syncs the pointer before following it
// (Listing.CheckPresent).
func (p *Partition) Move(ctx context.Context, o MoveOptions) error {
	if o.Dir == nil {
		return fmt.Errorf("move %s: MoveOptions.Dir is nil", p.label)
	}
	if o.Volume == nil || o.Volume.core == nil {
		return errors.Join(fmt.Errorf("move %s: MoveOptions.Volume must come from OpenVolume", p.label), o.Dir.Close())
	}
	m := &mover{p: p, o: o, target: o.Volume.core, began: time.Now(), credit: pace.EmptyBucket(), copies: make(map[string]*fileCopy)}
	err := m.move(ctx)
	m.close()
	if err != nil {
		return fmt.Errorf("move %s to volume %s: %w", p.label, m.target.ID, err)
	}
	return nil
}

// mover is one move of one partition. One goroutine uses it.
type mover struct {
	p      *Partition
	o      MoveOptions
	target *volume.Volume
	began  time.Time
	copies map[string]*fileCopy // by file name
	copied int64                // bytes of all files
	total  int64                // copied plus the bytes that were left when they were last counted
	credit pace.Bucket          // of bytes, for MoveOptions.BytesPerSecond
	hurry  bool                 // the throttle is off: MoveOptions.BytesPerSecond no longer applies
	paused bool                 // appends are refused, so the copy bypasses the volumes' bandwidth limits
}

// move has three phases. It copies most bytes while the partition is served (copyServed). It then
// takes the maintenance lock, which keeps checkpoints, retention and compaction from changing the
// manifest, pauses appends and copies the rest (copyRest). Last, it renames the claim (decide).
func (m *mover) move(ctx context.Context) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if m.target.ID == "" {
		return errors.New("the target volume has no name")
	}
	// serving also ends with the leadership, so that a deposed leader stops copying.
	serving, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	go func() {
		select {
		case <-m.p.ended:
			stop(m.p.Err())
		case <-serving.Done():
		}
	}()
	// The bytes that takeovers and repairs have saved for the operator move with the log.
	if err := m.copySaved(serving); err != nil {
		return err
	}
	if err := m.copyServed(serving); err != nil {
		return err
	}
	if err := m.p.checkpointer.lock(serving); err != nil {
		return err
	}
	defer m.p.checkpointer.unlock()
	// The journal stays on this volume, so the copy's manifest must not name it.
	if err := m.p.journaling.bind(serving, nil); err != nil {
		return err
	}
	// One more round copies what was appended during the wait for the lock, to keep the pause short.
	m.hurry = true
	if err := m.round(serving); err != nil {
		return err
	}
	paused := time.Now()
	if err := m.p.pause(); err != nil {
		return err
	}
	defer m.p.resume()
	m.paused = true
	if err := m.copyRest(serving); err != nil {
		return err
	}
	if err := m.decide(ctx); err != nil {
		return err
	}
	m.p.logger().Info().Str("volume", m.target.ID).Int64("bytes", m.copied).Dur("took", time.Since(m.began)).Dur("paused", time.Since(paused)).
		Msg("partition moved to another volume")
	return nil
}

// copyServed copies in rounds while the partition accepts appends, until so little is left that
// appends can be paused for the rest. Each round copies the appends since the previous one.
//
// Each round should halve the bytes that are left. The first round that fails to do so turns the
// throttle off for good. If a later one fails too, up to mostPaused bytes are left to the pause.
// After more than maxBehind such rounds in a row, the move fails.
func (m *mover) copyServed(ctx context.Context) error {
	left := m.left()
	if !m.target.Fits(left) {
		return fmt.Errorf("%d bytes are to be copied: %w", left, ErrStorageFull)
	}
	for behind := 0; ; { // rounds in a row that have failed to halve what is left
		if err := m.round(ctx); err != nil {
			return err
		}
		before := left
		left = m.left()
		switch {
		case left <= fewBytes:
			return nil
		case left < before/2:
			behind = 0
			continue
		case m.hurry && left <= mostPaused:
			return nil
		}
		m.hurry = true
		behind++
		if behind > maxBehind {
			return errTooFast
		}
	}
}

// copyRest runs while appends are refused. It commits pending appends, copies the last bytes, syncs
// everything, and writes the copy's manifest. The old directory stays unchanged: its recovery point
// need not move for a log that ends here, and a failed move then has no effect.
func (m *mover) copyRest(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, maxPause, errLongPause)
	defer cancel()
	state := m.p.checkpointer.capture()
	if err := m.p.committer.syncTo(ctx, state.end); err != nil {
		return err
	}
	for _, s := range state.segments {
		if err := m.copySegment(ctx, s); err != nil {
			return err
		}
		if err := m.addPending(ctx, s, state.end); err != nil {
			return err
		}
	}
	if err := m.syncAll(ctx); err != nil {
		return err
	}
	next, err := m.manifest(state)
	if err != nil {
		return err
	}
	return m.call(ctx, m.target, func() error {
		_, err := next.Write(m.o.Dir)
		return err
	})
}

// manifest is the one that a checkpoint at the log end would write, with the files as they are in
// the copy.
func (m *mover) manifest(state captured) (*manifest.Manifest, error) {
	next := m.p.checkpointer.nextManifest(state)
	next.LeaderEpochs = next.LeaderEpochs.Trim(next.LogStart)
	next.PruneFiles()
	// The recovery point is in the last segment that this leader has appended to, if there is one.
	// The manifest must count the index entries that the copy of that segment has.
	if s := state.own.segment; s != nil {
		next.Recovery.OffsetEntries = m.size(s.Offsets.Name) / segment.OffsetEntrySize
		next.Recovery.TimeEntries = m.size(s.Times.Name) / segment.TimeEntrySize
		next.Recovery.AbortedEntries = m.size(s.Transactions.Name) / segment.AbortedEntrySize
	}
	next.Modified = make(map[string]int64)
	for _, s := range state.segments {
		newest, err := s.NewestTimestamp() // known from the copying, without a file call
		if err != nil {
			return nil, err
		}
		// Retention judges a segment without timestamps by its file's modification time. The copy
		// is younger than the original, so the manifest keeps the original time.
		if newest < 0 {
			next.Modified[s.Log.Name.String()] = s.Modified.Load()
		}
	}
	return next, nil
}

// decide ends the leadership, and then renames the claim, which is the atomic step of
// Partition.Move. The leadership ends first, because the rename may take effect even if it fails or
// hangs, and the copy would lack any later append. decide ignores the end of ctx, because the
// caller needs the outcome.
func (m *mover) decide(ctx context.Context) error {
	p := m.p
	moved := fmt.Errorf("%s moves to volume %s: %w", p.label, m.target.ID, ErrClosed)
	p.fail(moved)
	// Only the first cause of the end is kept. Any other cause means that the leadership had
	// already ended, and the partition must not move.
	if err := p.Err(); !errors.Is(err, moved) {
		return err
	}
	return m.call(context.WithoutCancel(ctx), p.volume, func() error {
		err := p.dir.Rename(p.claim.Name(), logdir.MovedName(p.claim.Epoch, m.target.ID))
		if logdir.IsGone(err) {
			// Either a new leader has removed the claim, or the file server has repeated a rename
			// whose reply was lost. In the second case the claim exists under its new name. The
			// check uses the open handle and not the name, so it passes only in that case.
			err = p.claim.Check()
		}
		if err != nil {
			return &StorageError{Op: "rename claim", Path: p.dir.Path(), Err: err}
		}
		if err := p.dir.Sync(); err != nil {
			return &StorageError{Op: "sync directory", Path: p.dir.Path(), Err: err}
		}
		return nil
	})
}

// call runs f, which makes file calls, with a permit of the volume. If f hangs, it is abandoned and
// the move fails; nothing else waits for it. For discard, see Engine.blocking.
func (m *mover) call(ctx context.Context, v *volume.Volume, f func() error, discard ...func()) error {
	ctx, cancel := context.WithTimeoutCause(ctx, m.p.engine.options.IODeadline, ErrStalled)
	defer cancel()
	return m.p.engine.blocking(ctx, v, f, discard...)
}
