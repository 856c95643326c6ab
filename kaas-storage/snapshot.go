package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// This file has the phases of a snapshot. Hold changes nothing in a partition except to register
// the snapshot there. Each append, and each writer of a manifest, looks at the phase itself: it
// waits while the snapshot is frozen, and after the release it first preserves what it would
// change. snapshotgate.go has that side, and snapshotlink.go makes the files.

// ErrHoldExpired means that a snapshot's freeze was not released within SnapshotOptions.MaxHold.
var ErrHoldExpired = errors.New("the snapshot was not released in time")

var (
	errSnapshotDropped = fmt.Errorf("the snapshot was dropped: %w", ErrClosed)
	errNotReleased     = errors.New("the snapshot is not released")
)

// defaultMaxFreeze applies where SnapshotOptions.MaxHold is not positive.
const defaultMaxFreeze = 250 * time.Millisecond

// SnapshotOptions describe a snapshot of several partitions.
type SnapshotOptions struct {
	// Dir is required. It makes and opens an empty directory on the partition's file system, and
	// makes its name durable. No other leadership or snapshot may use that name. Dir is called at
	// most once for each partition, from any goroutine, and must not wait for the partition. The
	// engine closes the result.
	Dir func(*Partition) (vfs.Dir, error)
	// MaxHold limits the freeze: a snapshot that is not released within this time is dropped. Zero
	// means 250 ms.
	MaxHold time.Duration
	// CallsPerSecond paces Snapshot.Link by an estimate of its file calls. Zero means no limit.
	CallsPerSecond int
}

// SnapshotPartition describes the directory of one partition in a snapshot.
type SnapshotPartition struct {
	LogStart, LogEnd int64
	LocalStart       int64          // above LogStart if only the remote store has the earlier records
	Files            []SnapshotFile // sorted by name
}

// SnapshotFile is one file of a snapshot. It may be a hard link to a live file, so never change its
// contents or its mode.
type SnapshotFile struct {
	Name string
	Size int64 // the bytes that count, which never change
	// MayBeLonger marks the files of an epoch's last segment. Their bytes after Size may change.
	MayBeLonger bool
	Checksum    *uint32 // CRC-32C of a manifest; nil for segments and indexes
}

// Snapshot is the state of several partitions at one instant, until it is stored as hard links to
// their closed files. Each partition's directory then has what a crash at that instant would have
// left if all queued appends had become durable, and Engine.Take opens it.
//
// The instant is shared by all engines whose freezes overlap: call Engine.Hold on each, then
// Release on each, then Link for each partition, and Drop in any case. It is safe for concurrent
// use.
type Snapshot struct {
	options SnapshotOptions
	parts   map[*Partition]*snapshotPart // never changed after Hold
	ctx     context.Context              // ended by Drop
	stop    context.CancelCauseFunc

	phase  atomic.Int32  // written under mu; partitions read it without
	gate   chan struct{} // closed when the freeze ends, which wakes those who wait
	mu     sync.Mutex    // no other lock is taken while it is held
	expiry *time.Timer   // drops the snapshot after SnapshotOptions.MaxHold
	credit pace.Bucket   // of file calls, for SnapshotOptions.CallsPerSecond
}

// The phases of a snapshot, in their order.
const (
	snapshotPreparing int32 = iota // Hold is registering it with the partitions
	snapshotFrozen                 // appends and writers of a manifest wait
	snapshotReleased               // they go on, and Link may be called
	snapshotDropped                // by Drop, or by the timer of MaxHold
)

