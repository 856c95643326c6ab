package active_test

import (
	"maps"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/internal/testtier"
)

func TestOnlyTheMildestStandbysLead(t *testing.T) {
	playFleet(t, "aaa", func(_ *testing.T, f *fleet) {
		first := f.create(1, 12, "")
		f.start(3, "a").Standby = assignment.NoAddress
		f.expectNoMoves(10 * time.Minute)
		f.nodes[0].Standby, f.nodes[1].Standby = assignment.Drained, assignment.OutsideRacks
		f.expectAfter(3*time.Second, 0, 0, 12, 0)
		f.expectReason(first, "broker 0 is a standby: drained")
		f.kill(2)
		f.expectAfter(3*time.Second, 0, 12, 0)
		f.kill(1)
		f.expectAfter(3*time.Second, 0, 12)
		f.kill(3)
		f.expectAfter(3*time.Second, 12)
		f.start(4, "a")
		f.expectAfter(3*time.Second, 0, 12)
		f.nodes[0].Standby = ""
		f.expectAfter(10*time.Second, 6, 6)
	})
}

func TestStandbyLeadsAVolumeThatOnlyItCanUse(t *testing.T) {
	playFleet(t, "aaa", func(_ *testing.T, f *fleet) {
		f.nodes[0].Standby, f.nodes[0].Volumes = assignment.Drained, []string{"bulk"}
		f.create(1, 4, "")
		f.create(1, 3, "bulk")
		f.expectAfter(time.Minute, 3, 2, 2)
		f.nodes[2].Volumes = []string{"bulk"}
		f.expectAfter(3*time.Second, 0, 2, 5)
		f.expectNoMoves(time.Minute)
	})
}

func TestPinnedPartitionLeavesOnlyForAGraveReason(t *testing.T) {
	playFleet(t, "aa", func(_ *testing.T, f *fleet) {
		f.pin(f.create(1, 4, ""), 0)
		for _, mild := range []assignment.Standby{assignment.OutsideRacks, assignment.NoAddress} {
			f.nodes[0].Standby = mild
			f.expectAfter(10*time.Second, 1, 3)
		}
		f.nodes[0].Standby = assignment.Drained
		f.expectAfter(3*time.Second, 0, 4)
	})
}

func TestSlowBrokerReturnsLaterAfterARelapse(t *testing.T) {
	playFleet(t, "aaa", func(_ *testing.T, f *fleet) {
		f.create(1, 12, "")
		for i, backoff := range []time.Duration{5 * time.Second, 10 * time.Second, 20 * time.Second} {
			f.setLatency(100*time.Millisecond, 0)
			f.expectNoMoves(2 * time.Second)
			f.expectAfter(4*time.Second, 0, 6, 6)
			f.setLatency(30*time.Millisecond, 0) // below the threshold, but not below half of it
			if i == 0 {
				f.failOver()
			}
			f.expectNoMoves(11 * time.Minute)
			f.setLatency(time.Millisecond, 0)
			f.expectNoMoves(backoff - time.Second)
			f.expectAfter(10*time.Second, 4, 4, 4)
		}
	})
}

func TestStorageTroubleThatMovesNothing(t *testing.T) {
	for name, trouble := range map[string]func(*fleet){
		"all are slow":       func(f *fleet) { f.setLatency(time.Second, 0, 1, 2) },
		"a noisy disk":       func(f *fleet) { f.setLatency(time.Second, 0); f.setLatency(time.Second/2, 1, 2) },
		"below 50 ms":        func(f *fleet) { f.setLatency(49*time.Millisecond, 0) },
		"four times as slow": func(f *fleet) { f.setLatency(4*time.Second, 0); f.setLatency(time.Second, 1, 2) },
		"mute peers":         func(f *fleet) { f.setLatency(time.Second, 0); f.nodes[1].mute, f.nodes[2].mute = true, true },
		"brief errors":       func(f *fleet) { f.setFailing(3*time.Second, 0) },
		"a new one fails":    func(f *fleet) { f.start(3, "a"); f.setFailing(3*time.Second, 3) },
		"all fail":           func(f *fleet) { f.setFailing(time.Minute, 0); f.setFailing(55*time.Second, 1, 2) },
	} {
		t.Run(name, func(t *testing.T) {
			playFleet(t, "aaa", func(_ *testing.T, f *fleet) {
				f.create(1, 12, "")
				trouble(f)
				f.expectNoMoves(time.Minute)
			})
		})
	}
}

