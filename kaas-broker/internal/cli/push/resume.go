package push

import (
	"bytes"
	"context"
	"errors"
	"hash/maphash"
	"math"
	"time"
)

// keysPerPass bounds the memory of a comparison of keys.
const keysPerPass = 200_000

var errOpenTransaction = errors.New("the target has an open transaction: stop its producer there, and wait for the transaction's end or abort it")

// resume sets the position from what the target has. It writes nothing.
func (p *partition) resume(ctx context.Context) error {
	target, err := p.settledTarget(ctx)
	if err != nil {
		return err
	}
	source, err := p.source.span(ctx)
	if err != nil {
		return err
	}
	if p.stable = source.stable; !p.known || p.at.end != target.stable {
		if err := p.push.searches.Acquire(ctx, 1); err != nil {
			return err
		}
		defer p.push.searches.Release(1)
		if err := p.locate(ctx, source, target); err != nil {
			return err
		}
	}
	p.inDoubt = false
	if p.at.next < source.start {
		if missed := max(p.at.next, p.at.end-p.at.shift); missed < source.start && p.at.end > 0 {
			p.push.warnf("%s: kaas has deleted the offsets below %d, and the target had only those below %d", p, source.start, missed)
		}
		p.at.next = source.start
	}
	p.publish(func(*progress) {})
	return nil
}

// settledTarget fails while the target has records that a search cannot see.
func (p *partition) settledTarget(ctx context.Context) (span, error) {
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
	last, err := target.last(ctx)
	if err != nil {
		return err
	}
	at := p.at
	at.end, p.lastSequence = target.stable, 0
	if last == nil {
		at.next, at.shift, err = target.start, 0, p.checkEmpty(ctx, source, target)
	} else if at.next, at.shift, err = p.after(ctx, last, source, target); err == nil {
		err = p.checkTombstones(ctx, last, at.next, source, target)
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
	p.at, p.known = at, true
	return nil
}

// isOwn reports whether a record of the target was written by this command or an earlier one.
func (p *partition) isOwn(r *record) bool {
	return r.batch.ProducerID() >= 0 && r.batch.ProducerID() == p.push.claim.producerID
}

// checkEmpty accepts a target without records. The copy continues at its log start, because what
// follows that is only markers.
func (p *partition) checkEmpty(ctx context.Context, source, target span) error {
	if target.start > source.stable {
		return refusef("the logs have diverged: the target starts at offset %d, and kaas ends at %d; %s", target.start, source.stable, adviceFreshCopy)
	}
	if first, err := source.first(ctx, source.start); err != nil || first == nil || first.offset >= target.start {
		return err
	}
	p.push.warnf("%s: the offsets below %d are not copied, because the target has already deleted them", p, target.start)
	return nil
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
			return last.offset + 1, 0, err
		}
		return 0, 0, refusef("the logs have diverged: kaas lacks the target's last record, at offset %d, and possibly many before it; "+
			"leave the topic out with --exclude-topics, or, %s", last.offset, adviceFreshCopy)
	}
	if next, err = firstMissing(ctx, source, target); err != nil {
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
	if r.offset >= source.start || p.isOwn(r) || target.stable == source.start {
		return r.offset < source.start, nil
	}
	newest, seen := int64(math.MinInt64), 0
	err := source.scan(ctx, source.start, source.stable, func(first record) bool {
		newest, seen = max(newest, first.timestamp), seen+1
		return newest < r.timestamp && seen < neighborhood
	})
	return seen == 0 || r.timestamp <= newest, err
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
	if limits.outlivesTombstones(time.UnixMilli(r.timestamp)) {
		return true, nil // its tombstone may be gone too, which checkTombstones finds
	}
	err = source.scan(ctx, source.start, source.stable, func(other record) bool {
		// Another producer's record is newer than those that kaas has of its key.
		superseded = bytes.Equal(other.Key, r.Key) && (other.timestamp >= r.timestamp || other.offset > r.offset || p.isOwn(r))
		return !superseded
	})
	return superseded, err
}

// firstMissing bisects kaas for the offset after the last record that the target has.
func firstMissing(ctx context.Context, source, target span) (int64, error) {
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

// checkTombstones refuses to continue if kaas may have dropped a tombstone that the target lacks.
func (p *partition) checkTombstones(ctx context.Context, last *record, next int64, source, target span) error {
	limits := p.topic.limits.Load()
	if !limits.compacted || !limits.outlivesTombstones(time.UnixMilli(last.timestamp)) || !limits.outlivesTombstones(p.readAt) {
		return nil
	}
	risk, err := source.hasRemoved(ctx, next)
	if err == nil && risk && p.isOwn(last) {
		// An interrupted copy of old records also ends in an old one, and must be able to continue.
		risk, err = hasDeletedKey(ctx, source, target)
	}
	if err != nil || !risk {
		return err
	}
	return refusef("kaas has compacted the partition, and the target's last record is older than delete.retention.ms, "+
		"so deleted keys could return: %s", adviceFreshCopy)
}

// hasDeletedKey reports whether the target has a value for a key of which kaas has no record.
func hasDeletedKey(ctx context.Context, source, target span) (bool, error) {
	seed, passes := maphash.MakeSeed(), uint64(target.stable-target.start)/keysPerPass+1
	for pass := range passes {
		live := map[uint64]bool{}
		err := target.scan(ctx, target.start, target.stable, func(r record) bool {
			if key := maphash.Bytes(seed, r.Key); r.Value == nil {
				delete(live, key)
			} else if key%passes == pass {
				live[key] = true
			}
			return true
		})
		if err != nil {
			return false, err
		}
		err = source.scan(ctx, source.start, source.stable, func(r record) bool {
			delete(live, maphash.Bytes(seed, r.Key))
			return len(live) > 0
		})
		if err != nil || len(live) > 0 {
			return err == nil, err
		}
	}
	return false, nil
}
