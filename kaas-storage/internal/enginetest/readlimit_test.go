package enginetest_test

import (
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
)

// checkFirstBatchLimits reads at an offset whose first batch has size bytes.
func checkFirstBatchLimits(t *testing.T, p *storage.Partition, offset int64, size int) {
	t.Helper()
	read := func(o storage.ReadOptions) int {
		section, err := p.ReadWait(t.Context(), offset, o)
		if must.Succeed(t, err); section == nil {
			return -1
		}
		defer section.Release()
		return int(section.Size())
	}
	for _, limit := range []int{1, 60, 61, size - 1} {
		for o, want := range map[storage.ReadOptions]int{
			{MaxBytes: limit}: limit,
			{MaxBytes: limit, NoPartialFirstBatch: true}:                        -1,
			{MaxBytes: limit, NoPartialFirstBatch: true, Committed: true}:       -1,
			{MaxBytes: limit, NoPartialFirstBatch: true, AtLeastOneBatch: true}: size,
			{MaxBytes: size, NoPartialFirstBatch: true}:                         size,
		} {
			if got := read(o); got != want {
				t.Errorf("%+v: %d bytes, want %d", o, got, want)
			}
		}
	}
}

func TestNoPartialFirstBatch(t *testing.T) {
	large := storagetest.Records(t, "a", 20, 0)
	t.Run("tail cache", func(t *testing.T) {
		withTailCache(t, storage.Options{}, func(t *testing.T, s tailScene) {
			storagetest.Append(t, s.p, large)
			checkFirstBatchLimits(t, s.p, 0, len(large))
		})
	})
	t.Run("before a segment that would fit, local and remote", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			f := newTiered(t)
			f.add(large)
			f.add(storagetest.Records(t, "b", 1, 0))
			checkFirstBatchLimits(t, f.Partition, 0, len(large))
			f.tier()
			f.is("true", f.Tiers().LocalStart > 0)
			checkFirstBatchLimits(t, f.Partition, 0, len(large))
		})
	})
	t.Run("after a filler", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			f := newFollower(t)
			must.Succeed(t, f.mirror(sourceBatch(0, 0), sourceBatch(10, 0)))
			checkFirstBatchLimits(t, f.Partition, 2, len(sourceBatch(10, 0)))
		})
	})
}
