package session_test

import (
	"context"
	"net"
	"reflect"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-controller/session"
)

type meteredConn struct {
	net.Conn
	written *atomic.Int64
}

func (c meteredConn) Write(p []byte) (int, error) {
	c.written.Add(int64(len(p)))
	return c.Conn.Write(p)
}

func TestReportsWithLoadTakeUnder500BytesASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, _ := serve(t, network, 1, 5)
		b := newBroker(t, network, c)
		var written atomic.Int64
		b.options.Dial = func(ctx context.Context, kind, address string) (net.Conn, error) {
			conn, err := b.host.Dial(ctx, kind, address)
			return meteredConn{conn, &written}, err
		}
		start(t, session.NewClient(b.options).Run)
		began := time.Now()
		for round := range int64(10) {
			want := active.Report{
				Standby: assignment.Drained, Load: &active.Load{Total: 1<<30 + round},
				Probes: []active.Probe{{Volume: assignment.DefaultVolume, Latency: time.Millisecond, Failing: true, Streak: time.Hour, Lost: time.Minute}},
				Evidence: &active.Evidence{
					Paused: time.Second, Links: map[int32]time.Duration{2: time.Minute}, MountLost: true, DirectoryUnreadable: true,
					Observed: time.Hour, Recent: map[string][]time.Duration{"": {0}, "bulk": {time.Second, time.Minute}},
				},
			}
			for i := range byte(128) {
				want.Load.Heaviest = append(want.Load.Heaviest, active.PartitionLoad{Key: active.Key{Topic: uuid.UUID{1, i}, Partition: 999}, Weight: 8 << 20})
			}
			b.say(want)
			time.Sleep(active.LoadInterval)
			all := c.joined()[0].said()
			if got := all[len(all)-1]; !reflect.DeepEqual(got, want) {
				t.Fatalf("the controller got %+v, want %+v", got, want)
			}
		}
		rate := float64(written.Load()) / time.Since(began).Seconds()
		if t.Logf("%.0f bytes a second", rate); rate >= 500 {
			t.Fail()
		}
	})
}