// Hold begins a snapshot by freezing partitions of this engine. The freeze, which the exported
// names call a hold, lasts until Snapshot.Release. During it the partitions' appends wait, and so
// does everything that writes a manifest. Reads and commits go on. Hold makes no file call.
// Snapshots may overlap.
func (e *Engine) Hold(partitions []*Partition, o SnapshotOptions) *Snapshot {
	s := &Snapshot{options: o, parts: make(map[*Partition]*snapshotPart, len(partitions)), gate: make(chan struct{})}
	s.ctx, s.stop = context.WithCancelCause(e.ctx)
	for _, p := range partitions {
		if s.parts[p] == nil {
			s.parts[p] = p.snapshots.join(s)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	// The freeze begins with this store, for all partitions at once. The time of the loop above,
	// which grows with their number, thus delays no append.
	s.phase.Store(snapshotFrozen)
	maxFreeze := cmp.Or(max(o.MaxHold, 0), defaultMaxFreeze)
	s.expiry = time.AfterFunc(maxFreeze, func() { s.drop(ErrHoldExpired, snapshotFrozen) })
	return s
}

// Release ends the freeze. It waits for no partition, and can be repeated.
//
// Errors: ErrHoldExpired, and ErrClosed after Drop.
func (s *Snapshot) Release() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch s.phase.Load() {
	case snapshotFrozen:
		s.endFreezeLocked(snapshotReleased)
	case snapshotDropped:
		return s.dropped()
	}
	return nil
}

// dropped returns why the snapshot's context has ended, or nil if it has not. Engine.Close cancels
// that context without a cause, which is reported as ErrClosed.
func (s *Snapshot) dropped() error {
	if err := context.Cause(s.ctx); !errors.Is(err, context.Canceled) {
		return err
	}
	return ErrClosed
}

// endFreezeLocked moves to the phase next, and opens the gate if the snapshot was frozen.
func (s *Snapshot) endFreezeLocked(next int32) {
	if s.phase.Swap(next) == snapshotFrozen {
		s.expiry.Stop()
		close(s.gate)
	}
}

// Link stores one partition of a released snapshot in the directory from SnapshotOptions.Dir. After
// a success the files are durable, and a claim check has shown that no other leader had taken over
// by the snapshot's instant.
//
// Retention, compaction, Handover and every other writer of the manifest link the partition before
// they change it. Link then returns their result, even after the leadership has ended. Abandon does
// not link. A link that has failed is not tried again, and the caller removes its directory.
//
// Errors: ErrStorageFull, ErrStalled, *StorageError, those of Release, that of ctx, or why the
// leadership ended.
func (s *Snapshot) Link(ctx context.Context, p *Partition) (SnapshotPartition, error) {
	part := s.parts[p]
	var err error
	switch phase := s.phase.Load(); {
	case part == nil:
		err = errors.New("the snapshot does not have this leadership")
	case phase == snapshotFrozen:
		err = errNotReleased
	case phase == snapshotDropped:
		err = s.dropped()
	case !part.begun.Load(): // a link that a writer of the manifest has begun is not paced
		err = retry.Sleep(ctx, s.spend(callsOfLink))
	}
	if err == nil {
		err = part.await(ctx)
	}
	if err != nil {
		return SnapshotPartition{}, fmt.Errorf("snapshot of %s: %w", p.label, err)
	}
	return part.result, nil
}

// These estimate the file calls of one partition's link: a fixed number, which includes the
// checkpoint, and a further number for each file.
const (
	callsOfLink = 35
	callsOfFile = 2
)

// spend counts file calls, and returns how long it takes until the limit allows them.
func (s *Snapshot) spend(calls int) time.Duration {
	rate := float64(s.options.CallsPerSecond)
	if rate <= 0 {
		return 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	burst := rate / 10 // the calls of 100 ms
	balance := s.credit.Refill(rate, burst) - float64(calls)
	s.credit.Spend(float64(calls))
	return time.Duration(max(-balance, 0) / rate * float64(time.Second))
}

// Drop ends the freeze if it still lasts, and cancels the links that have not begun. A link under
// way stops before its next file. Drop waits for no file call and removes no file. It can be
// repeated.
func (s *Snapshot) Drop() { s.drop(errSnapshotDropped, snapshotReleased) }

// drop drops the snapshot, unless it is already in a later phase than last. The timer of
// SnapshotOptions.MaxHold passes snapshotFrozen, so that it never drops a released snapshot.
func (s *Snapshot) drop(cause error, last int32) {
	s.mu.Lock()
	drops := s.phase.Load() <= last
	if drops {
		s.stop(cause)
		s.endFreezeLocked(snapshotDropped)
	}
	s.mu.Unlock()
	if drops {
		for p, part := range s.parts {
			p.snapshots.leave(part)
		}
	}
}
