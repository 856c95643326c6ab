package active_test

import (
	"errors"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// TestReplacedController: the successor trusts the brokers' reports, and moves only the dead
// controller's partitions.
func TestReplacedController(t *testing.T) {
	play(t, 4, 3, func(t *testing.T, w *world) {
		before := w.assignments.Current()
		w.startTerm(active.Options{Node: 1})
		time.Sleep(30 * time.Second)
		if !sameRows(before, w.assignments.Current()) {
			t.Error("partitions have moved, though everybody lives")
		}
		w.broker(1).kill()
		w.startTerm(active.Options{Node: 0, Dead: []int32{1}})
		if took := w.settle(time.Second); took > 200*time.Millisecond {
			t.Errorf("the dead controller's partitions had leaders after %v", took)
		}
	})
}

// TestNewControllerHearsAll: it waits for all reports before it reassigns a dead broker's
// partitions.
func TestNewControllerHearsAll(t *testing.T) {
	play(t, 4, 3, func(t *testing.T, w *world) {
		w.broker(1).kill()
		w.broker(2).set(cut, true)
		w.startTerm(active.Options{Dead: []int32{1}})
		time.Sleep(time.Second)
		w.broker(2).set(cut, false)
		w.settle(200 * time.Millisecond)
		w.expectEven()
	})
}

// TestNewControllerWaits: a broker that is late to join keeps its partitions, unless it is dead.
func TestNewControllerWaits(t *testing.T) {
	play(t, 4, 3, func(t *testing.T, w *world) {
		before := w.assignments.Current()
		w.broker(2).set(cut, true)
		w.startTerm(active.Options{})
		time.Sleep(2 * time.Second)
		w.broker(2).set(cut, false)
		time.Sleep(10 * time.Second)
		if !sameRows(before, w.assignments.Current()) {
			t.Error("partitions have moved, though everybody lives")
		}
		w.broker(2).set(frozen, true)
		w.startTerm(active.Options{})
		time.Sleep(2 * time.Second)
		if !sameRows(before, w.assignments.Current()) {
			t.Error("partitions have moved within 2 s")
		}
		time.Sleep(2 * time.Second)
		w.settle(time.Second)
	})
}

// A draining controller cannot record its own shutdown, so its successor does.
func TestNewControllerFencesAStoppedBroker(t *testing.T) {
	play(t, 4, 3, func(t *testing.T, w *world) {
		w.broker(0).set(draining, true)
		w.broker(2).set(draining, true)
		time.Sleep(time.Second)
		w.endTerm()
		w.broker(0).finish()
		w.broker(2).set(cut, true)
		w.startTerm(active.Options{Node: 1})
		time.Sleep(time.Second)
		if got := w.state(0); got != assignment.Fenced {
			t.Errorf("the stopped broker is %s", got)
		}
		if got := w.state(2); got != assignment.Draining {
			t.Errorf("the broker that still has a directory heartbeat is %s", got)
		}
	})
}

func TestControllerCutOff(t *testing.T) {
	for _, c := range []struct {
		name  string
		spoil func(w *world)
		want  error
	}{
		{"from the only other", func(w *world) {
			for id := range int32(3) {
				w.broker(id + 2).kill()
			}
			time.Sleep(100 * time.Millisecond)
			w.broker(1).set(cut, true)
		}, nil},
		{"from half of the others", func(w *world) { w.broker(1).set(cut, true); w.broker(2).set(cut, true) }, nil},
		{"from more", func(w *world) {
			for id := range int32(3) {
				w.broker(id+1).set(cut, true)
			}
		}, active.ErrCutOff},
		{"clients reach only the other", func(w *world) {
			w.broker(1).set(cut, true)
			w.broker(0).set(unreached, true)
		}, active.ErrCutOff},
		{"the volume hangs, too", func(w *world) {
			for _, p := range w.all() {
				p.set(stalled, true)
				p.set(cut, p.hello.Node != 0)
			}
		}, nil},
		{"the others are dead", func(w *world) {
			for id := range int32(3) {
				w.broker(id + 1).kill()
			}
		}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			play(t, 1, 5, func(t *testing.T, w *world) {
				c.spoil(w)
				time.Sleep(4 * time.Second)
				if err := w.outcome(); !errors.Is(err, c.want) {
					t.Fatalf("got %v, want %v", err, c.want)
				}
				if c.want == nil {
					return
				}
				w.startTerm(active.Options{GraceEnd: time.Now().Add(time.Minute)})
				time.Sleep(59 * time.Second)
				if err := w.outcome(); err != nil {
					t.Errorf("the active controller resigned before it was settled: %v", err)
				}
				time.Sleep(2 * time.Second)
				if err := w.outcome(); !errors.Is(err, c.want) {
					t.Errorf("afterwards: %v", err)
				}
			})
		})
	}
}

// TestControllerStoodStill: a controller that was frozen has missed all heartbeats. It must not
// fence brokers for that.
func TestControllerStoodStill(t *testing.T) {
	play(t, 4, 3, func(t *testing.T, w *world) {
		before := w.assignments.Current()
		for _, p := range w.all() {
			p.set(cut, true)
		}
		w.assignments.mu.Lock()
		w.assignments.hang = 20 * time.Second
		w.assignments.mu.Unlock()
		if _, err := w.present().Join(active.Hello{Node: 2, Incarnation: 1, Rack: "b"}); err != nil {
			t.Fatal(err) // the store hangs while it publishes the new rack
		}
		time.Sleep(19 * time.Second)
		time.Sleep(2 * time.Second)
		for _, p := range w.all() {
			p.set(cut, false)
		}
		time.Sleep(10 * time.Second)
		if err := w.outcome(); err != nil || !sameRows(before, w.assignments.Current()) {
			t.Errorf("the controller ended with %v, or partitions have moved", err)
		}
	})
}

// A stall of the controller counts as no heartbeat: a fenced broker stays fenced and gets no
// partitions.
func TestFencedWhileTheControllerStandsStill(t *testing.T) {
	for name, fail := range map[string]func(*process){
		"frozen":  func(p *process) { p.set(frozen, true) },
		"cut off": func(p *process) { p.set(cut, true); p.set(unreached, true) },
	} {
		t.Run(name, func(t *testing.T) {
			play(t, 4, 3, func(t *testing.T, w *world) {
				fail(w.broker(2))
				time.Sleep(10 * time.Second)
				w.addTopic("new", 6)
				w.assignments.mu.Lock()
				w.assignments.hang = 2 * time.Second // when the controller assigns the new partitions
				w.assignments.mu.Unlock()
				for i := range 100 {
					time.Sleep(100 * time.Millisecond)
					if state := w.state(2); state != assignment.Fenced {
						t.Fatalf("the broker is %s after %d ms", state, 100*(i+1))
					}
				}
			})
		})
	}
}
