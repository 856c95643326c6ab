package push

import (
	"bytes"
	"context"
	"errors"
	"math"
	"time"
)

var errOpenTransaction = errors.New("the target has an open transaction: stop its producer there, and wait for the transaction's end or abort it")

// resume sets the position from what the target has. It writes nothing.
func (p *partition) resume(ctx context.Context) error {
	target, err := p.searchableTarget(ctx)
	if err != nil {
		return err
	}
	source, err := p.source.span(ctx)
	if err != nil {
		return err
	}
	if p.stable = source.stable; !p.known || p.at.end != target.stable {
		if err := p.locate(ctx, source, target); err != nil {
			return err
		}
	}
	if p.inDoubt = false; !p.known {
		if err := p.checkEarlierCopy(ctx, source); err != nil {
			return err
		}
	}
	if p.known = true; p.at.next < source.start {
		p.compareAt = time.Time{} // retention also deletes new tombstones
		if err := p.beforeSkip(ctx); err != nil {
			return err
		}
		if missed := max(p.at.next, p.at.end-p.at.shift); missed < source.start && p.at.end > 0 {
			p.push.warnf("%s: kaas has deleted the offsets below %d, and the target had only those below %d", p, source.start, missed)
		}
		p.at.next = source.start
	}
	p.publish(func(*progress) {})
	return nil
}

// searchableTarget fails while the target has records that a search cannot see.
func (p *partition) searchableTarget(ctx context.Context) (span, error) {
	end, err := p.target.offset(ctx, appended, latest)
	if err != nil {
		return span{}, err
	}
	target, err := p.target.span(ctx)
	if err != nil || target.stable >= end {
		return target, err
	}
	highWatermark, err := p.target.offset(ctx, replicated, latest)
	if err != nil {
		return target, err
	}
	if stable, err := p.target.offset(ctx, committed, latest); err != nil {
		return target, err
	} else if stable < highWatermark {
		return target, refusalError{errOpenTransaction}
	}
	return target, retryf("the target has not replicated the offsets from %d on", target.stable)
}

// locate searches kaas for the target's last record.
func (p *partition) locate(ctx context.Context, source, target span) error {
	if err := p.push.searches.Acquire(ctx, 1); err != nil {
		return err
	}
	defer p.push.searches.Release(1)
	last, err := target.last(ctx)
	if err != nil {
		return err
	}
	at := p.at
	at.end, p.lastSequence = target.stable, 0
	if last == nil {
		at.next, at.shift, err = p.afterEmpty(ctx, source, target)
	} else {
		at.next, at.shift, err = p.after(ctx, last, source, target)
	}
	if err == nil && at.shift == 0 && p.topic.limits.Load().compacted {
		var copied bool
		if copied, err = endsInTombstones(ctx, source, target, at.next); copied {
			at.next = target.stable
		}
	}
	if err != nil {
		return err
	}
	if at.since, at.moved = at.next, at.moved || at.shift != 0; at.shift != 0 && !p.topic.policy.mayMove {
		return refusef("the record at offset %d already has offset %d on the target: %s; or, %s", last.offset-at.shift, last.offset, adviceNewOffsets, adviceFreshCopy)
	}
	if last != nil && p.isOwn(last) {
		p.lastSequence = addSequence(last.batch.LastSequence(), 1)
	}
	if written := at.end - p.at.end; p.inDoubt && last != nil && last.offset >= p.at.end {
		at.records += written
	} else if p.inDoubt && written > 0 {
		at.markers += written
	}
	p.at = at
	return nil
}

// isOwn reports whether a record of the target was written by this command or an earlier one.
func (p *partition) isOwn(r *record) bool {
	return r.batch.ProducerID() >= 0 && r.batch.ProducerID() == p.push.claim.producerID
}

// afterEmpty is after for a target without records. Nothing shows that it has ever had those of
// kaas, so even expired ones count as a gap. Only markers follow its log start.
func (p *partition) afterEmpty(ctx context.Context, source, target span) (next, shift int64, _ error) {
	first, err := source.first(ctx, source.start)
	switch {
	case err != nil:
		return 0, 0, err
	case target.start <= source.stable && (first == nil || first.offset >= target.start):
	case p.topic.policy.mayMove:
		return source.start, target.stable - source.start, nil
	case target.start > source.stable:
		return 0, 0, refusef("the logs have diverged: the target starts at offset %d, and kaas ends at %d; %s, or, %s",
			target.start, source.stable, adviceNewOffsets, adviceFreshCopy)
	case !p.topic.acceptsGaps && !p.known:
		return 0, 0, refusef(deletedOffsets+": %s, or copy them to other offsets with --new-offsets; otherwise, %s",
			target.start, first.offset, adviceAcceptGaps, adviceFreshCopy)
	}
	return target.start, 0, nil
}

