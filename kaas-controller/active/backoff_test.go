package active_test

import (
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// timeToReturn restarts a stopped broker, and measures the time until it leads a partition.
func (f *fleet) timeToReturn(id int32) time.Duration {
	began := time.Now()
	for n := f.start(id, "a"); len(n.Led) == 0 && time.Since(began) < 2*time.Hour; {
		f.run(time.Second)
	}
	took := time.Since(began)
	f.run(5 * time.Second)
	return took
}

func (f *fleet) expectReturn(id int32, want time.Duration) {
	f.t.Helper()
	if took := f.timeToReturn(id); took < want || took > want+3*time.Second {
		f.t.Fatalf("broker %d leads again after %v, want %v", id, took, want)
	}
}

func TestEachCrashDoublesTheWait(t *testing.T) {
	playFleet(t, "aaa", func(_ *testing.T, f *fleet) {
		f.create(1, 12, "")
		for wait := 5 * time.Second; wait < 3*time.Hour; wait *= 2 {
			f.kill(0)
			f.expectReturn(0, min(wait, time.Hour))
		}
		f.run(30 * time.Minute)
		f.kill(0)
		f.expectReturn(0, 5*time.Second)
	})
}

func TestPlannedRestartResetsTheWait(t *testing.T) {
	playFleet(t, "aaa", func(_ *testing.T, f *fleet) {
		f.create(1, 12, "")
		for range 3 {
			f.kill(0)
			f.timeToReturn(0)
		}
		for range 3 {
			f.nodes[0].Draining = true
			f.run(3 * time.Second)
			f.kill(0)
			f.expectReturn(0, 5*time.Second)
		}
	})
}

func TestBrokerThatKeepsFreezingGetsNoPartitions(t *testing.T) {
	play(t, 4, 3, func(t *testing.T, w *world) {
		freeze := func(times int) {
			for range times {
				w.broker(2).set(frozen, true)
				time.Sleep(5 * time.Second)
				w.broker(2).set(frozen, false)
				time.Sleep(12 * time.Second)
			}
		}
		freeze(3)
		before := w.assignments.Current()
		freeze(3)
		if b, _ := w.assignments.Current().Broker(2); !sameRows(before, w.assignments.Current()) || b.Standby != assignment.Unstable {
			t.Errorf("partitions still move, or the broker is no standby: %+v", b)
		}
		time.Sleep(15 * time.Second)
		w.settle(0)
		w.expectEven()
	})
}

func TestUnstableBrokerLeadsOnlyAsALastResort(t *testing.T) {
	playFleet(t, "aa", func(_ *testing.T, f *fleet) {
		f.create(1, 12, "")
		for range 4 {
			f.kill(0)
			f.timeToReturn(0)
		}
		f.kill(0)
		f.start(0, "a")
		f.run(time.Second)
		f.failOver()
		f.create(1, 2, "")
		f.expectAfter(0, 0, 14)
		f.kill(1)
		f.expectAfter(time.Second, 14)
	})
}

func TestSuspectStopsNoBalancing(t *testing.T) {
	for name, trouble := range map[string]func(f *fleet){
		"brief write errors": func(f *fleet) {
			f.setFailing(time.Second, 3)
			f.run(2 * time.Second)
			f.setLatency(time.Millisecond, 3)
			f.run(2 * time.Second)
		},
		"crash loop": func(f *fleet) {
			f.run(3 * time.Second)
			f.kill(3)
			f.start(3, "a")
		},
	} {
		t.Run(name, func(t *testing.T) {
			playFleet(t, "aa", func(t *testing.T, f *fleet) {
				f.create(1, 12, "")
				f.start(2, "a")
				f.start(3, "a")
				for range 6 {
					trouble(f)
				}
				f.expectAfter(0, 4, 4, 4, 0)
				for _, led := range f.nodes[0].Led[:3] {
					f.setWeight(10*mib, led.Key)
				}
				for range 60 {
					trouble(f)
				}
				f.expectAfter(0, 2, 5, 5, 0)
				clear(f.weights)
				if f.run(time.Minute); len(f.nodes[3].Led) == 0 {
					t.Error("the broker has recovered, and leads nothing")
				}
			})
		})
	}
}

func TestWaitKeepsDoublingAcrossControllerFailovers(t *testing.T) {
	playFleet(t, "aaa", func(_ *testing.T, f *fleet) {
		f.create(1, 12, "")
		for wait := 5 * time.Second; wait < 2*time.Minute; wait *= 2 {
			f.failOver()
			f.run(time.Second)
			f.kill(0)
			f.failOver()
			f.run(4 * time.Second)
			f.expectReturn(0, wait)
		}
		f.run(30 * time.Minute)
		f.failOver()
		f.run(time.Second)
		f.kill(0)
		f.expectReturn(0, 5*time.Second)
	})
}

func TestCrashesAndFaultsShareOneBackoff(t *testing.T) {
	playFleet(t, "aaa", func(_ *testing.T, f *fleet) {
		f.create(1, 12, "")
		for wait := 5 * time.Second; wait < 3*time.Minute; wait *= 4 {
			f.kill(0)
			f.expectReturn(0, wait)
			f.setFailing(time.Minute, 0)
			f.run(5 * time.Second)
			f.failOver()
			f.run(time.Second)
			f.setLatency(time.Millisecond, 0)
			f.expectAfter(2*wait-time.Second, 0, 6, 6)
			f.expectAfter(10*time.Second, 4, 4, 4)
		}
	})
}

func TestOutagesThatABrokerReportsDoubleItsWait(t *testing.T) {
	playFleet(t, "aaa", func(_ *testing.T, f *fleet) {
		f.create(1, 12, "")
		for i := range 4 {
			f.nodes[0].Evidence = &active.Evidence{Paused: time.Minute}
			f.expectAfter(time.Minute, 0, 6, 6)
			f.nodes[0].Evidence = nil
			f.expectAfter(5*time.Second<<i-time.Second, 0, 6, 6)
			f.expectAfter(6*time.Second, 4, 4, 4)
		}
	})
}
