package session_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-controller/session"
)

func TestOnlyABrokenSessionIsAReset(t *testing.T) {
	for name, want := range map[string]int32{"closed port": 1, "cut link": 0, "ended term": 0} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				network := memnet.New()
				c, stop := serve(t, network, 1, 5)
				b := newBroker(t, network, c)
				var resets atomic.Int32
				b.options.Reset = func(lost session.Controller) {
					if lost != c.known() {
						t.Errorf("the reset names %+v", lost)
					}
					resets.Add(1)
				}
				b.Client = session.NewClient(b.options)
				leave := start(t, b.Run)
				synctest.Wait()
				switch name {
				case "closed port":
					stop()
				case "cut link":
					network.Cut(c.host, b.host)
				case "ended term":
					c.set(func() { c.refuse = active.ErrEnded })
				}
				time.Sleep(time.Minute)
				leave()
				network.Mend(c.host, b.host) // ends the dials that hang
				if resets.Load() != want {
					t.Errorf("%d resets, want %d", resets.Load(), want)
				}
			})
		})
	}
}

func TestBrokerJoinsAsSoonAsTheControllerOpens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, _ := serve(t, network, 1, 5)
		closed := c.server.Open(c, c.newest, c.decided)
		closed()
		b := newBroker(t, network, c)
		start(t, b.Run)
		time.Sleep(900 * time.Millisecond)
		c.server.Open(c, c.newest, c.decided)
		synctest.Wait()
		if !b.InSession() {
			t.Error("the broker waits for its backoff")
		}
	})
}