// after returns the offset on kaas that follows the target's last record, and how much higher the
// target's offsets are.
func (p *partition) after(ctx context.Context, last *record, source, target span) (next, shift int64, _ error) {
	found, err := source.find(ctx, last, target)
	if err != nil || found != notFound {
		return found + 1, last.offset - found, err
	}
	if superseded, err := p.isSuperseded(ctx, last, source); err != nil {
		return 0, 0, err
	} else if !superseded {
		if deleted, err := p.predates(ctx, last, source, target); err != nil || deleted {
			next = min(last.offset+1, source.start)
			return next, last.offset + 1 - next, err
		}
		return 0, 0, refusef("the logs have diverged: kaas lacks the target's last record, at offset %d, and possibly many before it; "+
			"leave the topic out with --exclude-topics, or, %s", last.offset, adviceFreshCopy)
	}
	if next, err = p.firstMissing(ctx, source, target); err != nil {
		return 0, 0, err
	}
	// If kaas has no record between the two offsets, both mean the same place.
	between, err := source.first(ctx, min(next, last.offset+1))
	if between == nil || between.offset >= max(next, last.offset+1) {
		next = min(last.offset+1, source.stable)
	}
	return next, last.offset + 1 - next, err
}

// predates reports whether retention on kaas has deleted a record of the target. Where offsets have
// moved, a low offset alone could also be that of another producer's new record.
func (p *partition) predates(ctx context.Context, r *record, source, target span) (bool, error) {
	below := r.offset < source.start
	if below && (p.isOwn(r) || target.stable == source.start) || !below && (source.start == 0 || !p.topic.policy.mayMove) {
		return below, nil
	}
	newest, seen := int64(math.MinInt64), 0
	err := source.scan(ctx, source.start, source.stable, func(first record) bool {
		newest, seen = max(newest, first.timestamp), seen+1
		return newest < r.timestamp && seen < neighborhood
	})
	if seen == 0 {
		return below || p.isOwn(r) || isOlder(r.timestamp, p.topic.limits.Load().sourceRetention.millis, time.Now()), err
	}
	return r.timestamp <= newest, err
}

// isSuperseded reports whether compaction on kaas can have removed a record of the target.
func (p *partition) isSuperseded(ctx context.Context, r *record, source span) (superseded bool, _ error) {
	limits := p.topic.limits.Load()
	if !limits.compacted {
		return false, nil
	}
	removed, err := source.hasRemoved(ctx, source.start)
	if err != nil || !removed {
		return false, err
	}
	hasKey := false
	err = source.scan(ctx, source.start, source.stable, func(other record) bool {
		if bytes.Equal(other.Key, r.Key) {
			// Another producer's record is newer than those that kaas has of its key.
			hasKey, superseded = true, other.timestamp >= r.timestamp || other.offset > r.offset || p.isOwn(r)
		}
		return !superseded
	})
	// The key's tombstone may be gone too, which checkKeys finds.
	return superseded || !hasKey && isOlder(r.timestamp, limits.tombstoneMillis, time.Now()), err
}

// firstMissing bisects kaas for the offset after the last record that the target has.
func (p *partition) firstMissing(ctx context.Context, source, target span) (int64, error) {
	oldest, err := target.first(ctx, target.start)
	if err != nil || oldest == nil {
		return source.start, err
	}
	low, high := source.start, source.stable
	for low < high {
		middle, copied := low+(high-low)/2, false
		r, err := source.first(ctx, middle)
		if err == nil && r != nil && r.offset < high {
			var found int64
			found, err = target.find(ctx, r, source)
			copied = found != notFound || r.offset < target.start && r.timestamp <= oldest.timestamp
			if err == nil && !copied && r.Value == nil && !p.topic.policy.mayMove {
				var later *record // the target may have dropped the tombstone before kaas
				later, err = target.first(ctx, r.offset)
				copied = later != nil && later.offset > r.offset
			}
		}
		if err != nil {
			return 0, err
		} else if copied {
			low = r.offset + 1
		} else {
			high = middle
		}
	}
	return low, nil
}

// hasRemoved reports whether retention or compaction has removed anything from an offset on.
func (s span) hasRemoved(ctx context.Context, from int64) (bool, error) {
	if from < s.start {
		return true, nil
	}
	for c, err := range s.chunks(ctx, from, s.stable) {
		if err != nil || c.removed {
			return err == nil, err
		}
	}
	return false, nil
}
