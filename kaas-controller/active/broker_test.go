package active_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// play runs a test in virtual time, with brokers that lead everything evenly.
func play(t *testing.T, topics, brokers int, test func(t *testing.T, w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, topics, brokers)
		defer w.end()
		w.settle(5 * time.Second)
		time.Sleep(15 * time.Second) // until all is even, too
		w.settle(0)
		w.expectEven()
		test(t, w)
	})
}

func TestKilled(t *testing.T) {
	play(t, 4, 3, func(t *testing.T, w *world) {
		w.broker(2).kill()
		if took := w.settle(time.Second); took > 200*time.Millisecond {
			t.Errorf("its partitions had leaders after %v", took)
		}
		if state := w.state(2); state != assignment.Fenced {
			t.Errorf("it is %s", state)
		}
		w.expectEven()
	})
}

func TestFrozen(t *testing.T) {
	play(t, 4, 3, func(t *testing.T, w *world) {
		w.broker(2).set(frozen, true)
		time.Sleep(2 * time.Second)
		if state := w.state(2); state != assignment.Alive {
			t.Errorf("it is %s after 2 s", state)
		}
		time.Sleep(2 * time.Second)
		w.settle(500 * time.Millisecond)
		if count, _ := w.leaders(); count[2] != 0 {
			t.Errorf("it still leads %d", count[2])
		}
		w.broker(2).set(frozen, false)
		time.Sleep(20 * time.Second)
		w.settle(0)
		w.expectEven()
	})
}

// TestCutOff: a broker without a session keeps its partitions while its directory heartbeat
// continues.
func TestCutOff(t *testing.T) {
	play(t, 4, 3, func(t *testing.T, w *world) {
		before, _ := w.leaders()
		w.broker(2).set(cut, true)
		time.Sleep(time.Minute)
		if after, agrees := w.leaders(); !agrees || after[2] != before[2] {
			t.Errorf("before %v, after %v", before, after)
		}
		w.addTopic("new", 6)
		w.settle(time.Second)
		if after, _ := w.leaders(); after[2] != before[2] {
			t.Errorf("it got %d partitions that it cannot know of", after[2]-before[2])
		}
		w.broker(2).set(unreached, true)
		time.Sleep(2 * time.Second)
		if after, _ := w.leaders(); after[2] != before[2] {
			t.Errorf("one heartbeat without clients has left it %d partitions", after[2])
		}
		time.Sleep(2 * time.Second)
		if after, _ := w.leaders(); after[2] != 0 {
			t.Errorf("neither clients nor the controller reach it, and it leads %d", after[2])
		}
	})
}

func TestHangingFileCall(t *testing.T) {
	play(t, 4, 3, func(t *testing.T, w *world) {
		w.broker(1).set(stalled, true)
		time.Sleep(4 * time.Second)
		w.settle(500 * time.Millisecond)
		if count, _ := w.leaders(); count[1] != 0 {
			t.Errorf("it still leads %d", count[1])
		}
	})
}

// TestVolumeHangs: if all directory heartbeats stop, no broker is fenced.
func TestVolumeHangs(t *testing.T) {
	play(t, 4, 3, func(t *testing.T, w *world) {
		before := w.assignments.Current()
		for _, p := range w.all() {
			p.set(stalled, true)
		}
		time.Sleep(time.Minute)
		if !sameRows(before, w.assignments.Current()) {
			t.Error("partitions have moved")
		}
	})
}

func TestIncarnations(t *testing.T) {
	play(t, 4, 3, func(t *testing.T, w *world) {
		old := w.broker(2)
		before, _ := w.leaders()
		w.start(2, 5)
		time.Sleep(time.Second)
		w.settle(0)
		if after, _ := w.leaders(); after[2] != before[2] || !errors.Is(old.ended, active.ErrReplaced) {
			t.Errorf("%v lead, before %v; the older process got %v", after, before, old.ended)
		}
		if _, err := w.present().Join(old.hello); !errors.Is(err, active.ErrReplaced) {
			t.Errorf("the older process joins again: %v", err)
		}
		w.startTerm(active.Options{})
		if _, err := w.present().Join(old.hello); !errors.Is(err, active.ErrReplaced) {
			t.Errorf("the older process joins the next controller: %v", err)
		}
	})
}
