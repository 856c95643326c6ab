package pace_test

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
)

const shareRate = 10e6 // bytes a second

func transferTime(bytes int64) time.Duration {
	return time.Duration(float64(bytes) / shareRate * float64(time.Second))
}

func TestLimiterWaitsOnlyForEarlierCallers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l pace.Limiter
		var callers sync.WaitGroup
		l.SetRate(shareRate)
		began, asked := time.Now(), int64(0)
		for _, bytes := range []int64{16 << 10, 32 << 20, 16 << 10, 1 << 20, 128 << 10, 8 << 20, 1} {
			asked += bytes
			want := transferTime(asked)
			callers.Go(func() {
				err := l.Wait(t.Context(), bytes)
				if took := time.Since(began); err != nil || (took-want).Abs() > ms {
					t.Errorf("%d bytes took %v, want %v: %v", bytes, took, want, err)
				}
			})
			synctest.Wait()
		}
		callers.Wait()
	})
}
