package recovery

import (
	"context"
	"math"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
)

// smallCopy is the size in bytes up to which a takeover's read or sync never waits for bandwidth.
const smallCopy = 32 << 10

// copyTurn limits the bytes that all takeovers on a file server have in flight. Dozens of tails at
// once would delay the heartbeats of the surviving brokers.
func (t *Takeover) copyTurn(ctx context.Context, o *Options) pace.Turn {
	if o.CopyQueue <= 0 || o.Volume.Local {
		return nil
	}
	traffic := &o.Volume.Traffic
	return func(bytes int64, transfer func() error) (err error) {
		if bytes <= smallCopy {
			return transfer()
		}
		// The caller of Take detects a hang, from the lack of progress.
		turn := &pace.Commit{Bytes: bytes, Queue: o.CopyQueue, Urgent: new(atomic.Bool), Deadline: math.MaxInt64}
		defer func() { traffic.Copies.Leave(turn, err == nil) }()
		if began, admitted := time.Now(), traffic.Copies.Enter(turn); admitted != nil {
			t.progress.waiting.Store(true)
			select {
			case <-admitted:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
			t.progress.waiting.Store(false)
			traffic.Count(volume.Takeover, 0, time.Since(began))
		}
		defer t.progress.Step()
		return transfer()
	}
}
