package push

import (
	"context"
	"time"
)

// check finds the partition's position, and stops it if it cannot be copied.
func (p *partition) check(ctx context.Context, exists bool) {
	// Without markers, any hole would stop the copy halfway.
	whole := p.push.DryRun || p.topic.policy == offsetPolicy{}
	var reached position
	err := p.push.persist(ctx, func(ctx context.Context) (err error) {
		if exists {
			err = p.resume(ctx)
		} else {
			var source span
			source, err = p.source.span(ctx)
			p.at, p.stable, p.known = position{next: source.start, since: source.start}, source.stable, true
		}
		if reached = p.at; err == nil {
			reached, err = p.preview(ctx, whole)
		}
		return err
	})
	resumed := p.at.next
	if p.push.DryRun {
		p.at = reached
	}
	if err != nil {
		p.stop(err)
	} else {
		p.publish(func(s *progress) { s.previewed = p.at.next - resumed })
	}
}

// preview returns the position that the copy would reach, and the error that would stop it there.
// Unless whole is set, it looks only at the next record.
func (p *partition) preview(ctx context.Context, whole bool) (position, error) {
	at, limits, now := p.at, p.topic.limits.Load(), time.Now()
	if err := p.push.searches.Acquire(ctx, 1); err != nil {
		return at, err
	}
	defer p.push.searches.Release(1)
	var (
		markers     int64
		stop        error
		seen, aging bool
	)
	err := span{p.source, at.next, p.stable}.scan(ctx, at.next, p.stable, func(r record) bool {
		if markers, stop = p.hole(ctx, &at, r.offset); stop == nil && p.push.DryRun {
			stop = limits.checkRecord(r, now)
			aging = aging || isOlder(r.timestamp, limits.pastMillis.value, now.Add(warningPeriod))
		}
		if stop == nil {
			at.pad(markers)
			at.advance(run{first: r.offset, next: r.offset + 1, count: 1, unbroken: r.offset})
		}
		seen = true
		return whole && stop == nil
	})
	if err == nil && stop == nil && (whole || !seen) {
		at.next = max(at.next, p.stable)
		markers, stop = p.tail(ctx, &at)
		at.pad(markers)
	}
	if err != nil {
		return at, err
	}
	if aging && stop == nil {
		p.push.warnf("%s has records that will be too old for the target within a day: %s", p.topic.name, limits.pastMillis.advice())
	}
	return at, stop
}
