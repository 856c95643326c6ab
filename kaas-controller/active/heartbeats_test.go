package active_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

func TestStateChangeOutlastsTheHeartbeats(t *testing.T) {
	play(t, 4, 3, func(t *testing.T, w *world) {
		froze := time.Now()
		w.broker(2).set(frozen, true)
		time.Sleep(10 * time.Second)
		w.broker(2).set(frozen, false)
		time.Sleep(90 * time.Second)

		h, _ := w.present().History(2)
		if len(h.Heartbeats) != 64 || h.Last != h.Heartbeats[63] || time.Since(h.Last.Time) > time.Second {
			t.Errorf("%d heartbeats, the last one %+v", len(h.Heartbeats), h.Last)
		}
		if led, _ := w.leaders(); h.Last.Leading != led[2] || h.Last.Applied != w.assignments.Current().Version {
			t.Errorf("it leads %d, and its last heartbeat is %+v", led[2], h.Last)
		}
		fenced, back := h.Changes[len(h.Changes)-2], h.Changes[len(h.Changes)-1]
		if fenced.From != assignment.Alive || fenced.To != assignment.Fenced || back.To != assignment.Alive ||
			!strings.Contains(fenced.Reason, "on the network and in the cluster directory") {
			t.Errorf("changes: %+v", h.Changes)
		}
		if froze.Sub(fenced.LastHeartbeat).Abs() > time.Second || froze.Sub(fenced.LastDirectoryHeartbeat).Abs() > time.Second {
			t.Errorf("it froze at %v: %+v", froze, fenced)
		}
	})
}

func TestStateChangesAreBounded(t *testing.T) {
	play(t, 1, 3, func(t *testing.T, w *world) {
		for range 20 {
			w.broker(2).set(frozen, true)
			time.Sleep(5 * time.Second)
			w.broker(2).set(frozen, false)
			time.Sleep(3 * time.Second)
		}
		if h, _ := w.present().History(2); len(h.Changes) != 32 || time.Since(h.Changes[31].Time) > 3*time.Second {
			t.Errorf("%d changes: %+v", len(h.Changes), h.Changes)
		}
	})
}

// The reason also says why a broker without heartbeats is not fenced.
func TestReasonOfAState(t *testing.T) {
	for name, c := range map[string]struct {
		fault  func(w *world)
		state  assignment.BrokerState
		reason string
	}{
		"healthy": {func(*world) {}, assignment.Alive, "its heartbeats arrive"},
		"killed":  {func(w *world) { w.broker(2).kill() }, assignment.Fenced, "refuses new ones"},
		"cut off": {func(w *world) { w.broker(2).set(cut, true) }, assignment.Alive, "continue in the cluster directory"},
		"cut off while the volume hangs": {func(w *world) {
			for _, p := range w.all() {
				p.set(stalled, true)
			}
			w.broker(2).set(cut, true)
		}, assignment.Alive, "inconclusive"},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, 1, 3, func(t *testing.T, w *world) {
				c.fault(w)
				time.Sleep(10 * time.Second)
				if b := w.present().Brokers()[2]; b.ID != 2 || b.State != c.state || !strings.Contains(b.Reason, c.reason) {
					t.Errorf("%+v", b)
				}
			})
		})
	}
}
