package bandwidth

import (
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

const roundTrip = time.Millisecond

func TestOnlyDemandedReadsPassAndOnlyBriefly(t *testing.T) {
	type read struct {
		priority       Priority
		arrived, began time.Time
	}
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		var running sync.WaitGroup
		random := rand.New(rand.NewPCG(1, 0))
		sizes := []int64{4 << 10, 16 << 10, LargestRead, maxGate}
		reads := make([]read, 500)
		for i := range reads {
			r, bytes := &reads[i], sizes[random.IntN(len(sizes))]
			r.priority = Priority(random.IntN(2))
			r.arrived = time.Now()
			running.Go(func() {
				g.run(nil, r.priority, bytes, func() {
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

func TestGateYieldsToCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		expect := func(after string, roundTrips int) {
			t.Helper()
			var reads sync.WaitGroup
			began := time.Now()
			for range 32 {
				reads.Go(func() { g.run(nil, Ahead, LargestRead, func() { time.Sleep(roundTrip) }) })
			}
			if reads.Wait(); time.Since(began) != time.Duration(roundTrips)*roundTrip {
				t.Errorf("after %s, 32 reads took %v, want %v", after, time.Since(began), time.Duration(roundTrips)*roundTrip)
			}
		}
		commit := func(took time.Duration) {
			for range 64 {
				g.run(nil, Ahead, 0, func() { g.noteSync(took) })
			}
		}
		g.noteSync(3 * roundTrip)
		g.run(nil, Ahead, maxGate, func() {}) // the window starts small
		expect("a commit without reads", 2)
		commit(6 * roundTrip)
		expect("slow commits", 32)
		commit(3 * roundTrip)
		expect("fast commits", 2)
		commit(6 * roundTrip)
		time.Sleep(2 * commitsIdleAfter)
		expect("the last commit", 2)
	})
}

func TestGatePassesACallThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		g.run(nil, Demanded, 0, func() { time.Sleep(5 * time.Second) }) // forgotten a minute later
		time.Sleep(time.Minute)
		began := time.Now()
		go g.run(nil, Demanded, maxGate, func() { <-t.Context().Done() })
		var order []Priority
		var reads sync.WaitGroup
		for _, priority := range []Priority{Ahead, Demanded} {
			synctest.Wait()
			reads.Go(func() { g.run(nil, priority, maxGate, func() { order = append(order, priority) }) })
		}
		if reads.Wait(); !slices.Equal(order, []Priority{Demanded, Ahead}) || time.Since(began) != minGateHangTimeout {
			t.Errorf("calls ran in the order %v, after %v", order, time.Since(began))
		}
	})
}

func TestDemandedReadsDoNotStarveReadAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		var others sync.WaitGroup
		defer others.Wait()
		for range 3 {
			others.Go(func() {
				for range 500 {
					g.run(nil, Demanded, maxGate, func() { time.Sleep(roundTrip) })
				}
			})
		}
		synctest.Wait()
		began := time.Now()
		if g.run(nil, Ahead, LargestRead, func() {}); time.Since(began) > 200*roundTrip {
			t.Errorf("waited for %v", time.Since(began))
		}
	})
}

func TestGateDoesNotFloodAThrottledServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		var reads sync.WaitGroup
		server := make(chan struct{}, 1) // one queue, served at 5 MiB/s
		serve := func(d time.Duration) {
			server <- struct{}{}
			time.Sleep(d)
			<-server
		}
		g.noteSync(roundTrip)
		for range 400 {
			reads.Go(func() { g.run(nil, Demanded, LargestRead, func() { serve(210 * time.Millisecond) }) })
		}
		var syncs []time.Duration
		for began := time.Now(); time.Since(began) < time.Minute; {
			queued := time.Now()
			serve(roundTrip)
			syncs = append(syncs, time.Since(queued))
			g.noteSync(time.Since(queued))
		}
		if longest, last := slices.Max(syncs), syncs[len(syncs)-1]; longest > 7*time.Second || last > time.Second {
			t.Errorf("the longest sync took %v, and the last one %v", longest, last)
		}
		reads.Wait()
	})
}

func TestGateKeepsTheQueueShortWithoutCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		var reads sync.WaitGroup
		server := make(chan struct{}, 1)
		for range 200 {
			reads.Go(func() {
				g.run(nil, Demanded, LargestRead, func() {
					queued := time.Now()
					server <- struct{}{}
					time.Sleep(20 * time.Millisecond)
					if <-server; time.Since(queued) >= 100*time.Millisecond {
						t.Errorf("a read took %v", time.Since(queued))
					}
				})
			})
		}
		reads.Wait()
	})
}

func TestCanceledCallLeavesTheGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		go g.run(nil, Demanded, LargestRead, func() { time.Sleep(roundTrip) })
		synctest.Wait()
		canceled := make(chan struct{})
		close(canceled)
		g.run(canceled, Ahead, maxGate, func() { t.Error("the canceled call runs") })
		if waited, _ := g.run(nil, Ahead, LargestRead, func() {}); waited != roundTrip {
			t.Errorf("the next call waited for %v", waited)
		}
	})
}

func TestQueueTimeAllowsForTheKernelsReadAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		const slow = 200 * time.Millisecond
		for _, took := range []time.Duration{slow, 0, 0, 0} { // the kernel had the last three cached
			g.run(nil, Ahead, 256<<10, func() { time.Sleep(took) })
		}
		if queue := g.queueTime(); queue < slow/2 || queue > slow {
			t.Errorf("while the kernel reads on, the queue is estimated at %v", queue)
		}
		time.Sleep(slow)
		if queue := g.queueTime(); queue != 0 {
			t.Errorf("afterwards it is estimated at %v", queue)
		}
	})
}

func TestQueueTimeForgetsAHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		g.run(nil, Ahead, 256<<10, func() { time.Sleep(time.Minute) })
		time.Sleep(time.Second)
		if queue := g.queueTime(); queue != 0 {
			t.Errorf("the queue is still estimated at %v", queue)
		}
	})
}
