package storage

// This file has the calls through which a mirror copies its source: AppendMirrored adds the
// source's batches, FollowLogStart and ResetMirror follow its deletions, and NoteCaughtUp and
// NoteMissed record how well the mirror keeps up. They take effect only in manifest.PhaseCopying.
// That phase ends for good with a divergence, a repair, or a promotion, which opens the partition
// to producers; see mirroring.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
)

// MaxMirroredEpoch is the highest leader epoch of a mirrored batch. The mirror's own leaders need
// epochs above those of its batches, so the higher ones are left to them.
const MaxMirroredEpoch = 1 << 30

const (
	// maxGap is the most offsets that are filled at once. Each 2^31 of them take a segment.
	maxGap = 1 << 41
	// maxMirroredOffset keeps sums of offsets from overflowing.
	maxMirroredOffset = 1 << 62
)

// MirrorError is a batch or an offset of the source that the partition cannot take. A retry fails
// in the same way. The records before it stay readable.
type MirrorError struct {
	Offset int64
	Cause  string
	// Diverged means that the records here are no prefix of the source's. See Partition.SealMirror.
	Diverged bool
}

func (e *MirrorError) Error() string {
	return fmt.Sprintf("cannot mirror offset %d: %s", e.Offset, e.Cause)
}

func mirrorErrorf(offset int64, format string, values ...any) error {
	return &MirrorError{Offset: offset, Cause: fmt.Sprintf(format, values...)}
}

func divergedf(offset int64, format string, values ...any) error {
	return &MirrorError{Offset: offset, Cause: fmt.Sprintf(format, values...), Diverged: true}
}

// AppendMirrored queues the batches that the source has returned for a read_uncommitted fetch from
// the log end. They keep their bytes, offsets and leader epochs, except that a negative epoch
// becomes that of the previous batch. Offsets that the source lacks are stored as fillers, which
// Read leaves out. Sequences and topic rules are not checked again, and the commit always syncs.
//
// n is the number of bytes that were queued, and the ticket covers them even with an error. The
// rest, such as a last batch that is cut short, must be fetched again. The rule for reusing records
// is that of Append.
//
// Errors: *MirrorError, ErrNotFollowing, ErrStorageFull (while Append still has space), ErrClosed
// (also during the last step of a move), or why the leadership ended.
func (p *Partition) AppendMirrored(records []byte) (ticket Ticket, n int, err error) {
	intact, defect := intactPrefix(records)
	config := p.config.Load()
	now := time.Now()
	p.lockForAppend()
	defer p.mu.Unlock()
	if err := p.mirror.copyingLocked(); err != nil {
		return Ticket{}, 0, err
	}
	first := p.logEnd.Load()
	// The loop also stops once the log has grown by maxGap offsets, which bounds one call's fillers.
	for n < intact && p.logEnd.Load()-first < maxGap {
		b := batch.Batch(records[n:][:segment.BatchSize(records[n:])])
		if err := cmp.Or(p.mirror.checkLocked(b), p.mirror.checkTombstonesLocked(b, config, now)); err != nil {
			return ticket, n, err
		}
		if err := p.mirror.admitLocked(int64(len(b)), b.BaseOffset()); err != nil {
			return ticket, n, err
		}
		// An empty log can miss no tombstone, so it counts as caught up. That is noted only after
		// the checks, because refused attempts must not hide the lag.
		if p.mirror.emptyLocked() {
			p.mirror.noteCaughtUpLocked(now)
		}
		if b.LeaderEpoch() < 0 {
			b.SetLeaderEpoch(int32(p.epochs.Last()))
		}
		p.mirror.fillLocked(b.BaseOffset(), b.MaxTimestamp(), config, now)
		ticket.group = p.mirror.addLocked(b, config, now)
		ticket.result = AppendResult{BaseOffset: first, LastOffset: b.LastOffset(), LogStartOffset: p.logStart.Load(), AppendTime: -1}
		n += len(b)
	}
	if n == intact && defect != "" {
		return ticket, n, mirrorErrorf(p.logEnd.Load(), "the source's batch %s", defect)
	}
	return ticket, n, nil
}

// intactPrefix returns the size of the whole, valid batches that records begins with, and what is
// wrong with the next one, unless that is only cut short.
func intactPrefix(records []byte) (size int, defect string) {
	for size < len(records) {
		b, _, err := batch.Next(records[size:])
		switch {
		case errors.Is(err, batch.ErrTruncated):
			return size, ""
		case errors.Is(err, batch.ErrMagic):
			return size, "is not in message format v2; copy this topic with MirrorMaker 2"
		case err == nil && !b.ValidCRC():
			return size, "has a wrong checksum"
		case err != nil, b.Count()-1 > b.LastOffsetDelta(), b.Control() && b.Compression() != batch.None:
			return size, "is malformed"
		}
		if _, err := producers.MarkerOf(b); err != nil {
			return size, "has a malformed transaction marker"
		}
		size += len(b)
	}
	return size, ""
}

