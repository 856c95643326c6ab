package push

import "context"

// translate finds the offset on the target at which a group gets the same next record. It never
// passes what has been copied. The result is -1 while the partition has no position.
func (p *partition) translate(ctx context.Context, o *groupOffset) (err error) {
	at := p.progress()
	switch offset := min(o.source, at.next); {
	case !at.known:
		o.target = -1
	case offset >= at.since:
		o.target = min(offset+at.shift, at.end)
		o.final = offset == o.source && (p.topic.policy.mayMove || o.target == offset)
	default:
		o.target, err = p.searchOffset(ctx, offset, at.position)
		// Below the log start of kaas, the target may still lack the markers up to this offset.
		o.final = err == nil && (offset <= at.end || at.moved || p.topic.policy.mayMove)
	}
	return err
}

func (p *partition) searchOffset(ctx context.Context, offset int64, at position) (int64, error) {
	if err := p.push.searches.Acquire(ctx, 1); err != nil {
		return 0, err
	}
	defer p.push.searches.Release(1)
	source, err := p.source.span(ctx)
	if err != nil {
		return 0, err
	}
	target, err := p.target.span(ctx)
	if err != nil {
		return 0, err
	}
	next, err := source.first(ctx, offset)
	if err != nil {
		return 0, err
	}
	found := int64(notFound)
	if next != nil && next.offset < at.next {
		if found, err = target.find(ctx, next, source); err != nil || found == next.offset && !at.moved {
			return offset, err
		}
	}
	if found == notFound && !at.moved {
		return min(offset, at.end), nil
	}
	if found == notFound {
		found, err = target.findAny(ctx, source, offset, at.next)
	}
	if found == notFound {
		return at.end, err
	}
	return found, err
}
