package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// remover applies retention, moves the log start, and unlinks the files that have left the log.
// Records leave in three steps:
//
//   - A retention pass (retain, in retention.go) or DeleteRecords chooses a new log start.
//   - advanceLogStart stores it in the manifest, and then takes the segments below it off the log.
//   - discard waits until no reader has their files open, and queues those for removeDiscarded.
//
// The remover also removes the files that earlier leaders have left; see removeInheritedGarbage.
type remover struct {
	p *Partition

	// Guarded by Partition.mu.
	retaining chan struct{} // closed at the end of the running retention pass; nil without one
	discarded []string      // files to be unlinked
	removing  chan struct{} // closed when removeDiscarded ends; nil while it does not run
}

// DeleteRecords moves the log start to offset, or to the high watermark for -1 (KIP-107). The new
// log start is durable when it returns, and segments wholly below it are removed, the active one
// too. An offset at or below the log start changes nothing.
//
// Errors: ErrOffsetOutOfRange above the high watermark or below -1, ErrStorageFull if not even the
// volume's reserve has space for a manifest, ErrFollowing, or why the leadership ended.
func (p *Partition) DeleteRecords(ctx context.Context, offset int64) (int64, error) {
	if p.Following() {
		return 0, ErrFollowing
	}
	high := p.Offsets().HighWatermark
	if offset == -1 {
		offset = high
	}
	if offset < 0 || offset > high {
		return 0, fmt.Errorf("offset %d is not in [0, %d]: %w", offset, high, ErrOffsetOutOfRange)
	}
	// A log start is durable and checked before it is published, so this case needs no lock.
	if start := p.logStart.Load(); offset <= start && ctx.Err() == nil && p.leading() == nil {
		return start, nil
	}
	start := int64(0)
	err := p.checkpointer.maintain(ctx, func() (err error) {
		start, err = p.remover.advanceLogStart(ctx, offset, byRequest)
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("move log start of %s: %w", p.label, err)
	}
	return start, nil
}

// startRetentionLocked starts a retention pass in the background. It reports false, and does
// nothing, if one is already running.
func (r *remover) startRetentionLocked() bool {
	if r.retaining != nil {
		return false
	}
	r.retaining = make(chan struct{})
	r.p.work.Go(r.retain)
	return true
}

// wait returns when no retention pass runs and no file is queued to be unlinked, or when ctx or the
// leadership ends. With retain, it first starts a new pass, which logs its errors.
func (r *remover) wait(ctx context.Context, retain bool) {
	// A pass that is already running does not count as the new one, so the loop first waits for it.
	for started := !retain; ctx.Err() == nil; {
		r.p.mu.Lock()
		if !started && r.p.err == nil && !r.p.handover {
			started = r.startRetentionLocked()
		}
		running := cmp.Or(r.retaining, r.removing)
		r.p.mu.Unlock()
		if running == nil {
			return
		}
		select {
		case <-running:
		case <-ctx.Done():
		case <-r.p.ended:
			return
		}
	}
}

// bytesBelow is the size of the segments that end at or below offset.
func (p *Partition) bytesBelow(offset int64) (size int64) {
	for _, s := range *p.segments.Load() {
		if s.End.Load() <= offset {
			size += s.Committed.Load()
		}
	}
	return size
}

// advanceLogStart records the new log start in the manifest, synced and checked, and only then
// publishes it and removes files. Even a fenced leader thus removes only files that no later leader
// needs, because every later leader reads this manifest or one that follows it. It returns the log
// start. The caller holds checkpointer.maintenance.
//
// A partition that a full volume has suspended (see suspension) moves its log start at most to the
// recovery point. If offset is higher, it goes that far, and returns the error of the suspension.
func (r *remover) advanceLogStart(ctx context.Context, offset int64, rule deletionRule) (int64, error) {
	if err := r.p.leading(); err != nil {
		return 0, err
	}
	before := r.p.logStart.Load()
	if offset <= before {
		return before, nil
	}
	start := offset
	change := func(m *manifest.Manifest) { m.LogStart = start }
	var err error
	state, suspended := r.p.checkpointer.recoveredState(offset)
	if suspended == nil {
		err = r.p.checkpointer.store(ctx, change)
	} else {
		// The recovery point of a suspended partition cannot move, so the log start stops there.
		start = min(offset, state.end)
		if start > before {
			err = r.p.checkpointer.persistOrFail(state, change)
		}
	}
	if err != nil {
		return 0, err
	}
	r.p.logDeletion(before, start, rule)
	r.showLogStart(start)
	if start < offset {
		return 0, suspended
	}
	return offset, nil
}

// showLogStart publishes a log start to readers, and discards the segments that the log no longer
// needs. Those include the segments below the manifest's local start, whose records are in the
// remote store. The manifest with the new log start or local start must be written first.
func (r *remover) showLogStart(start int64) {
	r.p.logStart.Store(start)
	for _, s := range r.detachBelow(max(start, r.p.checkpointer.manifest.FirstLocal())) {
		r.discard(s, func() {})
	}
}

// detachBelow takes the segments that end at or below offset off the log. If the active segment is
// among them, the next append begins a new one.
func (r *remover) detachBelow(offset int64) []*segment.Segment {
	r.p.mu.Lock()
	defer r.p.mu.Unlock()
	var dead, live []*segment.Segment
	for _, s := range *r.p.segments.Load() {
		// A segment stays if it reaches above offset, has no readable batch yet, or has appends
		// that are not committed.
		if end := s.End.Load(); end > offset || end <= s.Base || s.Committed.Load() < s.Size {
			live = append(live, s)
			continue
		}
		dead = append(dead, s)
		if s == r.p.active {
			r.p.active = nil
		}
	}
	r.p.segments.Store(&live)
	return dead
}

// discard unlinks a segment's files once no read or Section has them open, because NFS would only
// rename an open file. If the leadership ends first, the next leader finds them as garbage.
// released is called when the last read of the log file has ended, and no other can begin.
func (r *remover) discard(s *segment.Segment, released func()) {
	for _, file := range s.Files() {
		name := file.Name.String()
		if file.Missing() {
			file.Retire(func() {})
			continue
		}
		file.Retire(func() {
			if file == &s.Log {
				released()
			}
			r.p.mu.Lock()
			defer r.p.mu.Unlock()
			r.discarded = append(r.discarded, name)
			if r.p.err == nil && r.removing == nil {
				r.removing = make(chan struct{})
				r.p.work.Go(r.removeDiscarded)
			}
		})
	}
}

// removeDiscarded unlinks the files that discard has queued, until none is left. Only one runs at a
// time: a log may drop any number of files at once, and a commit must not queue behind all of them
// for a permit of the volume.
func (r *remover) removeDiscarded() {
	for {
		r.p.mu.Lock()
		names := r.discarded
		r.discarded = nil
		if len(names) == 0 {
			close(r.removing)
			r.removing = nil
		}
		r.p.mu.Unlock()
		if len(names) == 0 {
			return
		}
		r.removeGarbage(names)
	}
}

// manyTakeovers concurrent takeovers on a volume indicate a failover or a new topic, rather than a
// few slow ones.
const (
	manyTakeovers        = 8
	manyTakeoversRecheck = 100 * time.Millisecond
)

// removeInheritedGarbage cleans up after a takeover. It truncates the tails that takeovers have
// copied (dead), and unlinks the files that are no longer needed (names).
//
// One partition of the volume does that at a time, and none begins during a failover, whose
// takeovers need the file server's calls.
func (r *remover) removeInheritedGarbage(names []string, dead []recovery.DeadTail) {
	select {
	case r.p.upkeep.garbage <- struct{}{}:
		defer func() { <-r.p.upkeep.garbage }()
		for r.p.upkeep.takeovers.Load() >= manyTakeovers {
			select {
			case <-time.After(manyTakeoversRecheck):
			case <-r.p.ended:
				return
			}
		}
		// A lazy takeover has postponed its manifest. That must be written first, because until
		// then the next leader needs the old manifest and its files.
		if r.p.completion.await(r.p.engine.ctx) != nil {
			return
		}
		for chunk := range slices.Chunk(dead, removalChunk) {
			if r.p.Err() != nil || r.p.enterVolume() != nil {
				break
			}
			if err := recovery.CutTails(r.p.dir, chunk); err != nil && !errors.Is(err, errors.ErrUnsupported) && r.p.Err() == nil {
				r.p.logger().Warn().Err(err).Msg("bytes that are no part of the log could not be freed")
			}
			r.p.volume.Leave()
		}
		defer r.p.dir.CloseUnused() // thousands of partitions cannot all keep their directory open
		allRemoved := r.unlink(names)
		r.syncRemovals()
		if allRemoved {
			// The older manifests were among names. No takeover can fall back to one now, so
			// journaled records may wait in memory; see committer.needsEvidence.
			r.p.committer.needsEvidence.Store(false)
		}
	case <-r.p.ended:
	}
}

// syncRemovals syncs the directory of a journaled partition after older manifests were removed.
// Otherwise a power cut could bring one back. If the newest manifest were then lost, a takeover
// would use the older one, and could not notice that it misses records that are only in the
// journal. A file server needs no sync, because its removals are durable when they return.
func (r *remover) syncRemovals() {
	if !r.p.journaling.named.Load() {
		return
	}
	if description, known := vfs.Describe(r.p.volume.FS); known && !description.Mount.Local() {
		return
	}
	if r.p.Err() != nil || r.p.enterVolume() != nil {
		return
	}
	defer r.p.volume.Leave()
	_ = r.p.dir.Sync() // a failure is sticky, and ends the leadership at the next sync
}

// removalChunk is how many files are unlinked with one permit of the volume.
const removalChunk = 64

// removeGarbage unlinks files that a synced and checked manifest no longer needs. A failure, or the
// end of the leadership, only leaves garbage for the next leader.
func (r *remover) removeGarbage(names []string) {
	defer r.p.dir.CloseUnused() // thousands of partitions cannot all keep their directory open
	r.unlink(names)
}

// unlink removes files, and only logs a failure. It reports whether all of them are gone.
func (r *remover) unlink(names []string) bool {
	allRemoved := true
	for chunk := range slices.Chunk(names, removalChunk) {
		if r.p.Err() != nil || r.p.enterVolume() != nil {
			return false
		}
		err := logdir.RemoveNames(r.p.dir, chunk)
		r.p.volume.Leave()
		if err != nil {
			r.p.logger().Warn().Err(err).Msg("files that are no part of the log could not be removed")
			allRemoved = false
		}
	}
	return allRemoved
}
