// Package retry has exponential backoff and a sleep that a context interrupts. Callers keep their own
// loops, because each decides differently which errors to retry and what else wakes it up.
//
// [Delay] returns the backoff after a number of failures, and [Sleep] waits for it.
package retry

import (
	"cmp"
	"context"
	"time"
)

// Backoff is a sequence of delays that doubles from Initial up to Max. Without Max, every
// delay is Initial. A copy continues independently. It is not safe for concurrent use.
type Backoff struct {
	Initial, Max time.Duration

	last time.Duration
}

// Next returns the delay after one more failure.
func (b *Backoff) Next() time.Duration {
	limit := cmp.Or(b.Max, b.Initial)
	b.last = min(max(double(b.last, limit), b.Initial), limit)
	return b.last
}

// Reset starts the sequence again, as after a success.
func (b *Backoff) Reset() { b.last = 0 }

// Delay is Backoff for callers that count failures themselves: it returns the delay after that many
// failures in a row. Fewer than one count as one.
func Delay(initial, limit time.Duration, failures int) time.Duration {
	delay := min(initial, limit)
	for ; failures > 1 && 0 < delay && delay < limit; failures-- {
		delay = double(delay, limit)
	}
	return delay
}

// double does not overflow.
func double(d, limit time.Duration) time.Duration {
	if d > limit/2 {
		return limit
	}
	return 2 * d
}

// Sleep waits for d, or until ctx ends. It returns [context.Cause], so nil means that ctx has not
// ended, even if d is zero or negative.
func Sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
	return context.Cause(ctx)
}
