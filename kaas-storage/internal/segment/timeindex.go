package segment

// A wrong entry of a time index would make a search skip records. So the first search of an
// inherited index compares it with the checksum in the segment's Row. If that is missing or wrong,
// the search compares each entry with the batches, and later ones use only the entries that agree.
// The batches remain the truth, so no outcome of this is damage.

import (
	"cmp"
	"context"
	"hash/crc32"
	"math"
	"slices"
	"sort"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// timeCheck is what a SparseIndex knows about the correctness of its time entries.
type timeCheck struct {
	sum      uint32       // of the entries that are known to be right
	verified bool         // searches may begin: in the file, or in agreed if that is not nil
	agreed   *[]TimeEntry // replaces a file that has wrong entries
	audit    *timeAudit   // of a search that was canceled
}

// add notes an entry that this process has derived from its batch.
func (c *timeCheck) add(e TimeEntry) {
	c.sum = crc32.Update(c.sum, logdir.Castagnoli, EncodeTimeEntries([]TimeEntry{e}))
}

// timeAudit is the progress of a comparison of the time index with the batches. The next search
// continues it, because a large segment can take longer than a client waits.
type timeAudit struct {
	at     Place
	newest TimeEntry   // of the batches before at; its timestamp means nothing at the start
	agreed []TimeEntry // the entries that these batches have confirmed
}

// SurelyEndsBefore is EndsBefore without trust in a time index that has no checksum. The last batches
// then confirm it.
func (s *Segment) SurelyEndsBefore(ms int64) (bool, error) {
	older, err := s.EndsBefore(ms)
	claimed, unconfirmed := s.Index.unconfirmed()
	if !older || !unconfirmed {
		return older, err
	}
	if err := s.confirmNewest(claimed); err != nil {
		return false, err
	}
	return s.EndsBefore(ms)
}

// SeekTime returns an offset below which the segment has no record of the time ms or later.
func (s *Segment) SeekTime(ctx context.Context, file vfs.File, ms int64) (int64, error) {
	if err := s.verifyTimes(ctx, file); err != nil {
		return 0, err
	}
	entry, found, err := s.timeEntryBefore(ms)
	if err != nil {
		return 0, s.WrapError("read time index", err)
	}
	if !found {
		return s.Base, nil
	}
	return s.SeekTimestamp(file, entry) // the file may have changed since it was verified
}

func (s *Segment) timeEntryBefore(ms int64) (TimeEntry, bool, error) {
	agreed := s.Index.checkOfTimes().agreed
	if agreed == nil {
		return s.Index.before(ms, &s.Times)
	}
	later := sort.Search(len(*agreed), func(i int) bool { return (*agreed)[i].Timestamp >= ms })
	if later == 0 {
		return TimeEntry{}, false, nil
	}
	return (*agreed)[later-1], true, nil
}

func (x *SparseIndex) checkOfTimes() timeCheck {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.timeCheck
}

// ConfirmsNewest reports whether the largest timestamp is known from the batches.
func (x *SparseIndex) ConfirmsNewest() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.anyTime && x.confirmed
}

