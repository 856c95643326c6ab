package recovery

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// tailWalk reads the batches after the recovery point, from the last epoch's segments and from its
// journal. It changes nothing: a takeover copies what it finds, and a verification only looks.
//
// Its goal is to find every acknowledged record. It visits batches in order and without a gap, each
// once, from whichever of the two has the next offset. It ends where neither has. What it leaves
// out must be explained by a crash, or else the log is damaged; see finish.
//
// A caller runs segments and then finish. The last epoch is that of old, the highest manifest. For
// example, with a recovery point of 10:
//
//	offsets    10-19    20-29    30-39    40-49
//	segment    valid    zeros    valid    torn
//	journal    valid    valid    -        -
//
// The walk takes four steps:
//
//  1. segments visits 10-19, and stops at the zeros. Other bytes follow them, so it sets invalid.
//  2. finish calls replay, which skips 10-19 and visits 20-29. Those batches have the same size in
//     the journal as in the segment, so position now points at offset 30 in the file.
//  3. Because invalid is set, replay tries the file again. It visits 30-39, and stops at the torn
//     bytes. The journal has no offset 40 either.
//  4. finish checks that those bytes are torn and not damaged, and that neither the journal nor
//     the manifest knows of a durable offset 40. The log then ends at 40.
type tailWalk struct {
	dir   vfs.Dir
	old   *manifest.Manifest
	bases []int64                // of the last epoch's segments, from that of the recovery point on
	visit func(run []byte) error // a run is the bytes of consecutive whole batches
	turn  pace.Turn              // waits for bandwidth before each read
	// reached is what is known of the log from outside of its directory, or zero.
	reached LogEnd

	end int64 // offset after the last batch
	// base is the base offset of the current segment, and position is the byte in it at which the
	// old leader wrote the next batch, unless it began a new segment.
	base     int64
	position int64
	// invalid means that the file may have more than zeros from position on. After segment has run,
	// those bytes are not the next batch. After roll, they have only not been read yet.
	invalid  bool
	replayed int64 // records that only the journal had
}

func newTailWalk(dir vfs.Dir, old *manifest.Manifest, names *logdir.Listing, visit func(run []byte) error) *tailWalk {
	return &tailWalk{
		dir: dir, old: old, bases: names.Bases(old.Epoch, old.RecoverySegment, math.MaxInt64), visit: visit,
		end: old.RecoveryPoint, base: old.RecoverySegment, position: old.Recovery.ValidBytes,
	}
}

func (w *tailWalk) name(base int64) logdir.SegmentName {
	return logdir.SegmentName{Base: base, Epoch: w.old.Epoch, Suffix: logdir.LogSuffix}
}

// segments walks the segments up to the first gap or invalid batch. A commit syncs older segments
// before newer ones, and no batch is ever overwritten. So on sound storage, whatever was
// acknowledged lies before that place, or in the journal.
func (w *tailWalk) segments() error {
	for {
		if err := w.segment(); err != nil || !w.roll() {
			return err
		}
	}
}

// roll moves on to the segment that begins at the next offset. It reports false if there is none,
// or if that is the current segment already.
func (w *tailWalk) roll() bool {
	_, listed := slices.BinarySearch(w.bases, w.end)
	if !listed || w.base == w.end {
		return false
	}
	w.base = w.end
	w.position = 0
	w.invalid = true // until it has been read
	return true
}

// segment walks the current file from the current position on.
func (w *tailWalk) segment() error {
	name := w.name(w.base)
	var durable int64 // bytes that the file must have
	if w.base == w.old.RecoverySegment {
		durable = w.old.Recovery.ValidBytes
	}
	// If the local start has reached the recovery point, the old leader may have removed that
	// point's segment, so its absence is no damage.
	dead := w.base == w.old.RecoverySegment && w.old.RecoveryPoint <= w.old.FirstLocal()
	w.invalid = false
	if _, listed := slices.BinarySearch(w.bases, w.base); !listed {
		if durable > 0 && !dead {
			return w.corrupt(-1, "segment of the recovery point is missing")
		}
		return nil
	}
	file, size, err := logdir.OpenSized(w.dir, name)
	if logdir.IsGone(err) && dead {
		return nil // the old leader was still unlinking it during the listing
	}
	if err != nil {
		return err
	}
	defer file.Close()
	if size < durable {
		return w.corrupt(size, fmt.Sprintf("the file is truncated: it has %d of %d bytes", size, durable))
	}
	reader := segment.BatchReader{File: file, Position: min(w.position, size), Size: size, AllowsEpoch: w.old.AllowsEpoch}
	for {
		var run []byte
		err := w.turn.Run(min(size-reader.Position, segment.ReadChunk), func() (err error) {
			run, err = reader.Next(w.end)
			return err
		})
		if errors.Is(err, segment.ErrEndOfBatches) {
			// Zeros after the last batch are not invalid: a leader can write them ahead of its
			// batches.
			var zeros bool
			zeros, err = segment.OnlyZeros(file, w.position, size)
			w.invalid = !zeros
			if err == nil {
				return nil
			}
		}
		if err != nil {
			return &logdir.StorageError{Op: "read segment", Path: w.dir.Path() + "/" + name.String(), Err: err}
		}
		if err := w.pass(run); err != nil {
			return err
		}
	}
}

