package readahead

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestQueueTimeAllowsForTheKernelsReadAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		const slow = 200 * time.Millisecond
		for _, took := range []time.Duration{slow, 0, 0, 0} { // the kernel had the last three cached
			g.Do(Ahead, 256<<10, func() { time.Sleep(took) })
		}
		if queue := g.QueueTime(); queue < slow/2 || queue > slow {
			t.Errorf("while the kernel reads on, the queue is estimated at %v", queue)
		}
		time.Sleep(slow)
		if queue := g.QueueTime(); queue != 0 {
			t.Errorf("afterwards it is estimated at %v", queue)
		}
	})
}

func TestQueueTimeForgetsAHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		g.Do(Ahead, 256<<10, func() { time.Sleep(time.Minute) })
		time.Sleep(time.Second)
		if queue := g.QueueTime(); queue != 0 {
			t.Errorf("the queue is still estimated at %v", queue)
		}
	})
}
