package pace

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestWindowOpensQuicklyOnAShareWithLatency(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const partitions, commits, latency = 64, 20, 120 * time.Millisecond
		var w Window
		var running sync.WaitGroup
		began := time.Now()
		for range partitions {
			running.Go(func() {
				for range commits {
					c := &Commit{Bytes: 512 << 10, Queue: 250 * time.Millisecond, Urgent: new(atomic.Bool), Deadline: time.Hour}
					if admitted := w.Enter(c); admitted != nil {
						<-admitted
					}
					time.Sleep(latency)
					w.Leave(c, true)
				}
			})
		}
		running.Wait()
		if lost := time.Since(began) - commits*latency; lost > 6*latency {
			t.Errorf("the limit has cost %v", lost)
		}
	})
}
