package active_test

import (
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// failFor has some brokers report a new write error each second.
func (f *fleet) failFor(d time.Duration, ids ...int32) {
	for streak := time.Duration(0); streak < d; streak += time.Second {
		f.setFailing(streak, ids...)
		f.run(time.Second)
	}
}

func TestBrokerThatCannotWriteYieldsToAnyOther(t *testing.T) {
	for name, prepare := range map[string]func(*fleet){
		"report only": func(f *fleet) { f.reportOnly.Store(true) },
		"drained":     func(f *fleet) { f.nodes[1].Standby = assignment.Drained },
		"slow":        func(f *fleet) { f.setLatency(time.Second, 1) },
		"past errors": func(f *fleet) { f.setFailing(4*time.Minute, 1) },
		"past pauses": func(f *fleet) { f.setLost(0, 0, 1); f.nodes[1].Evidence.Paused = time.Minute },
		"long backoff": func(f *fleet) {
			for range 6 {
				f.kill(1)
				f.timeToReturn(1)
			}
			f.kill(1)
			f.start(1, "a")
		},
	} {
		t.Run(name, func(t *testing.T) {
			playFleet(t, "aa", func(_ *testing.T, f *fleet) {
				f.create(1, 12, "")
				prepare(f)
				f.run(20 * time.Second)
				f.failFor(9*time.Second, 0)
				f.expectAfter(0, 0, 12)
			})
		})
	}
}

func TestRecoveredBrokerDoesNotOutrankOlderPauses(t *testing.T) {
	playFleet(t, "aaa", func(_ *testing.T, f *fleet) {
		f.create(1, 12, "")
		f.setLost(0, 0, 0, 1, 2)
		f.run(time.Minute)
		for _, id := range []int32{1, 2} {
			f.nodes[id].Evidence.Paused = 10 * time.Second
			f.nodes[id].Evidence.Recent = longAgo("", 10*time.Second)
		}
		f.expectAfter(20*time.Second, 12, 0, 0)
		f.failFor(15*time.Second, 0)
		f.expectAfter(0, 0, 6, 6)
		f.setLost(0, 0, 0)
		f.expectAfter(time.Minute, 4, 4, 4)
	})
}

func TestOfflineVolumeIsCompared(t *testing.T) {
	playFleet(t, "aaa", func(_ *testing.T, f *fleet) {
		setVolumes := func(volumes ...string) {
			for id := range int32(3) { // the brokers see a change one after the other
				f.nodes[id].Volumes = volumes
				f.expectNoMoves(2 * time.Second)
			}
		}
		setVolumes("bulk")
		f.create(1, 6, "")
		first := f.create(1, 6, "bulk")
		for _, outage := range []time.Duration{0, 0, time.Minute, 0} {
			setVolumes()
			f.expectNoMoves(outage)
			setVolumes("bulk")
		}
		f.expectNoMoves(time.Minute)
		f.nodes[0].Volumes = nil
		f.expectAfter(9*time.Second, 2, 5, 5)
		f.expectReason(first, "broker 0 cannot use volume bulk")
		f.nodes[0].Evidence = &active.Evidence{Recent: map[string][]time.Duration{"bulk": {time.Minute}}}
		f.failOver()
		f.expectNoMoves(time.Minute)
	})
}

func TestReportOnlyEndsStandbysAndBackoffs(t *testing.T) {
	playFleet(t, "aaa", func(t *testing.T, f *fleet) {
		f.create(1, 12, "")
		f.setLatency(time.Second, 0)
		f.expectAfter(10*time.Second, 0, 6, 6)
		f.reportOnly.Store(true)
		f.expectAfter(10*time.Second, 4, 4, 4)
		if b := f.active.Brokers()[0]; !b.Slow || b.Standby != "" {
			t.Errorf("the slow broker is %+v", b)
		}
		for range 3 {
			f.kill(1)
			f.expectReturn(1, 5*time.Second)
		}
		f.reportOnly.Store(false)
		f.expectAfter(10*time.Second, 0, 6, 6)
	})
}