// verifyTimes reads an inherited time index once. Concurrent searches may each do that.
func (s *Segment) verifyTimes(ctx context.Context, file vfs.File) error {
	x := &s.Index
	check := x.checkOfTimes()
	if check.verified {
		return nil
	}
	count, err := x.storedTimes(&s.Times)
	if err != nil {
		return s.WrapError("read time index", err)
	}
	// An index has at most one entry for each batch, which bounds the memory for a file that has grown.
	stored := make([]byte, min(count, s.Committed.Load()/batch.HeaderSize)*TimeEntrySize)
	if len(stored) > 0 {
		if err := s.Times.ReadFull(stored, 0); err != nil {
			return err
		}
	}
	whole := int64(len(stored)) == count*TimeEntrySize
	if !whole || crc32.Checksum(stored, logdir.Castagnoli) != check.sum {
		return s.auditTimes(ctx, file, stored, count)
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.timeCheck.verified = true
	return nil
}

// auditTimes compares the stored bytes of a time index that has count entries with the batches.
func (s *Segment) auditTimes(ctx context.Context, file vfs.File, stored []byte, count int64) error {
	x := &s.Index
	audit := timeAudit{at: s.Start()}
	if earlier := x.checkOfTimes().audit; earlier != nil {
		audit = *earlier
		audit.agreed = slices.Clip(audit.agreed)
	}
	entries := make(map[TimeEntry]bool, len(stored)/TimeEntrySize)
	for entry := range slices.Chunk(stored, TimeEntrySize) {
		entries[DecodeTimeEntry(entry)] = true
	}
	var canceled error
	err := s.ScanChecked(file, audit.at, UnknownEpochs, func(header batch.Batch, at Place) bool {
		if timestamp := RecordTimestamp(header); at.Position == 0 || timestamp > audit.newest.Timestamp {
			audit.newest = TimeEntry{timestamp, uint32(header.LastOffset() - s.Base)}
			if entries[audit.newest] {
				audit.agreed = append(audit.agreed, audit.newest)
			}
		}
		audit.at = at.After(header)
		canceled = context.Cause(ctx)
		return canceled == nil
	})
	x.mu.Lock()
	defer x.mu.Unlock()
	switch {
	case logdir.AsDamage(err) != nil:
		// A search that reaches this batch reports it. The index lets others begin after it.
		x.timeCheck.verified = true
		return nil
	case err != nil:
		return err
	case canceled != nil:
		x.timeCheck.audit = &audit
		return canceled
	}
	x.adoptAuditLocked(audit, count)
	return nil
}

// adoptAuditLocked stores the result of a complete audit, which the next manifest passes on.
func (x *SparseIndex) adoptAuditLocked(audit timeAudit, count int64) {
	sum := crc32.Checksum(EncodeTimeEntries(audit.agreed), logdir.Castagnoli)
	x.timeCheck = timeCheck{sum: sum, verified: true}
	if int64(len(audit.agreed)) != count {
		x.timeCheck.agreed = &audit.agreed
	}
	if audit.at.Position > 0 {
		x.newest = audit.newest
		x.anyTime = true
		x.confirmed = true
	}
}

// NewestWithin returns the largest record timestamp of the offsets [start, limit). It reads the
// batches unless the segment's newest one lies in that range.
func (s *Segment) NewestWithin(ctx context.Context, start, limit int64) (int64, error) {
	if s.Base >= limit || s.End.Load() <= start || s.Committed.Load() == 0 {
		return batch.NoTimestamp, nil
	}
	if _, err := s.NewestTimestamp(); err != nil {
		return 0, err
	}
	if claimed, unconfirmed := s.Index.unconfirmed(); unconfirmed {
		if err := s.confirmNewest(claimed); err != nil {
			return 0, err
		}
	}
	x := &s.Index
	x.mu.Lock()
	newest, known := x.newest, x.anyTime
	x.mu.Unlock()
	if offset := s.Base + int64(newest.Relative); known && start <= offset && offset < limit {
		return max(newest.Timestamp, batch.NoTimestamp), nil
	}
	file, err := s.Log.Acquire()
	if err != nil {
		return 0, s.WrapError("open segment", err)
	}
	defer s.Log.Release()
	from, err := s.seekNewestBelow(ctx, file, limit)
	if err != nil {
		return 0, err
	}
	return s.scanNewestChecked(ctx, file, max(from, start), limit)
}

// seekNewestBelow returns the offset of a batch below limit that no earlier one is newer than.
func (s *Segment) seekNewestBelow(ctx context.Context, file vfs.File, limit int64) (int64, error) {
	if err := s.verifyTimes(ctx, file); err != nil {
		return 0, err
	}
	for ms := int64(math.MaxInt64); ; {
		entry, found, err := s.timeEntryBefore(ms)
		switch {
		case err != nil:
			return 0, s.WrapError("read time index", err)
		case !found:
			return s.Base, nil
		case s.Base+int64(entry.Relative) < limit:
			return s.SeekTimestamp(file, entry)
		}
		ms = entry.Timestamp
	}
}

func (s *Segment) scanNewestChecked(ctx context.Context, file vfs.File, start, limit int64) (int64, error) {
	newest := batch.NoTimestamp
	from, _, err := s.Locate(file, start)
	if err != nil {
		return newest, nilIfEOF(err)
	}
	err = s.ScanChecked(file, from, UnknownEpochs, func(header batch.Batch, _ Place) bool {
		if header.BaseOffset() >= limit {
			return false
		}
		newest = max(newest, RecordTimestamp(header))
		return header.LastOffset()+1 < limit && ctx.Err() == nil
	})
	return newest, cmp.Or(err, context.Cause(ctx))
}
