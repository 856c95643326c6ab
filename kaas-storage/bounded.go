package storage

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// cleanupTimeout is how long a call may still close and remove files after its context has ended.
const cleanupTimeout = time.Second

// unlessHung runs call, which ends soon after ctx unless a file call hangs. In that case it abandons
// call, and returns ErrStalled with the error of ctx.
func unlessHung(ctx context.Context, call func() error) error {
	if ctx.Done() == nil {
		return call()
	}
	var returned atomic.Bool
	err := vfs.BoundedCall{Grace: cleanupTimeout}.Run(ctx, func() error {
		defer returned.Store(true)
		return call()
	})
	if !returned.Load() {
		return fmt.Errorf("%w: %w", ErrStalled, context.Cause(ctx))
	}
	return err
}
