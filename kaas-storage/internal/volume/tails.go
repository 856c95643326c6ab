package volume

// A takeover copies a tail, so it needs time and free space in proportion to that tail. This file
// has three means to keep it possible and fast:
//
//   - Two limits make a checkpoint due, whichever a tail reaches first. LongestTail follows from
//     the size of the reserve, and TailLimit from the free space. Package storage raises the first
//     for a partition with a large manifest.
//   - A budget allows checkpoints before they are due; see TakeEarlyCheckpoint.
//   - A gate keeps concurrent copies from filling the volume; see copyGate.
//
// The less space there is, the more a takeover does for its copy. With a quarter of the free space
// as the copies' share, the cases are:
//
//	condition                         the takeover
//	HasPlenty (16 GiB are free)       copies at once, without measuring its tail
//	the copy fits into the share      copies beside others, between EnterCopy and LeaveCopy
//	the copy is larger than that      waits to copy alone, and fails if the space is too small
//
// In the last two cases, IsScarce tells the takeover to free the old tail itself, instead of
// leaving that to the background.
//
// After the volume has refused a write (reserve.refused), as under a quota, its reported free space
// proves nothing. Until it reopens, it never has plenty, each copy runs alone, and space is scarce.

import (
	"context"
	"fmt"
	"sync"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/printable"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// CheckpointBytes is the usual size of a tail at which a checkpoint moves the recovery point. A
// partition's tail is the bytes after that point, which a takeover scans and copies.
//
// The size is a compromise. A checkpoint makes four calls that wait for the file system's own
// journal, so half the size would double the share of a busy log's time that they take. Twice the
// size would make recovery slower.
const CheckpointBytes = 16 << 20

const (
	// A tail may fill tailReserveParts of the reserve's reserveParts. The rest is for a manifest.
	reserveParts     = 8
	tailReserveParts = 7
	// minReserveForRecords is the smallest reserve, in bytes, that is meant for the copy of a tail.
	minReserveForRecords = CheckpointBytes / 4
	// copyShareDivisor gives the copies of all tails a quarter of the free space.
	copyShareDivisor = 4
	// minTailsInShare is the least number of tails among which TailLimit divides that share.
	minTailsInShare = 4
	// plentyTailBytes is the tail that each permit can copy when there is plentyOfSpace.
	plentyTailBytes = 4 * CheckpointBytes
)

// LongestTail is the size of a tail at which a checkpoint is due on this volume. That is at most
// CheckpointBytes, and at most seven eighths of the reserve, which leaves room for a manifest.
// Under a quota, the reserve is the only space that a takeover can count on.
func (v *Volume) LongestTail() int64 {
	if !v.reserveCoversRecords() {
		return CheckpointBytes
	}
	return min(CheckpointBytes, v.reserve.size/reserveParts*tailReserveParts)
}

// reserveCoversRecords is false for a small reserve, which is only meant for manifests.
func (v *Volume) reserveCoversRecords() bool { return v.reserve.size >= minReserveForRecords }

// TailLimit is how many bytes a partition may have after its recovery point. A takeover copies
// them, so all tails of this process get a quarter of the free space, and a single tail at most a
// sixteenth. The limit is never below minTailLimit.
func (s *Space) TailLimit() int64 {
	bytes, _, _ := s.Left()
	tails := max(s.Tails.Load(), minTailsInShare)
	return max(bytes/copyShareDivisor/tails, minTailLimit)
}

// An early checkpoint is one that is made before it is due. A volume earns one for each
// syncsPerEarlyCheckpoint syncs and for each earlyCheckpointInterval, and can save up
// earlyCheckpointBurst of them.
//
// A checkpoint makes about fifteen calls, and a commit two. So early checkpoints add about 6 % to
// the calls of a busy file server, and one call a second to those of a quiet one.
const (
	syncsPerEarlyCheckpoint = 128
	earlyCheckpointInterval = 15 * time.Second
	earlyCheckpointBurst    = 4
)

// checkpointBudget is how many early checkpoints a volume may make. Engine.housekeep owns it.
type checkpointBudget struct {
	left  pace.Bucket
	syncs int64 // of the volume, at the last refill
}

// TakeEarlyCheckpoint reports whether the budget allows one more early checkpoint, and counts it. A
// local disk has no limit.
func (v *Volume) TakeEarlyCheckpoint() bool {
	if description, known := vfs.Describe(v.FS); known && description.Mount.Local() {
		return true
	}
	b := &v.early
	syncs, _ := v.Bandwidth.Syncs()
	b.left.Earn(float64(syncs-b.syncs) / syncsPerEarlyCheckpoint)
	b.syncs = syncs
	if b.left.Refill(1/earlyCheckpointInterval.Seconds(), earlyCheckpointBurst) < 1 {
		return false
	}
	b.left.Spend(1)
	return true
}

const (
	// plentyOfSpace is the free space in bytes from which a takeover spends no file call on its
	// space: the copies' share of it holds a tail of plentyTailBytes for each permit.
	plentyOfSpace = copyShareDivisor * defaultPermits * plentyTailBytes
	// copyOverhead is what a takeover needs beside its copy, in bytes: a manifest, and whole blocks.
	copyOverhead = 64 << 10
)

// copyGate admits the copies of takeovers against a volume's free space. A crash leaves the files
// of unfinished copies behind, so together they get only a quarter of that space. A larger one runs
// alone.
//
// Copies begin in arrival order, so one waits at most until all earlier ones have ended. If small
// copies could pass, they would keep a large one waiting for as long as takeovers arrive.
type copyGate struct {
	// front is a lock that serves its waiters in arrival order. Only its owner may add to bytes.
	front chan struct{}

	mu      sync.Mutex
	bytes   int64         // of the copies that are under way
	changed chan struct{} // closed when one ends; nil while no takeover waits
}

// HasPlenty reports whether a takeover may copy its tail without EnterCopy.
func (v *Volume) HasPlenty() bool {
	free, _, _ := v.Space.Left()
	return free >= plentyOfSpace && !v.reserve.refused.Load()
}

// IsScarce reports whether space is so short that the next copy may need the space of the tail that
// a copy of size bytes replaces. That is so if one such copy for each permit would exceed the
// copies' quarter of the free space, or if the volume has refused a write.
func (v *Volume) IsScarce(size int64) bool {
	free, _, _ := v.Space.Left()
	return size > free/copyShareDivisor/defaultPermits || v.reserve.refused.Load()
}

// EnterCopy waits until a copy may begin, and takes size bytes of the free space. Unless it fails,
// LeaveCopy must follow. The caller has a permit.
func (v *Volume) EnterCopy(ctx context.Context, size int64) error {
	// The permit is given up during a wait and taken again afterwards, because commits must not wait
	// for a permit behind takeovers that wait here.
	hasPermit := true
	shares, err := v.awaitCopy(ctx, size, func() {
		if hasPermit {
			hasPermit = false
			v.Leave()
		}
	})
	if !hasPermit {
		v.Permits <- struct{}{}
	}
	if err != nil {
		return err
	}
	return v.takeForCopy(size, shares)
}

// awaitCopy waits until a copy may begin, and adds it to those under way. It calls beforeWait
// before each wait. shares is false for a copy that was admitted only because no other one runs.
func (v *Volume) awaitCopy(ctx context.Context, size int64, beforeWait func()) (shares bool, err error) {
	g := &v.copies
	select {
	case g.front <- struct{}{}:
	default:
		beforeWait()
		select {
		case g.front <- struct{}{}:
		case <-ctx.Done():
			return false, context.Cause(ctx)
		}
	}
	defer func() { <-g.front }()
	for {
		g.mu.Lock()
		free, _, _ := v.Space.Left()
		shares = g.bytes+size <= free/copyShareDivisor && !v.reserve.refused.Load()
		if shares || g.bytes == 0 {
			g.bytes += size
			g.mu.Unlock()
			return shares, nil
		}
		changed := make(chan struct{})
		g.changed = changed
		g.mu.Unlock()
		beforeWait()
		if err := logdir.Await(ctx, changed); err != nil {
			return false, err
		}
	}
}

// takeForCopy counts a copy's bytes as admitted. For a copy that runs alone it first measures the
// free space, and refuses one that cannot fit, which would only make the writes of others fail.
// Even a refused copy is counted, because LeaveCopy adds its size to Space.Written, which must
// match Space.Admitted.
func (v *Volume) takeForCopy(size int64, shares bool) (err error) {
	if !shares {
		_, err = v.Measure()
	}
	free, _, _ := v.Space.Left()
	v.Space.Admitted.Add(size)
	if err == nil && !shares && free < size+copyOverhead {
		err = fmt.Errorf("the takeover needs %s, and %s has %s free: %w",
			printable.Bytes(size+copyOverhead), logdir.VolumeName(v.ID), printable.Bytes(max(free, 0)), syscall.ENOSPC)
	}
	if err != nil {
		v.LeaveCopy(size, true)
	}
	return err
}

// LeaveCopy ends a copy of size bytes, and admits the next one. With measure, it first measures the
// free space.
func (v *Volume) LeaveCopy(size int64, measure bool) {
	v.Space.Written.Add(size)
	if measure {
		_, _ = v.Measure() // after an error the estimate stays too low
	}
	g := &v.copies
	g.mu.Lock()
	defer g.mu.Unlock()
	g.bytes -= size
	if g.changed != nil {
		close(g.changed)
		g.changed = nil
	}
}