// copyingLocked returns nil if the source may change the log.
func (m *mirroring) copyingLocked() error {
	switch {
	case m.p.err != nil:
		return m.p.err
	case m.state.Phase == manifest.PhaseSealed:
		return fmt.Errorf("%w: it has diverged, it was repaired, or its promotion has begun", ErrNotFollowing)
	case m.state.Phase != manifest.PhaseCopying:
		return ErrNotFollowing
	}
	return nil
}

// checkLocked checks the leader epoch and the base offset of a batch, which its checksum does not
// cover. The log's epochs must never fall. So the batch's epoch must not be below the last one, and
// must be below this leader's own, under which it appends after a promotion.
func (m *mirroring) checkLocked(b batch.Batch) error {
	switch epoch, highest := Epoch(b.LeaderEpoch()), min(m.p.claim.Epoch-1, MaxMirroredEpoch); {
	case epoch > highest:
		return mirrorErrorf(b.BaseOffset(), "the source's leader epoch %d is above this partition's limit of %d", epoch, highest)
	case epoch >= 0 && epoch < m.p.epochs.Last():
		return divergedf(b.BaseOffset(), "the source's leader epoch falls from %d to %d", m.p.epochs.Last(), epoch)
	}
	return checkGap(m.p.logEnd.Load(), b.BaseOffset())
}

// checkGap checks that the source may continue at the offset next when this log ends at end.
func checkGap(end, next int64) error {
	switch {
	case next < end:
		return divergedf(end, "the source's batch begins at offset %d, so the logs differ", next)
	case next-end > maxGap, next > maxMirroredOffset:
		return mirrorErrorf(end, "the source continues at offset %d, which is too far ahead", next)
	}
	return nil
}

// checkTombstonesLocked refuses a batch that shows compaction, by a gap before it or by missing
// records, if the mirror has not caught up for longer than Config.DeleteRetention. By then the
// source may have removed tombstones and transaction markers that were never copied. Deleted keys
// would then stay in the mirror, and transactions would stay open.
func (m *mirroring) checkTombstonesLocked(b batch.Batch, config *Config, now time.Time) error {
	end := m.p.logEnd.Load()
	compacted := !m.emptyLocked() && config.Compact && (b.BaseOffset() > end || b.Count() <= b.LastOffsetDelta())
	if retention := config.DeleteRetention.Milliseconds(); compacted && now.UnixMilli()-m.state.CaughtUp > retention {
		return mirrorErrorf(end, "the source has compacted it while the mirror was behind for longer than "+
			"delete.retention.ms (%d), so tombstones may be missing", retention)
	}
	return nil
}

// emptyLocked reports whether the log has no record whose tombstone it could miss.
func (m *mirroring) emptyLocked() bool { return m.state.LastEnd <= m.p.logStart.Load() }

// admitLocked checks that the volume has space for a batch of size bytes at offset, and for the
// files of the fillers below it. A source can be larger than the volume, so a mirror leaves a
// margin to producers, and never marks the volume as full.
func (m *mirroring) admitLocked(size, offset int64) error {
	// A segment spans at most math.MaxInt32 offsets, so the fillers of a long gap need new segments.
	files := (offset - m.p.logEnd.Load()) / math.MaxInt32 * volume.FilesOfSegment
	_, inodes, limits := m.p.volume.Space.Left()
	bytesFit := m.p.volume.Fits(size + files*logdir.FileBlock)
	// Producers may use the inodes down to one margin, so a mirror stops at two.
	inodesFit := inodes-files >= 2*limits.InodeMargin
	if !bytesFit || !inodesFit {
		return fmt.Errorf("%w: volume %s keeps its remaining space for producers", ErrStorageFull, m.p.volume.ID)
	}
	return m.p.mayAppendLocked(size, false) // a mirrored batch is never essential
}

// fillLocked queues fillers, which are empty batches, for the offsets from the log end up to
// offset. The log must stay contiguous, because a takeover would take a gap for its end.
func (m *mirroring) fillLocked(offset, timestamp int64, config *Config, now time.Time) {
	for end := m.p.logEnd.Load(); end < offset; end = m.p.logEnd.Load() {
		delta := min(offset-end-1, math.MaxInt32)
		m.addLocked(batch.NewFiller(end, int32(delta), int32(m.p.epochs.Last()), timestamp), config, now)
	}
}

// addLocked queues a batch or a filler at the log end, and returns the group that commits it.
func (m *mirroring) addLocked(b batch.Batch, config *Config, now time.Time) *commitGroup {
	m.state.Note(b)
	if b.Filler() {
		m.publish() // readers look for fillers only below the published FillersEnd
	}
	marker, _ := producers.MarkerOf(b) // intactPrefix has read it
	return m.p.placeLocked(b, marker, config, AppendOptions{Sync: true}, now)
}

// NoteCaughtUp records that the log end has reached the high watermark that the source had at the
// given time. Once the latest such time is more than Config.DeleteRetention ago, a compacted
// partition refuses batches that the source has compacted. It never waits for a file operation.
func (p *Partition) NoteCaughtUp(at time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mirror.copyingLocked() == nil {
		p.mirror.noteCaughtUpLocked(at)
	}
}

