package storage

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

// pendingSnapshots are the snapshots that a partition has still to link, that is, to store as hard
// links in the snapshot's directory (Snapshot.link).
//
// A snapshot has the state of many partitions at one instant. Engine.Hold freezes them all, and
// Snapshot.Release lets them continue. The snapshot is "frozen" between those calls, and then
// "released". The freeze must be short, so the links are made afterward, and each partition
// preserves the state of the instant until its link. Two things can change that state: appends, and
// users of the maintenance lock (checkpointer.maintenance), which every writer of the manifest
// needs.
//   - While a snapshot is frozen, both wait at its gate, a channel that is closed when the freeze
//     ends.
//   - Once it is released, the next append first notes the state that it would change; see
//     snapshotNote and lockForAppend.
//   - Once it is released, the next user of the maintenance lock first links the files; see
//     beforeMaintenance.
type pendingSnapshots struct {
	p     *Partition
	parts []*snapshotPart // guarded by Partition.mu
}

// snapshotPart is one partition in one snapshot.
type snapshotPart struct {
	snapshot *Snapshot
	p        *Partition
	note     *snapshotNote // nil until the state is noted; guarded by Partition.mu

	begun  atomic.Bool   // the link has begun; set with the maintenance lock
	done   chan struct{} // closed after result and err are set
	result SnapshotPartition
	err    error
}

// snapshotNote is a partition's state at the snapshot's instant, as far as appends can change it.
// The rest of the state changes only with the maintenance lock, and so not before the link.
type snapshotNote struct {
	end       int64 // the log end
	producers []producers.Producer
	epochs    manifest.LeaderEpochs
	mirror    manifest.Mirror

	last    *segment.Segment    // the last one of this epoch; nil if there is none
	row     *segment.Row        // last's entry in the segment table
	counts  segment.IndexState  // the lengths of last's files
	aborted segment.AbortedSums // the checksum of last's transaction index
	grows   bool                // last takes more appends, so it is copied instead of linked
}

func (s *pendingSnapshots) join(snapshot *Snapshot) *snapshotPart {
	part := &snapshotPart{snapshot: snapshot, p: s.p, done: make(chan struct{})}
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	s.parts = append(s.parts, part)
	return part
}

func (s *pendingSnapshots) leave(part *snapshotPart) {
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	s.parts = slices.DeleteFunc(s.parts, func(other *snapshotPart) bool { return other == part })
	part.note = nil
}

// lockForAppend takes mu for an append. It waits while a snapshot is frozen, and notes the state
// for the snapshots that are released.
func (p *Partition) lockForAppend() {
	p.mu.Lock()
	for len(p.snapshots.parts) > 0 && p.err == nil {
		// No note is taken while a move or ResetMirror has paused the partition, because that call
		// may be in the middle of a change. A paused partition refuses the append anyway.
		gate := p.snapshots.passLocked(!p.paused)
		if gate == nil {
			return
		}
		p.mu.Unlock()
		select {
		case <-gate:
		case <-p.ended:
		}
		p.mu.Lock()
	}
}

// passLocked asks whether the caller may pass the snapshots' gates, and returns nil if so.
// Otherwise it returns the gate of a frozen snapshot, at which the caller must wait before it asks
// again. If note is true, it also notes the state for released snapshots that have no note yet.
func (s *pendingSnapshots) passLocked(note bool) (gate <-chan struct{}) {
	for _, part := range s.parts {
		switch phase := part.snapshot.phase.Load(); {
		case phase == snapshotFrozen:
			return part.snapshot.gate
		case phase == snapshotReleased && note && part.note == nil:
			part.note = s.noteLocked()
		}
	}
	return nil
}

// maxCopied is the size from which a snapshot seals the last segment, so that the next append
// begins a new one. A smaller segment stays open and is copied. Otherwise each snapshot would add a
// segment to every partition that has had one append.
const maxCopied = 1 << 20

// noteLocked copies the current state. It also seals a last segment that is too large to be copied,
// so that the segment stops growing and can be linked.
func (s *pendingSnapshots) noteLocked() *snapshotNote {
	p := s.p
	n := &snapshotNote{end: p.logEnd.Load(), producers: p.producers.Snapshot(), epochs: slices.Clone(p.epochs), mirror: p.mirror.state}
	last := p.lastOwn.segment
	if last == nil {
		return n
	}
	if last.Size >= min(maxCopied, p.Config().SegmentBytes/2) {
		last.Sealed = true
	}
	n.last = last
	n.grows = !last.Sealed
	n.row = p.lastOwn.row()
	n.counts = last.Mark()
	n.aborted = segment.AbortedSums{}.Add([]*segment.Segment{last}, n.end)
	return n
}

// beforeMaintenance is called by whoever has just taken the maintenance lock. It returns true if no
// snapshot is in the way, and the caller then keeps the lock.
//
// Otherwise the caller has lost the lock: beforeMaintenance has either unlocked it to wait for the
// end of a freeze, or passed it on to a link. The caller then tries again, unless there is an
// error.
func (s *pendingSnapshots) beforeMaintenance(ctx context.Context) (bool, error) {
	s.p.mu.Lock()
	gate := s.passLocked(true)
	// Only a part of a released snapshot has a note, and it keeps the note until it is linked.
	var due *snapshotPart
	if i := slices.IndexFunc(s.parts, func(part *snapshotPart) bool { return part.note != nil }); i >= 0 {
		due = s.parts[i]
	}
	s.p.mu.Unlock()
	switch {
	case gate != nil:
		s.p.checkpointer.unlock()
		select {
		case <-gate:
			return false, nil
		case <-s.p.ended:
			return false, s.p.Err()
		case <-ctx.Done():
			return false, context.Cause(ctx)
		}
	case due != nil:
		return false, due.begin()
	}
	return true, nil
}

// begin starts the link, unless it has begun already. It takes the maintenance lock over from its
// caller, and unlocks it when the link ends. The link runs on its own goroutine, because it must
// not fail when the request that came first times out.
func (part *snapshotPart) begin() error {
	p := part.p
	if part.begun.Swap(true) {
		p.checkpointer.unlock()
		return nil
	}
	p.mu.Lock()
	note := part.note
	// Without a note, there has been no append since the instant.
	if note == nil {
		note = p.snapshots.noteLocked()
	}
	p.mu.Unlock()
	finish := func(result SnapshotPartition, err error) {
		part.result = result
		part.err = err
		p.snapshots.leave(part)
		close(part.done)
		p.checkpointer.unlock()
	}
	err := p.spawn(func() { finish(part.snapshot.link(p, note)) })
	if err != nil {
		finish(SnapshotPartition{}, err)
	}
	return err
}

// await waits for the link, and returns its error. It begins the link unless another user of the
// maintenance lock has done so. The result of a finished link takes precedence over the end of ctx,
// the snapshot or the leadership.
func (part *snapshotPart) await(ctx context.Context) error {
	p := part.p
	maintenance := part.p.checkpointer.maintenance
	for {
		var err error
		select {
		case <-part.done:
		case maintenance <- struct{}{}:
			maintenance = nil // the lock is needed only once
			err = part.begin()
		case <-p.ended:
			err = p.Err()
		case <-part.snapshot.ctx.Done():
			err = part.snapshot.dropped()
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
		select {
		case <-part.done:
			return part.err
		default:
			if err != nil {
				return err
			}
		}
	}
}
