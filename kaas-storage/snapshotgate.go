package storage

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

// pendingSnapshots are the snapshots that a partition has still to link. They make appends and
// maintenance wait during a hold. After it, an append needs a note first, and maintenance a link.
type pendingSnapshots struct {
	p     *Partition
	parts []*snapshotPart // guarded by Partition.mu
}

// snapshotPart is one partition in one snapshot.
type snapshotPart struct {
	snapshot *Snapshot
	p        *Partition
	note     *snapshotNote // guarded by Partition.mu

	begun  atomic.Bool   // set with maintenance
	done   chan struct{} // closed after result and err are set
	result SnapshotPartition
	err    error
}

// snapshotNote is the part of a partition's state at the instant that appends change. The rest
// changes only with maintenance.
type snapshotNote struct {
	end       int64
	producers []producers.Producer
	epochs    manifest.LeaderEpochs
	mirror    manifest.Mirror

	last    *segment.Segment // the last one of this epoch; nil if there is none
	row     *segment.Row
	counts  segment.IndexState
	aborted segment.AbortedSums
	grows   bool // last takes more appends, so it is copied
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

// lockForAppend takes mu at a moment when the partition may change.
func (p *Partition) lockForAppend() {
	p.mu.Lock()
	for len(p.snapshots.parts) > 0 && p.err == nil {
		// A paused partition refuses the append, and the owner of the pause is between two states.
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

// passLocked returns the gate of a snapshot that is held, or nil. With note, it notes the state for
// those that are released.
func (s *pendingSnapshots) passLocked(note bool) (gate <-chan struct{}) {
	for _, part := range s.parts {
		switch phase := part.snapshot.phase.Load(); {
		case phase == snapshotHeld:
			return part.snapshot.gate
		case phase == snapshotReleased && note && part.note == nil:
			part.note = s.noteLocked()
		}
	}
	return nil
}

// maxCopied is the size from which an active segment is closed for a snapshot. A smaller one is
// copied, or each snapshot would add a segment to every partition that has had one append.
const maxCopied = 1 << 20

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
	n.counts, n.aborted = last.Mark(), segment.AbortedSums{}.Add([]*segment.Segment{last}, n.end)
	return n
}

// beforeMaintenance is called with maintenance. If it returns true, the caller may go on. Otherwise
// it has given up the lock, and the caller tries again unless there is an error.
func (s *pendingSnapshots) beforeMaintenance(ctx context.Context) (bool, error) {
	s.p.mu.Lock()
	gate := s.passLocked(true)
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

// begin takes maintenance over from its caller, and links on a goroutine: the link must not fail
// because the request that came first has timed out.
func (part *snapshotPart) begin() error {
	p := part.p
	if part.begun.Swap(true) {
		p.checkpointer.unlock()
		return nil
	}
	p.mu.Lock()
	note := part.note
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

// await begins the link unless maintenance has, and returns its error.
func (part *snapshotPart) await(ctx context.Context) error {
	p := part.p
	maintenance := part.p.checkpointer.maintenance
	for {
		var err error
		select {
		case <-part.done:
		case maintenance <- struct{}{}:
			maintenance, err = nil, part.begin()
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
