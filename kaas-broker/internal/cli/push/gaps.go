package push

import (
	"context"
	"fmt"
	"math"
	"time"

	"golang.org/x/sync/errgroup"
)

// gapf reports records that an application would get from kaas and not from the target. That is an
// error unless the user accepts it. With Follow it is a warning, because a stop would widen the
// gap.
func (p *partition) gapf(advice, format string, args ...any) error {
	switch gap := fmt.Sprintf(format, args...); {
	case p.topic.acceptsGaps:
		p.push.warnf("%s: %s", p, gap)
	case p.push.Follow:
		p.push.warnf("%s: %s; that would fail the last push", p, gap)
	default:
		return refusef("%s: %s; otherwise, %s", gap, adviceAcceptGaps, advice)
	}
	return nil
}

// consumer is a group's place in a partition of kaas.
type consumer struct {
	group  string
	offset int64
}

// checkGaps stops the topics of which the target's retention has deleted needed records, or may
// delete them at any time. It runs before the copy and after it.
func (p *Push) checkGaps(ctx context.Context) error {
	slowest := map[*partition]*consumer{}
	for _, g := range p.copyableGroups() {
		for part, o := range g.offsets {
			if slowest[part] == nil || o.source < slowest[part].offset {
				slowest[part] = &consumer{g.name, o.source}
			}
		}
	}
	var checks errgroup.Group
	checks.SetLimit(maxSearches)
	results := map[*topic][]error{}
	for _, t := range p.topics {
		errs := make([]error, len(t.partitions))
		results[t] = errs
		for i, part := range t.partitions {
			if t.err == nil && !t.gone && !part.progress().stopped {
				checks.Go(func() error {
					errs[i] = p.persist(ctx, func(ctx context.Context) error { return part.checkGaps(ctx, slowest[part]) })
					return context.Cause(ctx)
				})
			}
		}
	}
	if err := checks.Wait(); err != nil {
		return err
	}
	for t, errs := range results {
		for i, err := range errs {
			if err != nil && t.err == nil {
				p.stopTopic(t, fmt.Errorf("partition %d: %w", i, err))
			}
		}
	}
	return nil
}

// checkGaps needs each record that has not expired on kaas, or that the slowest group, which may be
// nil, has yet to read.
func (p *partition) checkGaps(ctx context.Context, slowest *consumer) error {
	source, err := p.source.span(ctx)
	if err != nil {
		return err
	}
	first, err := source.first(ctx, source.start)
	if err != nil || first == nil {
		return err
	}
	var unread *record
	if slowest != nil {
		if unread, err = source.first(ctx, slowest.offset); err != nil {
			return err
		}
	}
	start, err := p.targetStart(ctx, source, first)
	if err != nil {
		return err
	}
	limits := p.topic.limits.Load()
	if unread != nil && unread.offset < start {
		return p.gapf(adviceFreshCopy, "the target has deleted the offsets below %d, and group %s continues at %d", start, slowest.group, unread.offset)
	}
	if expired, err := source.hasExpired(ctx, limits.sourceRetention, start); err != nil {
		return err
	} else if !expired {
		return p.gapf(adviceFreshCopy, deletedOffsets, start, first.offset)
	}
	if first.offset < start {
		p.push.warnf("%s has expired records, which the target has already deleted: if an application without a group "+
			"needs them, raise the topic's retention on kaas, and make a fresh copy", p.topic.name)
	} else if isOlder(first.timestamp, limits.targetRetention.millis, time.Now()) {
		p.push.warnf("%s has expired records, which the target may delete sooner than kaas: "+
			"if an application without a group needs them, raise the topic's retention on kaas first", p.topic.name)
	}
	if err := p.checkGrowth(ctx, source, first); err != nil || unread == nil {
		return err
	}
	return p.checkUnread(ctx, source, slowest.group, unread)
}

