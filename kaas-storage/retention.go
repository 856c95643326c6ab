package storage

// This file applies retention to the local segments, and has the rules that every cleanup shares.
// A cleanup is retention in either tier, a compaction, or the disabling of tiering. None can be
// undone, so each takes these steps:
//
//  1. It judges the log by one copy of the settings.
//  2. If records are due, confirmCleanup asks whether those settings are in force for the whole
//     cluster. A leader that was frozen or cut off may have outdated ones.
//  3. With the maintenance lock, it checks that the settings are still the same (Config.cleansLike),
//     and writes the manifest.
//
// If step 2 or 3 fails, nothing is deleted, and a later pass judges again.

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

// deletionRule says why records are deleted, in Kafka's words.
type deletionRule string

const (
	kept         deletionRule = ""
	byAge        deletionRule = "retention.ms"
	bySize       deletionRule = "retention.bytes"
	byAgeAndSize deletionRule = "retention.ms and retention.bytes"
	byDisabling  deletionRule = "remote.log.delete.on.disable"
	byRequest    deletionRule = "DeleteRecords"
	byMirror     deletionRule = "log start of the mirror's source"
)

// local names the same limits of local retention.
func (r deletionRule) local() string {
	return strings.ReplaceAll(string(r), "retention.", "local.retention.")
}

// expiry is the offset below which retention deletes, and the limits that ask for it.
type expiry struct {
	end  int64
	rule deletionRule
}

func (e *expiry) extend(end int64, rule deletionRule) {
	if e.rule != kept && e.rule != rule {
		rule = byAgeAndSize
	}
	*e = expiry{end, rule}
}

// retain is one retention pass: it expires producers, and moves the log start past the expired
// segments. It corresponds to UnifiedLog.deleteOldSegments in Kafka.
func (r *remover) retain() {
	r.p.expireProducers()
	r.p.checkpointer.noteOutdated() // many expired producers make a checkpoint due
	err := r.deleteExpired(r.p.engine.ctx)
	if err != nil && r.p.Err() == nil && !errors.Is(err, context.Canceled) {
		r.p.logger().Error().Err(err).Msg("retention pass failed")
	}
	r.p.mu.Lock()
	defer r.p.mu.Unlock()
	close(r.retaining)
	r.retaining = nil
}

func (r *remover) deleteExpired(ctx context.Context) error {
	p := r.p
	judged := p.Config()
	var expired expiry
	// Finding the age of a segment can take file calls.
	err := p.withManyFiles(func() (err error) {
		expired, err = r.findExpired(judged, p.now())
		return err
	})
	if err != nil || expired.end <= p.logStart.Load() || !p.confirmCleanup(judged) {
		return err
	}
	return p.checkpointer.maintain(ctx, func() error {
		if !p.Config().cleansLike(judged) {
			return nil
		}
		freed := p.bytesBelow(expired.end)
		if _, err := r.advanceLogStart(ctx, expired.end, expired.rule); err != nil {
			return err
		}
		p.engine.metrics.freed.Add(ctx, freed, volumeAttribute(p.volume))
		return nil
	})
}

// findExpired returns what retention deletes of the local segments. Retention goes oldest first, so
// it removes no file while there are earlier records that only the remote store has.
func (r *remover) findExpired(c Config, now time.Time) (expiry, error) {
	// The segments are loaded before tier.current, which says what only the store has. The removal
	// of uploaded files changes the two in the opposite order. So a list that lacks those files is
	// never taken for the whole log, which could move the log start past the records in the store.
	segments := *r.p.segments.Load()
	if !c.Delete || r.p.Following() || r.p.tier.current().NeedsStore() {
		return expiry{}, nil
	}
	tooOld := func(s *segment.Segment) (bool, error) { return s.Expired(c.RetentionAge, now) }
	return removableEnd(segments, c.RetentionBytes, r.p.Offsets().HighWatermark, tooOld)
}

// removableEnd takes whole segments, oldest first, while each is too old or the log still has at
// least bytes without it. A negative bytes sets no limit. As in Kafka, the newest segment can expire
// too. Only segments that end at or below the offset limit count.
func removableEnd(segments []*segment.Segment, bytes, limit int64, tooOld func(*segment.Segment) (bool, error)) (expiry, error) {
	var removable expiry
	var size int64
	for _, s := range segments {
		size += s.Committed.Load()
	}
	for _, s := range segments {
		end := s.End.Load()
		empty := end <= s.Base
		if empty || end > limit {
			break
		}
		size -= s.Committed.Load()
		if bytes >= 0 && size >= bytes {
			removable.extend(end, bySize)
			continue
		}
		if expired, err := tooOld(s); err != nil || !expired {
			return removable, err
		}
		removable.extend(end, byAge)
	}
	return removable, nil
}

// confirmCleanup reports whether the settings by which a cleanup was judged are in force; see
// TakeOptions.ConfirmConfig. That function reports its own errors, once for all partitions.
func (p *Partition) confirmCleanup(judged Config) bool {
	if p.confirmConfig == nil {
		return true
	}
	confirmed, err := p.confirmConfig(p.tier.ctx)
	return err == nil && confirmed.withDefaults().cleansLike(judged)
}

// cleansLike reports whether two configurations delete the same records.
func (c Config) cleansLike(other Config) bool {
	sameRetention := c.Delete == other.Delete && c.RetentionAge == other.RetentionAge && c.RetentionBytes == other.RetentionBytes
	sameCompaction := c.Compact == other.Compact && c.MinCompactionLag == other.MinCompactionLag && c.DeleteRetention == other.DeleteRetention
	return sameRetention && sameCompaction && c.Remote.dropsRecords() == other.Remote.dropsRecords()
}

// logDeletion logs that the log start has moved from one offset to another.
func (p *Partition) logDeletion(from, to int64, rule deletionRule) {
	if to > from {
		p.logger().Info().Int64("first_offset", from).Int64("last_offset", to-1).Str("rule", string(rule)).Msg("deleted records")
	}
}

// FirstSegmentAfter finds the first segment that has a timestamp above ms. Retention by age cannot
// pass it before that time. end is the offset after its last record.
//
// It makes no call to the volume or the store. So it finds a remote segment, or a local one whose
// time index no leader has read, only once retention has got there.
func (p *Partition) FirstSegmentAfter(ms int64) (timestamp, end int64, found bool) {
	v := p.tier.current()
	if s := p.tier.oldest.Load(); s != nil && v.NeedsStore() && v.Serves(s.RemoteKey, v.LogStart) && s.Timestamp > ms {
		return s.Timestamp, v.EndOf(s.RemoteKey), true
	}
	for _, s := range *p.segments.Load() {
		if !s.Index.KnowsNewest() {
			continue
		}
		if newest, err := s.NewestTimestamp(); err == nil && newest > ms {
			return newest, s.End.Load(), true
		}
	}
	return 0, 0, false
}
