package session_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
)

// The round trip is the time of both ways, without the interval between two messages.
func TestRoundTrip(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, stop := serve(t, network, 1, 5)
		b := newBroker(t, network, c)
		expect := func(want time.Duration, wantMeasured bool) {
			t.Helper()
			synctest.Wait()
			if took, measured := b.RoundTrip(); took != want || measured != wantMeasured {
				t.Errorf("round trip %v, %t; want %v, %t", took, measured, want, wantMeasured)
			}
		}
		delay := func(by time.Duration, send func()) {
			network.Cut(b.host, c.host)
			send()
			time.Sleep(by)
			network.Mend(b.host, c.host)
		}
		expect(0, false)
		start(t, b.Run)
		expect(0, true)

		delay(30*time.Millisecond, func() { b.say(active.Report{}) })
		time.Sleep(500 * time.Millisecond)
		delay(12*time.Millisecond, func() { c.edit(func(d *assignment.Draft) { d.Put(topic("orders", 1)) }) })
		expect(42*time.Millisecond, true)

		stop()
		expect(0, false)
	})
}
