package storage

import (
	"errors"
	"math"
	"slices"
	"sync"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// Damage returns the first *CorruptionError that a read or a compaction of this leadership has
// found, or nil. Appends and reads of other offsets continue. Damage is forgotten once retention or
// DeleteRecords has deleted its segment.
func (p *Partition) Damage() error { return p.damage.first(p.storedFrom()) }

// failedRead returns the error to report for a read of the log, and acts on damage.
func (p *Partition) failedRead(err error) error {
	if err == nil {
		return nil // before errors.As, which allocates
	}
	damage, unsynced := logdir.AsDamage(err), p.committer.isUnsynced(err)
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
		// A sync would make the loss permanent, and release the journal's entries. The next takeover
		// replays them. It is no damage yet: a crash of the file server loses unsynced bytes.
		p.fail(&StorageError{Op: "read unsynced records of", Path: p.label, Err: errors.New(err.Error())})
		return p.Err()
	}
	if p.damage.add(damage, p.endOfFile(damage.File)) {
		p.logger().Error().Err(damage).Msg("partition is damaged: reads of that place fail, writes continue")
	}
	return damage
}

// storedFrom returns the offset below which neither a file nor the remote store has a record.
func (p *Partition) storedFrom() int64 {
	from := p.logStart.Load()
	if segments := *p.segments.Load(); len(segments) > 0 {
		from = min(from, segments[0].Base)
	}
	return from
}

// endOfFile returns the offset after a file's segment, or the largest offset for any other file.
func (p *Partition) endOfFile(name string) int64 {
	file, ok := logdir.ParseSegment(name)
	if !ok {
		return math.MaxInt64
	}
	end := file.Base + 1
	for _, s := range *p.segments.Load() {
		if s.Base <= file.Base {
			end = max(end, s.End.Load())
		}
	}
	return end
}

// damagedFiles lists a partition's damage by ascending end offset.
type damagedFiles struct {
	mu    sync.Mutex
	found []damagedFile
}

type damagedFile struct {
	err *CorruptionError
	end int64
}

// add records damage that outlasts the known damage, and reports whether it did.
func (d *damagedFiles) add(err *CorruptionError, end int64) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if slices.ContainsFunc(d.found, func(f damagedFile) bool { return f.end >= end || f.err.File == err.File }) {
		return false
	}
	d.found = append(d.found, damagedFile{err, end})
	return true
}

func (d *damagedFiles) first(from int64) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, f := range d.found {
		if f.end > from {
			return f.err
		}
	}
	return nil
}
