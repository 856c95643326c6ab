// Package decompression shares out a broker's memory for decompressed records. The client decides how
// much they take: a few kilobytes can become 128 MiB.
package decompression

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/sync/semaphore"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// usualAtOnce is how many batches of the largest usual size fit their memory.
const usualAtOnce = 4

// ErrTooLarge is for a batch that a broker with more memory may have accepted.
var ErrTooLarge = errors.New("short of memory")

// Memory has two parts, so that batches of a usual size do not wait behind the others. It is safe for
// concurrent use.
type Memory struct {
	usual, large *semaphore.Weighted
	// These are the sizes of one batch.
	largestUsual, largest int
}

// New takes the budget's parts for decompression.
func New(budget *limits.MemoryBudget) *Memory {
	usual, large := budget.Decompression()
	return &Memory{
		usual: semaphore.NewWeighted(usual), largestUsual: int(usual / usualAtOnce),
		large: semaphore.NewWeighted(large), largest: int(min(large, int64(batch.DefaultLimit))),
	}
}

// Run is storage.Options.Decompress. It reserves what the batch's headers announce. If that was too
// little, it calls decode again with the most that a batch may take. The error is ErrTooLarge or that
// of ctx.
func (m *Memory) Run(ctx context.Context, b batch.Batch, decode func(batch.Limit) (exceeded bool)) error {
	for size := min(b.ExpectedSize(), m.largest); ; size = m.largest {
		exceeded, err := m.with(ctx, size, decode)
		switch {
		case !exceeded || size == int(batch.DefaultLimit):
			return err
		case size == m.largest:
			return fmt.Errorf("%w: the batch at offset %d has more than %d MiB without its compression: raise the memory limit",
				ErrTooLarge, b.BaseOffset(), size>>20)
		}
	}
}

func (m *Memory) with(ctx context.Context, size int, decode func(batch.Limit) bool) (exceeded bool, _ error) {
	part := m.large
	if size <= m.largestUsual {
		part = m.usual
	}
	if !part.TryAcquire(int64(size)) {
		resume := worktime.Pause(ctx)
		err := part.Acquire(ctx, int64(size))
		resume()
		if err != nil {
			return false, context.Cause(ctx)
		}
	}
	defer part.Release(int64(size))
	return decode(batch.Limit(size)), nil
}

// Validate is batch.Validate. The error is also that of ctx.
func (m *Memory) Validate(ctx context.Context, records []byte, rules batch.Rules, counters *batch.DecodeCounters) (valid batch.Batch, refusal error) {
	if !rules.Decompresses(records) {
		return batch.Validate(records, rules, counters)
	}
	err := m.Run(ctx, records, func(limit batch.Limit) bool {
		rules.MaxDecompressed = int(limit)
		valid, refusal = batch.Validate(records, rules, counters)
		return errors.Is(refusal, batch.ErrTooLarge)
	})
	if err != nil && !errors.Is(err, ErrTooLarge) {
		return nil, err
	}
	return valid, refusal
}
