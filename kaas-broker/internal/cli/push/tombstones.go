package push

import (
	"context"
	"hash/maphash"
	"maps"
	"math"
	"slices"
	"time"
)

// keysPerPass bounds the memory of a comparison of keys.
const keysPerPass = 400_000

// keyRescans is how often a comparison also reads what kaas has got meanwhile. Compaction can
// remove a key's record in favor of one beyond the scanned offsets.
const keyRescans = 3

// comparisonBackoff is how many times the duration of a comparison a backlog is at least copied
// before the next one, because delete.retention.ms can be 0.
const comparisonBackoff = 4

// checkEarlierCopy compares the keys at the start of a command. Nothing says whether an earlier
// command has ended between a skip and its comparison, and timestamps are the producers' choice.
func (p *partition) checkEarlierCopy(ctx context.Context, source span) error {
	if !p.topic.limits.Load().compacted {
		return nil
	}
	skips, err := source.hasRemoved(ctx, p.at.next)
	if err == nil {
		err = p.checkKeys(ctx, skips)
	}
	p.skipping = err == nil && skips
	return err
}

// beforeSkip compares the keys before the copy first skips offsets that kaas has removed, which may
// have had tombstones, and again when a newer tombstone can have expired.
func (p *partition) beforeSkip(ctx context.Context) error {
	if p.skipping && time.Now().Before(p.compareAt) || !p.topic.limits.Load().compacted {
		return nil
	}
	err := p.checkKeys(ctx, true)
	p.skipping = p.skipping || err == nil
	return err
}

// afterSkips compares them again when the copy has caught up, because tombstones expire meanwhile.
func (p *partition) afterSkips(ctx context.Context) error {
	if !p.skipping {
		return nil
	}
	err := p.checkKeys(ctx, false)
	p.skipping = err != nil
	return err
}

// checkKeys fails if the target has a value for a key of which kaas has no record.
//
// Retention on kaas also removes keys, so values below its log start do not count. Before a skip
// that can have had a tombstone they do, unless they have expired on the target too.
func (p *partition) checkKeys(ctx context.Context, skips bool) error {
	if err := p.push.searches.Acquire(ctx, 1); err != nil {
		return err
	}
	defer p.push.searches.Release(1)
	source, err := p.source.span(ctx)
	if err != nil {
		return err
	}
	target, err := p.target.span(ctx)
	if err != nil {
		return err
	}
	first, err := source.first(ctx, source.start)
	if err != nil {
		return err
	}
	limits, now := p.topic.limits.Load(), time.Now()
	if skips && source.start > 0 && p.at.next >= source.start {
		last, err := target.last(ctx)
		if err != nil {
			return err
		}
		skips = last != nil && (last.timestamp < 0 || isOlder(last.timestamp, limits.tombstoneMillis, now))
	}
	deleted, err := hasDeletedKey(ctx, source, target, func(r record) bool {
		trimmed := r.offset < source.start
		if p.at.moved {
			trimmed = source.start > 0 && (first == nil || r.timestamp <= first.timestamp)
		}
		return r.Key != nil && r.Value != nil && (!trimmed || skips && !isOlder(r.timestamp, limits.targetRetention.millis, now))
	})
	if err != nil {
		return err
	}
	if !deleted {
		kept := time.Duration(min(limits.tombstoneMillis, math.MaxInt32)) * time.Millisecond
		p.compareAt = now.Add(max(kept, (1+comparisonBackoff)*time.Since(now)))
		return nil
	}
	return refusef("the target has values of keys that kaas has deleted, and has been behind for longer than "+
		"delete.retention.ms or the retention, so deleted keys could return: %s", adviceFreshCopy)
}

// hasDeletedKey takes one pass over both logs for each range of hashes that fits into memory.
func hasDeletedKey(ctx context.Context, source, target span, isValue func(record) bool) (bool, error) {
	seed := maphash.MakeSeed()
	for low, width := uint64(0), uint64(math.MaxUint64); ; low += width + 1 {
		live := map[uint64]struct{}{}
		err := target.scan(ctx, target.start, target.stable, func(r record) bool {
			if key := maphash.Bytes(seed, r.Key); !isValue(r) {
				delete(live, key)
			} else if key-low <= width {
				live[key] = struct{}{}
			}
			if len(live) > keysPerPass {
				width /= 2
				maps.DeleteFunc(live, func(key uint64, _ struct{}) bool { return key-low > width })
			}
			return true
		})
		if err == nil {
			err = source.removeKeys(ctx, seed, live)
		}
		if err != nil || len(live) > 0 || low+width == math.MaxUint64 {
			return len(live) > 0, err
		}
	}
}

// removeKeys deletes the hashes of the log's keys from a set.
func (s span) removeKeys(ctx context.Context, seed maphash.Seed, keys map[uint64]struct{}) (err error) {
	for scans := 0; err == nil && len(keys) > 0 && scans <= keyRescans; scans++ {
		err = s.scan(ctx, s.start, s.stable, func(r record) bool {
			delete(keys, maphash.Bytes(seed, r.Key))
			return len(keys) > 0
		})
		if s.start = s.stable; err == nil {
			s.stable, err = s.offset(ctx, committed, latest)
		}
	}
	return err
}

// endsInTombstones reports whether the target has had the records of kaas from an offset to its own
// end, and has compacted them away because all their keys were deleted.
func endsInTombstones(ctx context.Context, source, target span, from int64) (bool, error) {
	if removed, err := target.hasRemoved(ctx, from); err != nil || !removed || target.stable > source.stable {
		return false, err
	}
	deleted := map[string]bool{}
	err := source.scan(ctx, from, target.stable, func(r record) bool {
		deleted[string(r.Key)] = r.Value == nil
		return len(deleted) < keysPerPass
	})
	gone := err == nil && len(deleted) > 0 && len(deleted) < keysPerPass && !slices.Contains(slices.Collect(maps.Values(deleted)), false)
	if gone {
		err = target.scan(ctx, target.start, from, func(r record) bool {
			gone = !deleted[string(r.Key)]
			return gone
		})
	}
	return gone, err
}
