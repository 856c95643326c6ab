package api

import (
	"context"
	"errors"

	"golang.org/x/sync/semaphore"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// usualDecompressed is the size in bytes that usual records have at most without their compression.
const usualDecompressed = 8 << 20

// decompression shares out the memory for compressed records. The client decides how much they take:
// a few kilobytes can become 128 MiB. Those of a usual size have memory of their own, so that they do
// not wait behind the others.
type decompression struct{ usual, large decompressionLane }

// decompressionLane gives each batch the same amount of its memory.
type decompressionLane struct {
	memory *semaphore.Weighted
	each   int64
}

func newDecompression(budget *limits.MemoryBudget) decompression {
	usual, large := budget.Decompression()
	return decompression{
		usual: decompressionLane{semaphore.NewWeighted(usual), min(usual/4, usualDecompressed)},
		large: decompressionLane{semaphore.NewWeighted(large), min(large, int64(batch.DefaultLimit))},
	}
}

// validate is batch.Validate. Records that turn out to be large are decompressed a second time. The
// error is also that of ctx.
func (d decompression) validate(ctx context.Context, records []byte, rules batch.Rules, decodeCounters *batch.DecodeCounters) (batch.Batch, error) {
	if !rules.Decompresses(records) {
		return batch.Validate(records, rules, decodeCounters)
	}
	valid, err := d.usual.validate(ctx, records, rules, decodeCounters)
	if errors.Is(err, batch.ErrTooLarge) {
		return d.large.validate(ctx, records, rules, decodeCounters)
	}
	return valid, err
}

func (l decompressionLane) validate(ctx context.Context, records []byte, rules batch.Rules, decodeCounters *batch.DecodeCounters) (batch.Batch, error) {
	if err := l.acquire(ctx); err != nil {
		return nil, err
	}
	defer l.release()
	rules.MaxDecompressed = int(l.each)
	return batch.Validate(records, rules, decodeCounters)
}

func (l decompressionLane) acquire(ctx context.Context) error {
	if l.memory.TryAcquire(l.each) {
		return nil
	}
	defer worktime.Pause(ctx)()
	if l.memory.Acquire(ctx, l.each) != nil {
		return context.Cause(ctx)
	}
	return nil
}

func (l decompressionLane) release() { l.memory.Release(l.each) }