const deletedOffsets = "the target has deleted the offsets below %d, and kaas has records from %d on"

// targetStart returns the offset on kaas below which the target has deleted the copied records.
func (p *partition) targetStart(ctx context.Context, source span, first *record) (int64, error) {
	at := p.progress()
	copied := at.next - at.previewed
	if copied <= first.offset { // the target may even lack the partition
		return source.start, nil
	}
	target, err := p.target.span(ctx)
	if err != nil || target.start == 0 || !p.topic.policy.mayMove {
		return target.start, err
	}
	oldest, err := target.first(ctx, target.start)
	if err != nil || oldest == nil {
		return copied, err
	}
	if oldest.timestamp < first.timestamp {
		if found, err := target.find(ctx, first, source); err != nil || found != notFound {
			return source.start, err
		}
	}
	start, err := source.find(ctx, oldest, target)
	if err == nil && start == notFound {
		start, err = source.findAny(ctx, target, target.start, target.stable)
	}
	if start == notFound {
		start = copied
	}
	if err != nil || !p.topic.limits.Load().compacted {
		return start, err
	}
	// What the target's compaction has removed above its log start is no gap.
	removed := oldest.offset - target.start
	err = source.scan(ctx, source.start, start, func(record) bool {
		removed--
		return removed >= 0
	})
	if removed >= 0 {
		return source.start, err
	}
	return start, err
}

// checkGrowth finds a log that fits into retention.bytes on kaas, and that its markers make a whole
// segment too large for the target.
func (p *partition) checkGrowth(ctx context.Context, source span, first *record) error {
	limits := p.topic.limits.Load()
	kept := limits.targetRetention.bytes
	if p.progress().markers*markerBytes < limits.segmentBytes || kept > math.MaxInt64-limits.segmentBytes {
		return nil
	}
	if full, err := source.fills(ctx, first.offset, limits.sourceRetention.bytes, false); err != nil || full {
		return err
	}
	if full, err := source.fills(ctx, first.offset, kept+limits.segmentBytes, true); err != nil || !full {
		return err
	}
	return p.gapf("raise that setting on kaas, from where it is copied, or use --new-offsets",
		"markers make the copy exceed %s, so the target deletes its oldest records", retentionBytes)
}

// checkUnread checks that the target keeps a group's next record, and so all later ones.
func (p *partition) checkUnread(ctx context.Context, source span, group string, unread *record) error {
	const (
		gap    = "group %s continues at offset %d, which the target may delete at once because of %s"
		advice = "raise that setting on kaas, from where it is copied, let the group catch up, or leave it out with --groups"
	)
	kept := p.topic.limits.Load().targetRetention
	if isOlder(unread.timestamp, kept.millis, time.Now()) {
		return p.gapf(advice, gap, group, unread.offset, retentionMs)
	}
	if full, err := source.fills(ctx, unread.offset+1, kept.bytes, !p.topic.policy.mayMove); err != nil {
		return err
	} else if full {
		return p.gapf(advice, gap, group, unread.offset, retentionBytes)
	}
	if !p.push.Follow && isOlder(unread.timestamp, kept.millis, time.Now().Add(warningPeriod)) {
		p.push.warnf("%s: start group %s before %s, when %s lets the target delete its next record",
			p, group, formatMillis(unread.timestamp+kept.millis), retentionMs)
	}
	return nil
}

// checkAhead reports the records that a group skips because its offset is higher on the target.
func (p *partition) checkAhead(ctx context.Context, group string, present, wanted int64) error {
	target, err := p.target.span(ctx)
	if err != nil {
		return err
	}
	skipped, err := target.first(ctx, wanted)
	if err != nil || present <= target.stable && (skipped == nil || skipped.offset >= present) {
		return err
	}
	return p.gapf("lower it there with kaas groups reset-offsets",
		"group %s keeps its offset %d of %s on the target, and would continue at %d with that of kaas", group, present, p, wanted)
}
