package api

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestInParallelUsesItsLimitAndDoesEachItemOnce(t *testing.T) {
	const limit = 8
	for _, count := range []int{0, 1, 2, limit, limit + 1, 2000} {
		synctest.Test(t, func(t *testing.T) {
			var begun atomic.Int32
			calls := make([]atomic.Int32, count)
			resumed := make(chan struct{})
			go inParallel(limit, count, func(i int) {
				begun.Add(1)
				<-resumed
				calls[i].Add(1)
			})
			synctest.Wait()
			if got := int(begun.Load()); got != min(count, limit) {
				t.Errorf("%d of %d items began at once", got, count)
			}
			close(resumed)
			synctest.Wait()
			for i := range calls {
				if got := calls[i].Load(); got != 1 {
					t.Fatalf("item %d of %d was done %d times", i, count, got)
				}
			}
		})
	}
}
