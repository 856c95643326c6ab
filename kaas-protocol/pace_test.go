package protocol

import (
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestPaceCountsOnlyTheTimeThatTheClientTakes(t *testing.T) {
	for name, c := range map[string]struct {
		broker, client time.Duration // before each write, and before each read
		want           error
	}{
		"both are fast":      {},
		"the broker is slow": {broker: 2 * paceWindow},
		"the client is slow": {client: paceWindow / 4, want: errSlowClient},
		"the client stops":   {client: 4 * paceWindow, want: errSlowClient},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ours, theirs := net.Pipe()
				done := make(chan struct{})
				go func() {
					defer close(done)
					for err := error(nil); err == nil; _, err = io.ReadFull(theirs, make([]byte, 1024)) {
						time.Sleep(c.client)
					}
				}()
				full := &budget{limit: 1}
				full.reserve(0, 1, false)
				full.reserve(0, 1, false)
				s := newSocket(ours, time.Minute)
				s.pace.Store(&pace{budgets: []*budget{full}})
				var err error
				for i := 0; i < 10 && err == nil; i++ {
					time.Sleep(c.broker)
					_, err = s.Write(make([]byte, 1024))
				}
				if !errors.Is(err, c.want) {
					t.Errorf("got %v, want %v", err, c.want)
				}
				_ = ours.Close()
				<-done
			})
		})
	}
}