func (f *fleet) setLost(lost time.Duration, ids ...int32) {
	for _, id := range ids {
		f.setLatency(time.Millisecond, id)
		f.nodes[id].Probes[0].Lost = lost
		f.nodes[id].Evidence = &active.Evidence{Observed: time.Hour, Recent: longAgo(assignment.DefaultVolume, lost)}
	}
}

func TestCommonFaultStartsNoBackoff(t *testing.T) {
	playFleet(t, "aaa", func(t *testing.T, f *fleet) {
		f.create(1, 12, "")
		f.setLost(time.Minute, 0, 1, 2)
		f.expectNoMoves(time.Minute)
		f.nodes[2].session, f.nodes[2].incarnation = nil, 1 // a new process has an empty window
		f.setLost(0, 2)
		f.nodes[2].Evidence.Observed = 0
		f.expectNoMoves(time.Minute)
		f.setLost(0, 1) // the brokers see the end one after the other
		f.expectNoMoves(8 * time.Second)
		f.setLost(0, 0)
		f.expectNoMoves(time.Minute)
		for _, b := range f.assignments.Current().Brokers {
			if b.Failures > 0 {
				t.Errorf("%+v", b)
			}
		}
	})
}

func TestFailingBrokerLosesAllPartitionsAtOnce(t *testing.T) {
	playFleet(t, "aa", func(_ *testing.T, f *fleet) {
		first := f.create(1, 200, "")
		f.setFailing(7*time.Second, 0)
		f.expectAfter(5*time.Second, 0, 200)
		f.expectReason(first, "broker 0 is a standby: write errors")
		// A broker that has recovered is better than one that fails now.
		f.setLatency(time.Millisecond, 0)
		f.setFailing(7*time.Second, 1)
		f.expectAfter(15*time.Second, 200, 0)
		f.setLatency(time.Millisecond, 1)
		f.expectAfter(time.Minute, 100, 100)
	})
}

func TestLostMountIsTheReasonOfADrain(t *testing.T) {
	playFleet(t, "aaa", func(t *testing.T, f *fleet) {
		f.create(1, 12, "")
		f.nodes[0].Draining, f.nodes[0].Evidence = true, &active.Evidence{MountLost: true}
		f.expectAfter(10*time.Second, 0, 6, 6)
		if b := f.active.Brokers()[0]; b.State != assignment.Draining || b.Reason != "it has lost a mount" {
			t.Errorf("got %+v", b)
		}
	})
}

func TestRollingRestartKeepsPartitionsInTheirRacks(t *testing.T) {
	testtier.Change(t)
	const racks = "abcabc"
	for _, pause := range []time.Duration{time.Second, 20 * time.Second} {
		playFleet(t, racks, func(t *testing.T, f *fleet) {
			f.create(3, 12, "")
			before := maps.Clone(f.leaders)
			expectSameRacks := func(d time.Duration) {
				f.run(d)
				for key, now := range f.leaders {
					if racks[now.node] != racks[before[key].node] {
						t.Fatalf("%v has moved from broker %d to %d", key, before[key].node, now.node)
					}
				}
			}
			for id := range int32(len(racks)) {
				f.nodes[id].Draining = true
				expectSameRacks(5 * time.Second)
				f.kill(id)
				expectSameRacks(30 * time.Second)
				f.start(id, racks[id:id+1])
				expectSameRacks(pause)
			}
			expectSameRacks(time.Minute)
			f.expectAfter(0, 6, 6, 6, 6, 6, 6)
		})
	}
}

func TestRackIsLeftWhenItsBrokerDoesNotReturn(t *testing.T) {
	playFleet(t, "aabb", func(_ *testing.T, f *fleet) {
		f.create(1, 12, "")
		f.nodes[0].Standby = assignment.Drained
		f.expectAfter(time.Minute, 0, 6, 3, 3)
		f.expectAfter(2*time.Minute, 0, 4, 4, 4)
	})
}

func TestNewTopicIsSpreadOverRacks(t *testing.T) {
	playFleet(t, "aabbcc", func(_ *testing.T, f *fleet) {
		f.create(1, 3, "")
		f.expectAfter(0, 1, 0, 1, 0, 1, 0)
	})
}

func TestPeerWithoutALatencyCountsOnlyForWriteErrors(t *testing.T) {
	playFleet(t, "aa", func(_ *testing.T, f *fleet) {
		f.create(1, 4, "")
		f.setLatency(time.Second, 0)
		f.setLatency(0, 1)
		f.expectNoMoves(time.Minute)
		f.setFailing(7*time.Second, 0)
		f.expectAfter(5*time.Second, 0, 4)
	})
}
