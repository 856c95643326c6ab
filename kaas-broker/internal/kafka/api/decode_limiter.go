package api

import (
	"context"
	"errors"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// The client decides how much memory its compressed records take: a few kilobytes can become
// 128 MiB. So only so many batches are decompressed at the same time. Those of a usual size have
// permits of their own, so that they do not wait behind the others.
const (
	smallDecodes = 16
	largeDecodes = 2
	// smallDecoded is the size in bytes that usual records have at most without their compression.
	smallDecoded = 8 << 20
)

// decodeLimiter bounds the memory that compressed records take when they are decompressed.
type decodeLimiter struct {
	small, large chan struct{}
}

func newDecodeLimiter() decodeLimiter {
	return decodeLimiter{small: make(chan struct{}, smallDecodes), large: make(chan struct{}, largeDecodes)}
}

// validate is batch.Validate. Records that turn out not to be small are decompressed a second time
// when a large permit is free. The error is also that of ctx.
func (d decodeLimiter) validate(ctx context.Context, records []byte, rules batch.Rules, decodeCounters *batch.Tripwires) (batch.Batch, error) {
	if !rules.Decompresses(records) {
		return batch.Validate(records, rules, decodeCounters)
	}
	release, err := take(ctx, d.small)
	if err != nil {
		return nil, err
	}
	limited := rules
	limited.MaxDecompressed = smallDecoded
	valid, err := batch.Validate(records, limited, decodeCounters)
	release()
	if !errors.Is(err, batch.ErrTooLarge) {
		return valid, err
	}
	if release, err = d.takeLarge(ctx); err != nil {
		return nil, err
	}
	defer release()
	return batch.Validate(records, rules, decodeCounters)
}

// takeLarge waits for a permit in which records may become as large as package batch lets them.
func (d decodeLimiter) takeLarge(ctx context.Context) (release func(), err error) {
	return take(ctx, d.large)
}

func take(ctx context.Context, permits chan struct{}) (release func(), err error) {
	select {
	case permits <- struct{}{}:
		return func() { <-permits }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
