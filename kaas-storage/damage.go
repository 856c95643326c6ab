package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path"
	"slices"
	"sync"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
)

// Damage is stored bytes that fail their check, or a file of the log that is missing. It does not
// end the leadership. Reads pass their errors to failedRead, which rules out other explanations and
// records the rest in damagedFiles. storeDamage copies that list to the manifest, so that later
// leaders know it too. "Maintenance" is checkpointer.maintenance, the lock of the manifest's
// writers.

// Damage returns the first *CorruptionError that a read or a compaction has found, also under an
// earlier leader, or nil. Appends and reads of other offsets continue. Damage is forgotten after a
// repair, and once retention or DeleteRecords has deleted its segment.
func (p *Partition) Damage() error {
	known := p.knownDamage()
	if len(known) == 0 {
		return nil
	}
	return &CorruptionError{Dir: p.dir.Path(), File: known[0].File, Offset: known[0].Position, Cause: known[0].Cause}
}

// knownDamage lists the damage of the records that are still stored. The caller must not change it.
func (p *Partition) knownDamage() []manifest.Damage { return p.damage.from(p.storedFrom()) }

// failedRead classifies the error of a read of the log, and returns the error to report. The first
// case that applies decides:
//   - An error that is neither damage nor in unsynced bytes is returned unchanged. Unsynced bytes
//     are those that readers can see although their segment has not been synced yet.
//   - If the claim is gone or the leadership has ended, the result is the reason for that.
//   - A failure in unsynced bytes ends the leadership.
//   - A file that was missing only for a moment is not recorded as damage.
//   - Other damage is recorded for Damage, and stored in the manifest in the background.
func (p *Partition) failedRead(err error) error {
	if err == nil {
		return nil // so that a successful read does not pay for the allocations of errors.As
	}
	damage := logdir.AsDamage(err)
	unsynced := p.committer.isUnsynced(err)
	if damage == nil && !unsynced {
		return err
	}
	// A new leader removes files, which looks like damage.
	if p.Err() == nil {
		if fenced := p.claim.Check(); fenced != nil {
			p.fail(fenced)
		}
	}
	if ended := p.Err(); ended != nil {
		return ended
	}
	if unsynced {
		// The segment may have lost these bytes, as in a crash of the file server, while the
		// journal still has a copy. The leadership must end before its next sync, which would make
		// the loss permanent and let the journal drop that copy. The next takeover replays it. Such
		// a loss is no damage, so the error keeps only the text of err.
		p.fail(&StorageError{Op: "read unsynced records of", Path: p.label, Err: errors.New(err.Error())})
		return p.Err()
	}
	if logdir.IsGone(err) && !p.staysMissing(err) {
		return err
	}
	if p.damage.add(damage, p.endOfFile(damage.File)) {
		p.logger().Error().Err(damage).Msg("partition is damaged: reads of that place fail, writes continue")
		// The manifest is written on another goroutine, because the caller may hold maintenance.
		_ = p.spawn(func() {
			if p.checkpointer.lock(p.engine.ctx) != nil {
				return
			}
			defer p.checkpointer.unlock()
			if err := p.checkpointer.storeDamage(); err != nil && p.Err() == nil {
				p.logger().Warn().Err(err).Msg("damage is not stored yet: a crash would end its report")
			}
		})
	}
	return damage
}

// staysMissing tries once more to open the file that err reports as missing. It reports whether the
// file is still missing and the claim still passes its check. A mount can answer ENOENT for every
// name for a while, and may have recovered just before the caller's claim check. Without the second
// attempt, a sound file would then be recorded as damaged.
func (p *Partition) staysMissing(err error) bool {
	missing, ok := errors.AsType[*fs.PathError](err)
	if !ok {
		return true
	}
	file, err := p.dir.Open(path.Base(missing.Path))
	if err == nil {
		_ = file.Close()
	}
	return logdir.IsGone(err) && p.claim.Check() == nil
}

// storedFrom returns the lowest offset that may still be stored. That is the log start, or the base
// of the first local segment if it is lower.
func (p *Partition) storedFrom() int64 {
	from := p.logStart.Load()
	if segments := *p.segments.Load(); len(segments) > 0 {
		from = min(from, segments[0].Base)
	}
	return from
}

