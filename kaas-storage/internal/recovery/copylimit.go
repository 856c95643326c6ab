package recovery

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
)

// smallCopy is the size in bytes up to which a takeover's read or sync never waits for bandwidth.
const smallCopy = 32 << 10

// copyTurn limits the bytes that all takeovers on a file server have in flight. Dozens of tails at
// once would delay the heartbeats of the surviving brokers.
func (t *Takeover) copyTurn(ctx context.Context, o *Options) pace.Turn {
	if o.CopyQueue <= 0 || o.Volume.Local {
		return nil
	}
	return func(bytes int64, transfer func() error) error {
		if bytes <= smallCopy {
			return transfer()
		}
		// The caller of Take detects a hang, from the lack of progress.
		return o.Volume.Bandwidth.Copy(ctx, bytes, o.CopyQueue, t.progress.waiting.Store, func() error {
			defer t.progress.Step()
			return transfer()
		})
	}
}
