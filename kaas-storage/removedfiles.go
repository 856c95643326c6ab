package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Another program may remove files of a log while it is led. Writes and syncs of a removed file can
// still succeed, so commits would go on acknowledging records that the next leader cannot find.
// Each checkpoint therefore looks for removed files (checkFiles). While this leader has such a file
// open, its bytes are still readable, and restoreRemoved copies them back under the old name.

// segmentsPerOpen is about how many segments a listing covers in the time that opening a file
// takes.
const segmentsPerOpen = 40

// checkFiles looks for removed files with records below state.end, the log end that the checkpoint
// has captured. The caller holds the lock c.maintenance.
//
// If a removed log file is still open, it is copied back and the leadership ends. Any other loss is
// only recorded as damage.
func (c *checkpointer) checkFiles(ctx context.Context, state captured) error {
	var removed []*segment.Segment
	var first *segment.File
	err := c.withDeadline(func(*logdir.Watchdog) (err error) {
		removed, first, err = c.findRemoved(state)
		return err
	})
	if err == nil && first != nil {
		damage := &CorruptionError{Dir: c.p.dir.Path(), File: first.Name.String(), Offset: -1, Cause: "the file was removed"}
		if slices.ContainsFunc(removed, c.isRestorable) {
			err = c.restoreRemoved(ctx, removed, damage)
		} else {
			_ = c.p.failedRead(damage) // records it; appends do not need the file
		}
	}
	if err != nil {
		c.p.fail(err)
	}
	return err
}

// findRemoved returns the segments whose log file was removed, and a missing file to report. Only
// log files and transaction indexes count, because a takeover can do without offset and time
// indexes. The reported file is the oldest missing log file, or else the oldest missing index.
func (c *checkpointer) findRemoved(state captured) (removed []*segment.Segment, first *segment.File, _ error) {
	if len(state.segments) == 0 {
		return nil, nil, nil
	}
	segments, names, err := c.listUnlessSlow(state.segments)
	// If the whole directory is gone, so is the claim, and its check gives the error to report.
	if errors.Is(err, ErrDeleted) {
		return nil, nil, c.p.claim.Check()
	} else if err != nil {
		return nil, nil, err
	}
	// The loop runs backward, so that the oldest finding is the last to set first. A file that
	// names lacks is only a candidate, and IsRemoved decides by opening it.
	for _, s := range slices.Backward(segments) {
		switch {
		case s.Base >= state.end: // it has no record below the captured log end
		case !names.Has(s.Log.Name) && s.Log.IsRemoved():
			removed = append(removed, s)
			first = &s.Log
		case removed == nil && s.Aborted.Count() > 0 && !names.Has(s.Transactions.Name) && s.Transactions.IsRemoved():
			first = &s.Transactions
		}
	}
	if first == nil {
		return nil, nil, nil
	}
	// A new leader removes files too, so their absence is damage only while the claim is valid.
	return removed, first, c.p.claim.Check()
}

// isRestorable reports whether the log file of s can be copied back after its removal, which needs
// an open handle. The segments that this leader has appended to since the recovery point (grows)
// count as open.
func (c *checkpointer) isRestorable(s *segment.Segment) bool {
	return c.grows(s) || s.Log.Opened.Load()
}

// listUnlessSlow returns the segments to check, and the names that are known to exist. Usually
// those are all segments and a new listing.
//
// Clients wait during a handover, and the listing of a long log is slow. So in that case it returns
// only the segments that this leader can restore, because the next leader could not. The listing is
// then empty, which makes findRemoved open each of them.
func (c *checkpointer) listUnlessSlow(all []*segment.Segment) ([]*segment.Segment, *logdir.Listing, error) {
	if c.p.leading() != nil { // a handover has begun, or the leadership has ended
		open := slices.DeleteFunc(slices.Clone(all), func(s *segment.Segment) bool { return !c.isRestorable(s) })
		listingIsSlower := (len(open)+1)*segmentsPerOpen < len(all)
		if listingIsSlower {
			return open, new(logdir.Listing), nil
		}
	}
	names, err := logdir.List(c.p.dir)
	return all, names, err
}

// restoreRemoved stops appends, and copies back the segments that are still open. It always returns
// an error, which ends the leadership: even after a success, this leader's handles refer to the
// removed files and not to the copies.
func (c *checkpointer) restoreRemoved(ctx context.Context, removed []*segment.Segment, damage *CorruptionError) error {
	if err := c.p.pauseAndSync(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	return c.withDeadline(func(watch *logdir.Watchdog) error {
		// The synced end is stored first. If a copy then fails, the next leader knows that records
		// are missing, and does not reuse their offsets.
		failed := c.recordSyncedEnd()
		for _, s := range removed {
			failed = errors.Join(failed, c.restoreSegment(watch, s))
		}
		if err := c.p.claim.Check(); err != nil {
			return err
		}
		if failed != nil {
			return fmt.Errorf("%w, and cannot be restored: %s", damage, failed.Error())
		}
		return &StorageError{Op: "check segment", Path: damage.Dir + "/" + damage.File, Err: ErrSegmentRestored}
	})
}

// restoreSegment copies a removed log file from its open handle. The temporary file is named like
// an unfinished manifest, so that the next leader removes a leftover, whichever version of kaas it
// runs.
//
// This is safe even if the leader has been fenced. The copy appears by a rename, with the same name
// and the same bytes as before. If a later leader has dropped the file from the log, a late copy is
// garbage. A crash loses the handle, so nobody can finish the copy, and the next takeover reports
// the loss.
func (c *checkpointer) restoreSegment(watch *logdir.Watchdog, s *segment.Segment) error {
	source, err := s.Log.Acquire()
	if err != nil {
		return err
	}
	defer s.Log.Release()
	size := s.Committed.Load()
	if !c.p.volume.Spare(size, c.p.essential) {
		return ErrStorageFull
	}
	name := fmt.Sprintf(".%s.%d.tmp", logdir.ManifestName(c.p.claim.Epoch), s.Base)
	target, err := c.p.dir.Create(name)
	if err != nil {
		return err
	}
	if err := errors.Join(copySynced(watch, target, source, size), target.Close()); err != nil {
		return errors.Join(err, c.p.dir.Remove(name))
	}
	if err := c.p.dir.Rename(name, s.Log.Name.String()); err != nil {
		return err
	}
	return c.p.dir.Sync()
}

// copySynced syncs in pieces, so that no single call of a large copy reaches the deadline.
func copySynced(watch *logdir.Watchdog, target, source vfs.File, size int64) error {
	pieces := &pace.Writer{File: target, Pieces: new(pace.Pieces), Turn: func(_ int64, sync func() error) error {
		defer watch.Begin()
		return sync()
	}}
	watch.Begin()
	if _, err := io.CopyN(io.NewOffsetWriter(pieces, 0), io.NewSectionReader(source, 0, size), size); err != nil {
		return err
	}
	return pieces.Sync()
}

// noteRemovalInCommit stores how far the log was durable, for a commit that has found its segment
// gone, so that the next leader does not reuse the lost offsets. It does nothing if the maintenance
// lock is taken, because the holder may be waiting for this commit.
func (c *checkpointer) noteRemovalInCommit() {
	select {
	case c.maintenance <- struct{}{}:
		defer c.unlock()
		_ = c.withDeadline(func(*logdir.Watchdog) error { return c.recordSyncedEnd() }) // the commit's error is reported
	default:
	}
}
