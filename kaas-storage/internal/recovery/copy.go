package recovery

// This file manages the space and the bandwidth of a takeover's copy. The tail exists twice until
// the old one is cut off, so admitCopy first reserves space for the copy. The reservation ends in
// removeCopy if the takeover fails, and in freeReplaced if it succeeds.
//
// For example, epoch 8 takes over from epoch 7, whose recovery point is offset 150:
//
//	segment 100 of epoch 7   offsets 100 to 149   stay in the log
//	                         offsets 150 to 199   become a dead tail, which is cut off
//	segment 200 of epoch 7   offsets 200 to 229   become garbage, which is removed
//	segments of epoch 8      offsets 150 to 229   are the copy

import (
	"context"
	"math"

	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// copySpace is the part of the volume's free space that a takeover has reserved.
type copySpace struct {
	volume *volume.Volume // nil until the copy may begin
	bytes  int64          // taken with Volume.EnterCopy; 0 if the volume has plenty of space
	scarce bool           // the next copy may need the space of the old tail
	named  bool           // a manifest that names the copy may be on the disk
}

// admitCopy waits until the volume has space for a copy of the old manifest's tail. journaled is
// the size in bytes of the partition's batches in the journal. The tail may have the same batches,
// so the estimate is the larger size and not the sum. The caller has a permit of v.
func (t *Takeover) admitCopy(ctx context.Context, dir vfs.Dir, v *volume.Volume, old *manifest.Manifest, names *logdir.Listing, journaled int) error {
	if v.HasPlenty() {
		t.space.volume = v
		return nil
	}
	size := max(tailSize(dir, old, names), int64(journaled))
	if size > 0 {
		t.progress.waiting.Store(true)
		if err := v.EnterCopy(ctx, size); err != nil {
			return err
		}
		t.progress.Step()
	}
	t.space = copySpace{volume: v, bytes: size, scarce: size > 0 && v.IsScarce(size)}
	return nil
}

// tailSize estimates the bytes after the recovery point. It ignores errors, because the copy opens
// the same files and reports them.
func tailSize(dir vfs.Dir, old *manifest.Manifest, names *logdir.Listing) (size int64) {
	for _, base := range names.Bases(old.Epoch, old.RecoverySegment, math.MaxInt64) {
		entry, _ := dir.Stat(logdir.SegmentName{Base: base, Epoch: old.Epoch, Suffix: logdir.LogSuffix}.String())
		if base == old.RecoverySegment {
			entry.Size -= old.Recovery.ValidBytes
		}
		size += max(entry.Size, 0)
	}
	return size
}

// release ends the reservation, so that a copy that waits for space can begin.
func (s *copySpace) release() {
	if s.bytes > 0 {
		s.volume.LeaveCopy(s.bytes, s.scarce)
	}
}

// removeCopy frees what a failed takeover has written, unless its manifest may have reached the
// disk, in which case the copy is part of the log. What stays is garbage to the next leader.
//
// It removes only files of this takeover's epoch. Claim.FenceLowerEpochs has shown that epoch to be
// its own, so no other manifest can name them. The claim, or a higher name, keeps the epoch from
// being used again.
func (t *Takeover) removeCopy(dir vfs.Dir) {
	defer t.space.release()
	if t.space.volume == nil || t.space.named {
		return
	}
	names, err := logdir.List(dir)
	if err != nil {
		return
	}
	for _, s := range names.Segments {
		if s.Epoch == t.Claim.Epoch {
			_ = dir.Remove(s.String())
		}
	}
}

// DeadTail is the last segment of an earlier epoch. Its bytes after that epoch's recovery point are
// dead: a takeover has copied them, so they can be cut off.
type DeadTail struct {
	name  string
	valid int64 // bytes that are part of the log
	least int64 // the file is cut only if it has at least this many dead bytes
}

// recentEpochs is how many of the latest closed epochs a takeover checks for dead tails. An older
// epoch still has one only if that many leaders have ended before cutting it. So older epochs are
// checked only when space is short.
const recentEpochs = 4

// A dead tail below 1/tailParts of the largest possible tail is not worth the calls to cut it.
const tailParts = 256

// freeReplaced ends a successful copy, in three steps:
//
//  1. It charges the volume for what the copy has used beyond its reservation.
//  2. It lists in t.Dead the files that may have a dead tail worth cutting. The candidates are the
//     last segments of the closed epochs (Manifest.Chain). It does not measure them; CutTails does.
//  3. If space is scarce and the new manifest is synced and checked, it frees the garbage and the
//     dead tails at once. Otherwise package storage does so later, in
//     remover.removeInheritedGarbage.
func (t *Takeover) freeReplaced(dir vfs.Dir, old *manifest.Manifest) {
	defer t.space.release()
	v := t.space.volume
	v.Space.ChargeFiles(int64(len(t.Tail.segments)))
	copied := t.Tail.Size()
	v.Bandwidth.Count(bandwidth.Takeover, 2*copied) // each byte was read and written
	v.Space.Charge(max(copied-t.space.bytes, 0))    // admitCopy has charged the rest
	largestTail := min(v.Space.TailLimit(), volume.CheckpointBytes)
	least := max(largestTail/tailParts, logdir.FileBlock)
	chain := t.Manifest.Chain
	if !t.space.scarce && !v.Full() {
		chain = chain[max(len(chain)-recentEpochs, 0):]
	}
	for _, c := range chain {
		name := logdir.SegmentName{Base: c.LastSegment, Epoch: c.Epoch, Suffix: logdir.LogSuffix}
		switch live := segment.From(t.Segments, name.Base); {
		case len(live) == 0 || live[0].Log.Name != name:
			// The file is no longer part of the log.
		case c.Epoch == old.Epoch && c.ValidBytes+copied >= segment.Preallocated:
			// The old leader's file may have grown large enough to preallocate blocks. Its size
			// does not show those, so it is always cut.
			t.Dead = append(t.Dead, DeadTail{name.String(), c.ValidBytes, 0})
		case copied >= least || !v.HasPlenty():
			// The file is cut if it turns out to have enough dead bytes. After a small copy on a
			// volume with plenty of space, even measuring it is not worth a call.
			t.Dead = append(t.Dead, DeadTail{name.String(), c.ValidBytes, least})
		}
	}
	// While a lazy takeover is incomplete, the old manifest is still in force and needs its files.
	if !t.space.scarce || t.Incomplete {
		return
	}
	// The garbage and the latest dead tails are freed now. Older tails are left to the remover, and
	// so are both lists after an error.
	if err := logdir.RemoveNames(dir, t.Garbage); err != nil {
		return
	}
	older := max(len(t.Dead)-recentEpochs, 0)
	if err := CutTails(dir, t.Dead[older:]); err != nil {
		return
	}
	t.Garbage = nil
	t.Dead = t.Dead[:older]
}

// CutTails truncates segments to the bytes that are part of the log.
//
// That is safe, and can be repeated, because no later leader reads more of a file than this
// manifest counts. A fenced leader may still write after those bytes, but acknowledges none of it.
func CutTails(dir vfs.Dir, tails []DeadTail) error {
	for _, tail := range tails {
		entry, err := dir.Stat(tail.name)
		if err == nil && entry.Size-tail.valid >= tail.least {
			err = logdir.Truncate(dir, tail.name, tail.valid)
		}
		if err != nil && !logdir.IsGone(err) {
			return &logdir.StorageError{Op: "cut dead tail", Path: dir.Path() + "/" + tail.name, Err: err}
		}
	}
	return nil
}

// copyTurn limits the bytes that all takeovers on a file server have in flight. Dozens of tails at
// once would delay the heartbeats of the surviving brokers. The result is nil if no limit applies.
func (t *Takeover) copyTurn(ctx context.Context, o *Options) pace.Turn {
	if o.CopyQueue <= 0 || o.Volume.Local {
		return nil
	}
	return func(bytes int64, transfer func() error) error {
		if bytes <= bandwidth.SmallCopy {
			return transfer()
		}
		// The caller of Take detects a hang, from the lack of progress.
		return o.Volume.Bandwidth.Copy(ctx, bytes, o.CopyQueue, t.progress.waiting.Store, func() error {
			defer t.progress.Step()
			return transfer()
		})
	}
}
