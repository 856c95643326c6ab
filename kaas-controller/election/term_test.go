package election_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestErrorsWithThePeriodOfHeartbeatsCauseNoElection(t *testing.T) {
	const period = 500 * time.Millisecond
	for phase := time.Duration(0); phase < period; phase += period / 4 {
		play(t, 3, time.Millisecond, func(c *cluster) {
			p := c.elected()
			terms := c.termCount()
			p.mu.Lock()
			p.failing = func(op vfs.Op) bool {
				return !op.After && strings.HasPrefix(op.Name, "controller.") && (c.now()+phase)%period < period/2
			}
			p.mu.Unlock()
			if time.Sleep(30 * time.Second); c.termCount() != terms {
				t.Errorf("phase %v: %d elections", phase, c.termCount()-terms)
			}
		})
	}
}
