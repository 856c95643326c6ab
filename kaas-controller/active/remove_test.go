package active_test

import (
	"errors"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

func TestRemove(t *testing.T) {
	play(t, 4, 3, func(t *testing.T, w *world) {
		w.broker(2).kill()
		time.Sleep(100 * time.Millisecond)
		w.settle(time.Second)
		for id, want := range map[int32]error{0: active.ErrNeeded, 1: active.ErrNeeded, 2: nil, 7: nil} {
			if err := w.present().Remove(id); !errors.Is(err, want) {
				t.Errorf("broker %d: %v, want %v", id, err, want)
			}
		}
		time.Sleep(time.Second)
		if removed, known := w.assignments.Current().Broker(2); known {
			t.Errorf("still there: %+v", removed)
		}
		w.startTerm(active.Options{})
		time.Sleep(time.Second)
		if _, known := w.assignments.Current().Broker(2); known {
			t.Error("the next controller brings it back")
		}
		w.start(2, 2)
		time.Sleep(20 * time.Second)
		if state := w.state(2); state != assignment.Alive {
			t.Errorf("it has come back and is %q", state)
		}
		w.expectEven()
	})
}
