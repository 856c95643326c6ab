package readahead

import (
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyDemandedReadsPassAndOnlyBriefly(t *testing.T) {
	type read struct {
		priority       Priority
		arrived, began time.Time
	}
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		var running sync.WaitGroup
		random := rand.New(rand.NewPCG(1, 0))
		sizes := []int64{4 << 10, 16 << 10, ChunkBytes, maxWindow}
		reads := make([]read, 500)
		for i := range reads {
			r, bytes := &reads[i], sizes[random.IntN(len(sizes))]
			r.priority = Priority(random.IntN(2))
			r.arrived = time.Now()
			running.Go(func() {
				g.Do(r.priority, bytes, func() {
					r.began = time.Now()
					time.Sleep(20 * time.Millisecond)
				})
			})
			time.Sleep(2 * time.Millisecond)
		}
		running.Wait()
		passes := 0
		for i, earlier := range reads {
			for _, later := range reads[i+1:] {
				if !later.began.Before(earlier.began) {
					continue
				}
				passes++
				if later.priority >= earlier.priority || later.arrived.Sub(earlier.arrived) > maxOvertaking {
					t.Fatalf("%+v has passed %+v", later, earlier)
				}
			}
		}
		if passes == 0 {
			t.Error("no demanded read has passed a read-ahead")
		}
	})
}