// endOfFile returns the offset after the last record of the segment to which a file belongs. For a
// file of no segment it returns math.MaxInt64, so that retention never clears its damage.
func (p *Partition) endOfFile(name string) int64 {
	file, ok := logdir.ParseSegment(name)
	if !ok {
		return math.MaxInt64
	}
	// The file may have left the list, as after a compaction, so no base need be equal to its own.
	// The last segment that begins at or below it then gives the end.
	end := file.Base + 1
	for _, s := range *p.segments.Load() {
		if s.Base <= file.Base {
			end = max(end, s.End.Load())
		}
	}
	return end
}

// lacksDamage reports whether the manifest lacks known damage. The caller holds maintenance.
func (c *checkpointer) lacksDamage() bool {
	return slices.ContainsFunc(c.p.knownDamage(), func(d manifest.Damage) bool { return !slices.Contains(c.manifest.Damaged, d) })
}

// storeDamage adds the known damage to the manifest. The caller holds maintenance.
//
// Unlike in a checkpoint, a failed write need not end the leadership: either manifest may be on the
// volume, but both describe the same log. The next checkpoint stores the damage too.
func (c *checkpointer) storeDamage() error {
	if ended := c.p.Err(); ended != nil || !c.lacksDamage() {
		return ended
	}
	return c.withDeadline(func(watch *logdir.Watchdog) error {
		watch.Begin()
		return c.recordSyncedEnd()
	})
}

// damagedFiles is not a complete list of a partition's damage. It keeps enough to tell whether any
// damage ends above a given offset, such as the log start or the start of a transaction. So a new
// entry is added only if it ends above all others, and the list ascends by end offset.
//
// For example, reads find damage in segments that end at 200, 100 and 300, in that order. The list
// gets 200 and 300. Partition.Damage reports the first of them until retention has deleted its
// segment, and with it the one that ends at 100. It then reports the second.
type damagedFiles struct {
	mu    sync.Mutex
	found []manifest.Damage // shared with manifests, so it is replaced and never changed
}

// add records damage in a segment that ends at the offset end, and reports whether it did. A segment
// that has grown gets another entry only for damage at a later position. Otherwise each repeated
// read would extend the damage to the transactions that have begun since.
func (d *damagedFiles) add(err *CorruptionError, end int64) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	covers := func(f manifest.Damage) bool {
		return f.End >= end || (f.File == err.File && f.Position >= err.Offset)
	}
	if slices.ContainsFunc(d.found, covers) {
		return false
	}
	d.found = append(slices.Clip(d.found), manifest.Damage{File: err.File, Position: err.Offset, Cause: err.Cause, End: end})
	return true
}

// from returns the damage that ends above offset.
func (d *damagedFiles) from(offset int64) []manifest.Damage {
	d.mu.Lock()
	defer d.mu.Unlock()
	if i := slices.IndexFunc(d.found, func(f manifest.Damage) bool { return f.End > offset }); i >= 0 {
		return d.found[i:]
	}
	return nil
}

// ReportDamage stores a finding of Engine.PlanRepair as if a read had met it: see Damage. end is the
// offset after the last damaged record, or 0 for the end of the file's segment. After an error,
// this leader still reports the damage, and its next checkpoint stores it.
func (p *Partition) ReportDamage(ctx context.Context, f Finding, end int64) error {
	if end <= 0 {
		end = p.endOfFile(f.File)
	}
	p.damage.add(&CorruptionError{File: f.File, Offset: f.Offset, Cause: f.What}, end)
	p.wake()
	if err := p.checkpointer.maintain(ctx, p.checkpointer.storeDamage); err != nil {
		return fmt.Errorf("store damage of %s: %w", p.label, err)
	}
	return nil
}

// TransactionDamaged reports whether a producer's open transaction may have records in a segment
// with known damage: see Damage. Such a transaction must not commit before the repair.
func (p *Partition) TransactionDamaged(producerID int64) bool {
	return slices.ContainsFunc(p.knownDamage(), func(d manifest.Damage) bool {
		state, found := p.Producer(producerID)
		open := found && state.TransactionStart >= 0
		inSegment := d.End != math.MaxInt64 // see endOfFile
		return open && inSegment && state.TransactionStart < d.End
	})
}
