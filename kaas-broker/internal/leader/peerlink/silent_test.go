package peerlink_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
)

func TestCallersOfSilentShareTheirPings(t *testing.T) {
	const callers = 1500
	for name, c := range map[string]struct {
		gap, latency time.Duration
		pings        int64
	}{
		"at once":                {0, time.Millisecond, 2},
		"in turn, on a fast net": {20 * time.Microsecond, 0, 7},
		"in turn, on a slow net": {100 * time.Microsecond, 50 * time.Millisecond, 4},
	} {
		t.Run(name, func(t *testing.T) {
			playMesh(t, func(t *testing.T, m *mesh) {
				time.Sleep(10*evidence.Round + evidence.Round/8) // no probe is due during the calls
				m.latency.Store(int64(c.latency))
				m.pings.Store(0)
				m.dials.Store(0)
				var asking sync.WaitGroup
				for range callers {
					asking.Go(func() {
						if silent := m.links.Silent(t.Context(), []int32{target}); len(silent) > 0 {
							t.Errorf("%v count as silent", silent)
						}
					})
					time.Sleep(c.gap)
				}
				asking.Wait()
				if pings, dials := m.pings.Load(), m.dials.Load(); pings == 0 || pings > c.pings || dials > 0 {
					t.Errorf("%d pings on %d new connections, want at most %d on none", pings, dials, c.pings)
				}
			})
		})
	}
}

func TestSilentIgnoresTheAnswerToAnEarlierPing(t *testing.T) {
	playMesh(t, func(t *testing.T, m *mesh) {
		time.Sleep(10*evidence.Round + evidence.Round/8)
		m.latency.Store(int64(10 * time.Millisecond))
		earlier := make(chan []int32, 1)
		go func() { earlier <- m.links.Silent(t.Context(), []int32{target}) }()
		synctest.Wait()
		m.latency.Store(int64(2 * evidence.Round)) // the first ping is the last that is answered in time
		later := m.links.Silent(t.Context(), []int32{target})
		if first := <-earlier; len(first) != 0 || len(later) != 1 {
			t.Errorf("the first caller has got %v, and the later one %v", first, later)
		}
	})
}

func TestSilentWaitsForOneTimeoutAndOutlivesACaller(t *testing.T) {
	playMesh(t, func(t *testing.T, m *mesh) {
		time.Sleep(10 * time.Second)
		m.cut(true)
		defer m.cut(false)
		began := time.Now()
		impatient, cancel := context.WithTimeout(t.Context(), evidence.Round/4)
		defer cancel()
		if silent := m.links.Silent(impatient, []int32{target}); len(silent) > 0 || time.Since(began) != evidence.Round/4 {
			t.Errorf("a canceled caller has got %v after %v", silent, time.Since(began))
		}
		if silent := m.links.Silent(t.Context(), []int32{target}); len(silent) != 1 || time.Since(began) != evidence.Round {
			t.Errorf("the next caller has got %v after %v", silent, time.Since(began))
		}
	})
}
