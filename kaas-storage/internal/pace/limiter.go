package pace

import (
	"context"
	"sync"
	"time"
)

// Limiter is a Bucket whose callers wait, and whose rate can change meanwhile. The zero value has no
// limit. It is safe for concurrent use.
//
// A caller waits until its own tokens and those of earlier callers are earned, and for no later one.
type Limiter struct {
	mu        sync.Mutex
	perSecond float64
	bucket    Bucket
	changed   chan struct{} // closed and replaced when the rate changes
}

// SetRate sets the rate in tokens a second. Zero or less means no limit. A new rate ends every
// current Wait, and starts with an empty bucket that has no debt.
func (l *Limiter) SetRate(perSecond float64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if perSecond == l.perSecond {
		return
	}
	if l.changed != nil {
		close(l.changed)
	}
	l.perSecond = perSecond
	l.bucket = EmptyBucket()
	l.changed = make(chan struct{})
}

// Wait spends tokens, and returns when they are earned, the rate changes, or ctx ends. The error is
// the cause of ctx, or nil. The tokens stay spent even after an error.
func (l *Limiter) Wait(ctx context.Context, tokens int64) error {
	l.mu.Lock()
	rate := l.perSecond
	changed := l.changed
	debt := 0.0
	if rate > 0 {
		burst := rate // the tokens of one second
		// The balance is already negative by what earlier callers still wait for.
		debt = float64(tokens) - l.bucket.Refill(rate, burst)
		l.bucket.Spend(float64(tokens))
	}
	l.mu.Unlock()
	if debt > 0 {
		select {
		case <-time.After(time.Duration(debt / rate * float64(time.Second))):
		case <-changed:
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}
