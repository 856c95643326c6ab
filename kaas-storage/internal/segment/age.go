package segment

import (
	"context"
	"errors"
	"math"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// RecordTimestamp is the largest timestamp that a lookup may find in the batch: a marker's is not a
// record's, and compaction may have left no record.
func RecordTimestamp(b batch.Batch) int64 {
	if b.Control() || b.Count() == 0 {
		return batch.NoTimestamp
	}
	return b.MaxTimestamp()
}

// NewestTimestamp is the largest record timestamp in the segment, batch.NoTimestamp when no index
// knows it.
func (s *Segment) NewestTimestamp() (int64, error) {
	if !s.Index.KnowsNewest() {
		defer s.Times.CloseUnused() // the caller goes on to any number of segments
	}
	entry, found, err := s.Index.largest(&s.Times)
	if err != nil {
		return 0, s.WrapError("read time index", err)
	}
	if !found {
		return batch.NoTimestamp, nil
	}
	return entry.Timestamp, nil
}

// EndsBefore reports whether the time index shows all records to be older than ms. Otherwise it
// leaves that file open for the search.
func (s *Segment) EndsBefore(ms int64) (bool, error) {
	opens := !s.Index.KnowsNewest()
	newest, found, err := s.Index.largest(&s.Times)
	if err != nil {
		return false, s.WrapError("read time index", err)
	}
	older := (found && newest.Timestamp < ms) || (s.Compacted() && s.Committed.Load() == 0)
	if older && opens {
		s.Times.CloseUnused()
	}
	return older, nil
}

// ConfirmedNewest is NewestTimestamp without trust in an inherited or missing time index.
func (s *Segment) ConfirmedNewest(ctx context.Context) (int64, error) {
	newest, err := s.NewestTimestamp()
	if err != nil || newest == batch.NoTimestamp {
		return s.ScanNewest(ctx, s.Base, s.End.Load())
	}
	if claimed, unconfirmed := s.Index.unconfirmed(); unconfirmed {
		if err := s.confirmNewest(claimed); err != nil {
			return 0, err
		}
	}
	return s.NewestTimestamp()
}

// ScanNewest finds the largest timestamp of the offsets [start, limit) in the verified batches.
func (s *Segment) ScanNewest(ctx context.Context, start, limit int64) (int64, error) {
	file, err := s.Log.Acquire()
	if err != nil {
		return 0, s.WrapError("open segment", err)
	}
	defer s.Log.Release()
	newest := int64(math.MinInt64)
	err = s.ScanChecked(file, s.Start(), UnknownEpochs, func(header batch.Batch, _ Place) bool {
		if header.BaseOffset() >= limit || ctx.Err() != nil {
			return false
		}
		if header.LastOffset() >= start {
			newest = max(newest, RecordTimestamp(header))
		}
		return true
	})
	return max(newest, batch.NoTimestamp), errors.Join(err, context.Cause(ctx))
}

// Expired reports whether the newest record is older than age. A segment without record timestamps is
// as old as the last append to it, and so is one with transactions. In Kafka, the time of a commit
// marker keeps results with old event times. Here the marker can be in a later segment, because each
// leader begins a new one.
func (s *Segment) Expired(age time.Duration, now time.Time) (bool, error) {
	if age < 0 {
		return false, nil
	}
	newest, err := s.NewestTimestamp()
	if err != nil {
		return false, err
	}
	if newest < 0 {
		newest = s.Modified.Load()
	}
	if !OlderThan(newest, age, now) {
		return false, nil
	}
	if claimed, unconfirmed := s.Index.unconfirmed(); unconfirmed {
		if err := s.confirmNewest(claimed); err != nil {
			return false, err
		}
		return s.Expired(age, now)
	}
	// This spares most segments the search for a transaction.
	if s.IdleFor(age, now) {
		return true, nil
	}
	transactional, err := s.hasTransactions()
	return err == nil && !transactional, err
}

// OlderThan reports whether a timestamp in ms since 1970 is more than age before now. A negative age
// sets no limit.
func OlderThan(timestamp int64, age time.Duration, now time.Time) bool {
	return age >= 0 && timestamp < now.UnixMilli()-age.Milliseconds()
}

// IdleFor reports whether the last append to the segment is older than age.
func (s *Segment) IdleFor(age time.Duration, now time.Time) bool {
	return OlderThan(s.Modified.Load(), age, now)
}

// TooYoung reports whether the compaction lag exempts the segment. Its age is that of Expired.
func (s *Segment) TooYoung(lag time.Duration, now time.Time) (bool, error) {
	if lag <= 0 {
		return false, nil
	}
	old, err := s.Expired(lag, now)
	return !old, err
}

// confirmNewest corrects the largest timestamp of an inherited segment from its verified batches, before
// retention deletes it for its age: a damaged or shortened time index makes a segment look older.
// With timestamps that rise, it reads only the end of the file.
func (s *Segment) confirmNewest(claimed TimeEntry) error {
	defer s.Log.CloseUnused()
	defer s.Offsets.CloseUnused()
	file, err := s.Log.Acquire()
	if err != nil {
		return s.WrapError("open segment", err)
	}
	defer s.Log.Release()
	from, err := s.SeekTimestamp(file, claimed)
	if err != nil {
		return err
	}
	at, err := s.seekPlace(NewHeaderReader(file, s.Committed.Load()), from)
	if err != nil {
		return err
	}
	newest := TimeEntry{Timestamp: batch.NoTimestamp}
	err = s.ScanChecked(file, at, UnknownEpochs, func(header batch.Batch, _ Place) bool {
		if timestamp := RecordTimestamp(header); timestamp > newest.Timestamp {
			newest = TimeEntry{timestamp, uint32(header.LastOffset() - s.Base)}
		}
		return true
	})
	if logdir.AsDamage(err) != nil {
		// The rest cannot be read, so the time of the last append stands in for its timestamps.
		newest.Timestamp = max(newest.Timestamp, s.Modified.Load())
		err = nil
	}
	if err == nil {
		s.Index.confirm(newest)
	}
	return err
}

// MarkerTimestamp is the timestamp of a transaction marker, and batch.NoTimestamp for other batches.
func MarkerTimestamp(b batch.Batch) int64 {
	if !b.Control() {
		return batch.NoTimestamp
	}
	return b.MaxTimestamp()
}

// transactionUse says whether a segment has transactional batches. No index has that, so only the
// writer of a segment knows it without a scan.
type transactionUse struct {
	found atomic.Bool
	known atomic.Bool
}

func (u *transactionUse) note(transactional bool) {
	if transactional && !u.found.Load() {
		u.found.Store(true)
	}
	if !u.known.Load() {
		u.known.Store(true)
	}
}

// hasTransactions reads the batches of an inherited segment once, up to the first transactional one.
func (s *Segment) hasTransactions() (bool, error) {
	if s.transactions.known.Load() {
		return s.transactions.found.Load(), nil
	}
	defer s.Log.CloseUnused()
	file, err := s.Log.Acquire()
	if err != nil {
		return false, s.WrapError("open segment", err)
	}
	defer s.Log.Release()
	found := false
	err = s.ScanChecked(file, s.Start(), UnknownEpochs, func(header batch.Batch, _ Place) bool {
		found = header.Transactional() || header.Control()
		return !found
	})
	if logdir.AsDamage(err) != nil {
		found = true // the rest cannot be read, and may have one
	} else if err != nil {
		return false, err
	}
	s.transactions.note(found)
	return found, nil
}
