package active_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// TestMovesSayWhy shows the reasons that are reported for a partition's moves.
func TestMovesSayWhy(t *testing.T) {
	play(t, 1, 2, func(t *testing.T, w *world) {
		from := rows(w.assignments.Current())[active.Slot(0)].Assigned
		if from == 0 {
			w.startTerm(active.Options{Node: 1})
			time.Sleep(time.Second)
		}
		w.broker(from).kill()
		w.settle(time.Second)
		moves := w.present().Moves(active.Slot(0))
		if len(moves) == 0 {
			t.Fatal("no move is remembered")
		}
		last := moves[len(moves)-1]
		if last.From != from || last.To != 1-from || !strings.Contains(last.Reason, "refuses") {
			t.Errorf("got %+v", last)
		}
		w.startTerm(active.Options{Node: 1 - from})
		time.Sleep(time.Second)
		if after := w.present().Moves(active.Slot(0)); len(after) != 1 || after[0] != last {
			t.Errorf("the next controller tells %+v", after)
		}
		if moves := w.present().Moves(active.Key{Topic: [16]byte{0xff}}); len(moves) > 0 {
			t.Errorf("an unknown topic has the moves %v", moves)
		}
	})
}

func TestDrain(t *testing.T) {
	play(t, 12, 3, func(t *testing.T, w *world) {
		before, _ := w.leaders()
		w.broker(0).set(idle, true)
		w.broker(2).set(idle, true)
		w.broker(1).set(draining, true)
		time.Sleep(100 * time.Millisecond)
		left := 0
		for _, row := range rows(w.assignments.Current()) {
			if row.Assigned == 1 {
				left++
			}
		}
		if moving := before[1] - left; moving != 16 || left == 0 {
			t.Errorf("%d of %d partitions move at once", moving, before[1])
		}
		w.broker(0).set(idle, false)
		w.broker(2).set(idle, false)
		w.settle(time.Second)
		if after, _ := w.leaders(); after[1] != 0 || w.state(1) != assignment.Draining {
			t.Errorf("it leads %d, and is %s", after[1], w.state(1))
		}
		w.expectEven()
		w.broker(1).finish()
		time.Sleep(10 * time.Millisecond)
		if w.state(1) != assignment.Fenced {
			t.Errorf("it has ended, and is %s", w.state(1))
		}
	})
}

// TestNewLeaderDies: a partition that a dead broker should have taken stays where it was.
func TestNewLeaderDies(t *testing.T) {
	play(t, 4, 2, func(t *testing.T, w *world) {
		before := w.assignments.Current()
		w.start(7, 1).set(idle, true)
		time.Sleep(7 * time.Second)
		if sameRows(before, w.assignments.Current()) {
			t.Fatal("nothing was assigned to the new broker")
		}
		w.broker(7).kill()
		time.Sleep(time.Second)
		if !sameRows(before, w.assignments.Current()) {
			t.Error("partitions have moved")
		}
	})
}

// TestLastBrokerDrains: with no broker to move to, everything stays.
func TestLastBrokerDrains(t *testing.T) {
	play(t, 2, 1, func(t *testing.T, w *world) {
		w.broker(0).set(draining, true)
		time.Sleep(10 * time.Second)
		w.settle(0)
	})
}

// TestContradiction: of two brokers that say they lead, the higher epoch counts.
func TestContradiction(t *testing.T) {
	play(t, 1, 3, func(t *testing.T, w *world) {
		for _, p := range w.all() {
			p.set(cut, true) // the test sends their reports
		}
		slot := active.Slot(0)
		say := func(node, epoch int32) {
			m, err := w.present().Join(active.Hello{Node: node, Incarnation: 1})
			if err != nil {
				t.Fatal(err)
			}
			report := active.Report{}
			if epoch > 0 {
				report.Led = []active.Led{{Key: slot, Epoch: epoch}}
			}
			m.Report(report)
			time.Sleep(20 * time.Millisecond)
		}
		for _, step := range []struct{ node, says, leader, epoch int32 }{
			{0, 50, 0, 50},
			{1, 51, 1, 51},
			{2, 49, 1, 51},
			{0, 52, 0, 52},
			{0, 0, assignment.NoBroker, 52}, // the others are fenced, and do not know it yet
			{1, 53, 1, 53},
		} {
			say(step.node, step.says)
			if row := w.assignments.Current().Slots[0]; row.Leader != step.leader || row.Epoch != step.epoch {
				t.Errorf("broker %d says %d: got leader %d at %d, want %d at %d",
					step.node, step.says, row.Leader, row.Epoch, step.leader, step.epoch)
			}
		}
	})
}

// TestTopicMadeMeanwhile: a topic gets leaders even if it is created while the controller publishes
// another change.
func TestTopicMadeMeanwhile(t *testing.T) {
	play(t, 1, 3, func(t *testing.T, w *world) {
		w.start(7, 1)
		time.Sleep(time.Second)
		w.assignments.mu.Lock()
		w.assignments.hang = 100 * time.Millisecond
		w.assignments.mu.Unlock()
		w.broker(7).kill() // it leads nothing yet, so that no broker has more to report
		time.Sleep(50 * time.Millisecond)
		w.addTopic("new", 3)
		w.settle(200 * time.Millisecond)
	})
}

// TestNewBrokers: new brokers get partitions, but only after the cluster has been stable for a few
// seconds.
func TestNewBrokers(t *testing.T) {
	play(t, 8, 2, func(t *testing.T, w *world) {
		w.start(7, 1)
		time.Sleep(4 * time.Second)
		if count, _ := w.leaders(); count[7] != 0 {
			t.Errorf("it got %d at once", count[7])
		}
		time.Sleep(10 * time.Second)
		w.settle(0)
		w.expectEven()
		before := w.assignments.Current()
		time.Sleep(time.Minute)
		if now := w.assignments.Current(); now != before {
			t.Errorf("an even cluster without changes has %d new assignments", now.Generation-before.Generation)
		}
	})
}

// TestUntakenPartition: one that no broker can take does not hold up the others.
func TestUntakenPartition(t *testing.T) {
	play(t, 4, 2, func(t *testing.T, w *world) {
		w.broker(0).set(idle, true)
		w.addTopic("new", 2)
		w.start(7, 1)
		time.Sleep(30 * time.Second)
		if count, _ := w.leaders(); count[7] < 10 {
			t.Error("the new broker leads only", count[7])
		}
	})
}
