package protocol

import (
	"context"
	"time"
)

// withGrace returns a context that ends a grace period after the context of a connection, or with
// it once stopping is closed. The caller must call release.
func withGrace(connection context.Context, grace time.Duration, stopping <-chan struct{}) (ctx context.Context, release func()) {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(connection))
	stop := context.AfterFunc(connection, func() {
		timer := time.NewTimer(grace)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-stopping:
		case <-ctx.Done():
		}
		cancel(context.Cause(connection))
	})
	return ctx, func() {
		stop()
		cancel(nil)
	}
}