// pass visits a run of valid batches, and moves past them.
func (w *tailWalk) pass(run []byte) error {
	for rest := run; len(rest) > 0; {
		size := segment.BatchSize(rest)
		w.roll() // a run from the journal can continue in the next segment
		w.end = batch.Batch(rest).LastOffset() + 1
		w.position += size
		rest = rest[size:]
	}
	return w.visit(run)
}

// replay continues with the batches of a journal, and with the segments again wherever they have
// what follows. A leader mixes commits through the journal with commits that sync the segment
// directly, so each may have batches that the other lacks.
func (w *tailWalk) replay(batches []byte) error {
	for {
		// Skip the batches that the segments have had.
		for {
			b, rest, err := batch.Next(batches)
			if err != nil || b.LastOffset() >= w.end {
				break
			}
			batches = rest
		}
		before := w.end
		reader := segment.BatchReader{Unread: batches, AllowsEpoch: w.old.AllowsEpoch}
		run, _ := reader.Run(w.end)
		if len(run) == 0 {
			return nil
		}
		if err := w.pass(run); err != nil {
			return err
		}
		w.replayed += w.end - before
		// The files can have the next batch only in a segment that has not been read yet, or among the
		// bytes after an invalid place.
		rolled := w.roll()
		if rolled || w.invalid {
			if err := w.segments(); err != nil {
				return err
			}
		}
	}
}

// finish must be called after tailWalk.segments. It replays the journal, and returns a
// *CorruptionError unless a crash explains why the log ends where it does.
func (w *tailWalk) finish(journaled journal.Records) error {
	// The journal and the segments are read in turn, until no invalid bytes follow or a second read
	// of the segments finds no further batch.
	for before := int64(-1); w.end != before; {
		if err := w.replay(journaled.Batches); err != nil {
			return err
		}
		if !w.invalid {
			break
		}
		// Invalid bytes count only if a second read, through a new handle, finds them too. The old
		// leader may still be running, and the first read may have seen half of a write.
		before = w.end
		if err := w.segments(); err != nil {
			return err
		}
	}
	if w.invalid {
		rest, err := readRest(w.dir, w.name(w.base), w.position)
		if err != nil {
			return err
		}
		if _, cause := damagedBatch(rest, w.position, w.end, w.old); cause != "" {
			return w.corrupt(w.position, fmt.Sprintf("the batch at offset %d %s", w.end, cause))
		}
	}
	// The bytes at the end may be torn. The log is damaged all the same if it is known, or feared,
	// to have been longer.
	switch {
	case journaled.EndUnknown, journaled.End > w.end && journaled.Damage != nil:
		// The journal is damaged, and either the damage may hide entries after the last known one,
		// or the walk has not reached the end of that entry.
		return journalDamage(w.old.Journal.Name, journaled.Damage)
	case max(journaled.End, w.old.Synced) > w.end:
		// The walk has ended below the journal's last entry, or below the offset up to which the
		// manifest says that the tail was synced.
		return w.corrupt(w.position, fmt.Sprintf("no valid batch holds offset %d, but the log was durable up to offset %d",
			w.end, max(journaled.End, w.old.Synced, w.reached.Offset)-1))
	case w.reached.Offset > w.end:
		return w.corrupt(w.position, fmt.Sprintf("the offsets %d to %d were durable and are missing: "+
			"the log has lost its end, or an older copy has replaced its files or its journal", w.end, w.reached.Offset-1))
	}
	if cause := w.reached.contradiction(w.old); cause != "" {
		return &logdir.CorruptionError{Dir: w.dir.Path(), File: logdir.ManifestName(w.old.Epoch), Offset: -1, Cause: cause}
	}
	return nil
}

// dropped returns the places after the end of the log that hold bytes.
func (w *tailWalk) dropped() (parts []FilePart) {
	if w.invalid {
		parts = append(parts, FilePart{w.name(w.base).String(), w.position, math.MaxInt64})
	}
	for _, base := range w.bases {
		if base > w.base {
			parts = append(parts, FilePart{w.name(base).String(), 0, math.MaxInt64})
		}
	}
	return parts
}

func (w *tailWalk) corrupt(position int64, cause string) error {
	return &logdir.CorruptionError{Dir: w.dir.Path(), File: w.name(w.base).String(), Offset: position, Cause: cause}
}