// The stored time at which a mirror had caught up may lag by an eighth of Config.DeleteRetention,
// and in any case by minCaughtUpLag.
const (
	caughtUpLagDivisor = 8
	minCaughtUpLag     = time.Minute
)

func (m *mirroring) noteCaughtUpLocked(at time.Time) {
	config := m.p.config.Load()
	m.state.CaughtUp = max(m.state.CaughtUp, at.UnixMilli())
	// An idle partition writes no manifest, and would look far behind to its next leader. So a
	// checkpoint starts when the stored time lags by more than a small part of the retention.
	maxLag := max(config.DeleteRetention/caughtUpLagDivisor, minCaughtUpLag).Milliseconds()
	if config.Compact && m.state.CaughtUp-m.storedCaughtUp > maxLag {
		m.p.checkpointer.startLocked()
	}
}

// FollowLogStart is DeleteRecords for a following partition, whose retention is the source's. The
// offset may be as high as the log end.
//
// Errors: ErrNotFollowing, and those of DeleteRecords.
func (p *Partition) FollowLogStart(ctx context.Context, offset int64) error {
	return p.mirror.maintain(ctx, func() error {
		if end := p.logEnd.Load(); offset > end {
			return fmt.Errorf("offset %d is above the log end %d: %w", offset, end, ErrOffsetOutOfRange)
		}
		_, err := p.remover.advanceLogStart(ctx, offset, byMirror)
		return err
	})
}

// ResetMirror is for a source whose log start has passed the log end here. It deletes all records,
// and forgets producers and open transactions, whose markers may be among the missed offsets.
//
// If the source is empty, emptyAt is its log start, and this log then starts and ends there too.
// Otherwise pass 0, because the source's first batch may begin below its log start: fetch from that
// start, and call AppendMirrored and FollowLogStart.
//
// The errors are those of AppendMirrored and that of ctx. The call can be repeated.
func (p *Partition) ResetMirror(ctx context.Context, emptyAt int64) error {
	return p.mirror.maintain(ctx, func() error {
		end := p.logEnd.Load()
		if err := checkGap(end, max(end, emptyAt)); err != nil {
			return err
		}
		if err := p.mirror.deleteAll(ctx); err != nil || emptyAt <= end {
			return err
		}
		if err := p.mirror.fill(emptyAt); err != nil {
			return err
		}
		_, err := p.remover.advanceLogStart(ctx, emptyAt, byMirror)
		return err
	})
}

// NoteMissed counts the offsets from the log end up to the source's log start as deleted before
// they were copied. No offset is counted twice. The next manifest stores the count, so call it
// before ResetMirror.
func (p *Partition) NoteMissed(sourceStart int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	state := &p.mirror.state
	from := max(p.logEnd.Load(), state.MissedEnd) // the first offset not yet copied or counted
	if state.Phase == manifest.PhaseCopying && checkGap(from, sourceStart) == nil {
		state.Missed = state.Missed + sourceStart - from
		state.MissedEnd = sourceStart
		state.MissedAt = time.Now().UnixMilli()
	}
}

// maintain calls f with the maintenance lock, if the partition still copies its source. It checks
// that with the lock, because a call that has waited for a promotion must not delete local records.
func (m *mirroring) maintain(ctx context.Context, f func() error) error {
	err := m.p.checkpointer.maintain(ctx, func() error {
		m.p.mu.Lock()
		err := m.copyingLocked()
		m.p.mu.Unlock()
		if err != nil {
			return err
		}
		return f()
	})
	if err != nil {
		return fmt.Errorf("move log start of %s: %w", m.p.label, err)
	}
	return nil
}

// deleteAll drops all records and all producers. One manifest drops both, because records whose
// transaction was forgotten would be read as committed. The caller has the maintenance lock.
func (m *mirroring) deleteAll(ctx context.Context) error {
	if err := m.p.pause(); err != nil {
		return err
	}
	defer m.p.resume()
	end := m.p.logEnd.Load()
	if m.p.logStart.Load() == end && m.p.producerCount() == 0 {
		return nil
	}
	emptyLog := func(next *manifest.Manifest) {
		next.LogStart = end
		next.Producers = nil
	}
	if err := m.p.checkpointer.checkpoint(ctx, emptyLog); err != nil {
		return err
	}
	// The log start rises first. Forgetting the open transactions raises the last stable offset, and
	// their records must not be readable by then.
	m.p.logDeletion(m.p.logStart.Load(), end, byMirror)
	m.p.remover.showLogStart(end)
	m.p.mu.Lock()
	defer m.p.mu.Unlock()
	clear(m.p.producers)
	m.p.transactions.Ongoing = nil
	m.p.transactions.RecomputeUnstable()
	return nil
}

// fill moves the log end up to offset, with fillers alone.
func (m *mirroring) fill(offset int64) error {
	m.p.mu.Lock()
	defer m.p.mu.Unlock()
	if err := m.admitLocked(0, offset); err != nil {
		return err
	}
	now := time.Now()
	m.fillLocked(offset, now.UnixMilli(), m.p.config.Load(), now)
	return nil
}
