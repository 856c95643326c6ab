package push

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const minBackoff, maxBackoff = 100 * time.Millisecond, time.Second

// attempts decides whether to try again after an error.
type attempts struct {
	timeout  time.Duration
	forever  bool
	failures int
	since    time.Time // of the first of them
}

func (p *Push) newAttempts(forever bool) *attempts {
	return &attempts{timeout: p.Timeout, forever: forever}
}

func (a *attempts) succeeded() { a.failures = 0 }

// failed returns nil after a backoff, or else the final error.
func (a *attempts) failed(ctx context.Context, err error) error {
	if a.failures++; a.failures == 1 {
		a.since = time.Now()
	}
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case !isTransient(err):
		return err
	case !a.forever && time.Since(a.since) >= a.timeout:
		return refusef("%w; gave up after %v (--timeout), and the command can be repeated", err, a.timeout)
	}
	return retry.Sleep(ctx, retry.Delay(minBackoff, maxBackoff, a.failures))
}

// persist repeats an attempt while it fails with transient errors, for at most the timeout.
func (p *Push) persist(ctx context.Context, attempt func(context.Context) error) error {
	for attempts := p.newAttempts(false); ; {
		err := attempt(ctx)
		if err == nil {
			return nil
		}
		if err = attempts.failed(ctx, err); err != nil {
			return err
		}
	}
}
