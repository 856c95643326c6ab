package groupstate

import "time"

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
