package active_test

import (
	"errors"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
)

// The address of a deleted pod drops packets, so only the directory heartbeat shows the new
// controller that its predecessor serves no clients.
func TestRevocationAfterControllerShutdown(t *testing.T) {
	for _, c := range []struct {
		name     string
		finished bool
		want     error
	}{
		{"stopped", true, nil},
		{"only unreachable", false, active.ErrUnconfirmed},
	} {
		t.Run(c.name, func(t *testing.T) {
			play(t, 4, 3, func(t *testing.T, w *world) {
				w.broker(0).set(draining, true)
				time.Sleep(time.Second)
				w.endTerm()
				w.broker(0).set(cut, true)
				w.broker(0).set(finished, c.finished)
				w.startTerm(active.Options{Node: 1})
				time.Sleep(time.Second)
				err := w.present().Propagated(t.Context(), w.assignments.Current().Version)
				if !errors.Is(err, c.want) {
					t.Errorf("got %v, want %v", err, c.want)
				}
			})
		})
	}
}
