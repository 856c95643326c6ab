package active_test

import (
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

func TestSettlingBrokersLeadTogetherOnceTheyMust(t *testing.T) {
	playFleet(t, "aa", func(_ *testing.T, f *fleet) {
		f.create(1, 12, "")
		f.start(2, "a").Standby, f.start(3, "a").Standby = assignment.Settling, assignment.Settling
		f.expectNoMoves(20 * time.Second)
		f.failOver()
		f.expectNoMoves(20 * time.Second)
		f.nodes[1].Standby = assignment.OutsideRacks
		f.kill(0)
		f.expectAfter(3*time.Second, 12, 0, 0)
		f.kill(1)
		f.expectAfter(3*time.Second, 6, 6)
		f.nodes[2].Standby = ""
		f.failOver()
		f.expectNoMoves(time.Minute)
	})
}

func TestOnlyLateBrokersOfAColdStartSettle(t *testing.T) {
	playFleet(t, "a", func(_ *testing.T, f *fleet) {
		f.create(1, 12, "")
		f.kill(0)
		for id := range int32(3) {
			f.start(id+1, "a").Standby = assignment.Settling
			f.run(3 * time.Second)
		}
		f.expectAfter(10*time.Second, 4, 4, 4)
		f.kill(1)
		replacement := f.start(1, "a")
		replacement.Standby, replacement.incarnation = assignment.Settling, 1
		f.expectAfter(time.Minute, 0, 6, 6)
	})
}

func TestPartitionsWaitInTheirRackForASettlingBroker(t *testing.T) {
	playFleet(t, "aabb", func(_ *testing.T, f *fleet) {
		f.create(1, 12, "")
		f.nodes[0].Draining = true
		f.expectAfter(3*time.Second, 0, 6, 3, 3)
		f.kill(0)
		f.start(0, "a").Standby = assignment.Settling
		f.expectNoMoves(35 * time.Second)
		f.nodes[0].Standby = ""
		f.expectAfter(10*time.Second, 3, 3, 3, 3)
	})
}

func TestBrokerSettlesIfItsFirstSessionEndsAtOnce(t *testing.T) {
	playFleet(t, "aa", func(_ *testing.T, f *fleet) {
		f.create(1, 12, "")
		late := f.start(2, "a")
		late.Standby = assignment.Settling
		f.report(2, late)
		late.session.Leave(false)
		time.Sleep(100 * time.Millisecond)
		f.failOver()
		f.expectNoMoves(30 * time.Second)
	})
}

func TestUnfencedReplacementSettlesIfTheControllerStopsBeforeItsReport(t *testing.T) {
	playFleet(t, "aaa", func(t *testing.T, f *fleet) {
		replacement := f.start(2, "a")
		replacement.Standby, replacement.incarnation = assignment.Settling, 7
		if _, err := f.active.Join(active.Hello{Node: 2, Incarnation: 7, Rack: "a"}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(100 * time.Millisecond)
		f.failOver()
		f.run(10 * time.Second)
		f.create(1, 12, "")
		f.expectAfter(10*time.Second, 6, 6, 0)
	})
}
