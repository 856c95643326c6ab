package groupstate

import "time"

// Timeouts knows when a group must next look for expired members. Its zero value has no deadline.
type Timeouts struct{ earliest time.Time }

// Deadline is zero for never. A heartbeat only moves the member's own deadline, so nothing may have
// expired by then.
func (t *Timeouts) Deadline() time.Time { return t.earliest }

// Watch makes the deadline no later than at, which it returns.
func (t *Timeouts) Watch(at time.Time) time.Time {
	t.earliest = Earlier(t.earliest, at)
	return at
}

// Earlier returns the earlier of two deadlines. The zero time means never.
func Earlier(a, b time.Time) time.Time {
	if a.IsZero() || (!b.IsZero() && b.Before(a)) {
		return b
	}
	return a
}

// Shorten takes elapsed off a deadline, but does not move it to before earliest.
func Shorten(deadline time.Time, elapsed time.Duration, earliest time.Time) time.Time {
	return deadline.Add(-max(0, min(elapsed, deadline.Sub(earliest))))
}
