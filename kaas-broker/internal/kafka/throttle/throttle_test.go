package throttle_test

import (
	"context"
	"io"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/quota"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/throttle"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// A client that is over the quota of a user can do nothing about it.
func TestTricks(t *testing.T) {
	const rate = 1000 // bytes per second
	for name, trick := range map[string]func(t *testing.T, n *network, first *client) *client{
		"waits":      func(_ *testing.T, _ *network, first *client) *client { return first },
		"reconnects": func(t *testing.T, n *network, _ *client) *client { return n.dial(t) },
	} {
		for _, id := range []string{"app", "another", ""} {
			t.Run(name+" as "+id, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					n := serve(t, throttling(limit("ANONYMOUS", auth.ProduceByteRate, rate)))
					first, begun := n.dial(t), time.Now()
					owed := first.produce("app", 15*rate)
					if owed < 5*time.Second || owed > 6*time.Second || time.Since(begun) != 0 {
						t.Fatalf("has to wait for %s, said after %s", owed, time.Since(begun))
					}
					next := trick(t, n, first)
					if got := next.produce(id, rate); got < time.Second || got > 2*time.Second {
						t.Errorf("has to wait for %s after the next request", got)
					}
					if waited := time.Since(begun); waited < owed-time.Second || waited > owed {
						t.Errorf("the next request was read after %s, want %s", waited, owed)
					}
				})
			})
		}
	}
}

// A producer with a backlog sends many requests at once. If all of them were read before the first
// answer, it would get a burst, and then wait for longer than its requests may take.
func TestPipelinedRequestsAreReadAtTheRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rate, requests = 1000, 50
		c := serveSlowly(t, throttling(limit("ANONYMOUS", auth.ProduceByteRate, rate)), time.Millisecond).dial(t)
		c.send("app", rate, requests)
		for i := range requests {
			if wait := c.receive(); wait > 2*time.Second {
				t.Fatalf("request %d, which is worth a second, has to wait for %s", i, wait)
			}
		}
	})
}

func TestGarbageCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := serve(t, throttling(limit("ANONYMOUS", auth.ProduceByteRate, 1000)))
		garbage := make([]byte, 4+15_000)
		garbage[2], garbage[3], garbage[5] = 15_000>>8, 15_000&0xff, 99 // no such API
		c := n.dial(t)
		go func() { _, _ = c.conn.Write(garbage) }()
		if _, err := io.ReadAll(c.conn); err != nil {
			t.Fatal(err)
		}
		if got := n.dial(t).produce("app", 10); got == 0 {
			t.Error("garbage is free")
		}
	})
}

// The longest wait is said and obeyed, and whose quota it is.
func TestLongestWaitCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		by := throttling(auth.Quota{Entity: auth.Entity{User: "ada"}, Limits: map[string]float64{auth.RequestPercentage: 50, auth.FetchByteRate: 100}})
		answer := func(work, wait time.Duration, bytes int64) protocol.Reply {
			request := kmsg.NewPtrFetchRequest()
			request.Version = 12
			return ask(t, by, request, func(ctx context.Context) (protocol.Reply, error) {
				time.Sleep(work)
				resume := worktime.Pause(ctx)
				time.Sleep(wait)
				resume()
				return protocol.Reply{Message: request.ResponseKind(), Sections: [][]protocol.Section{{section(bytes), nil}}}, nil
			})
		}
		for _, c := range []struct {
			name       string
			work, wait time.Duration
			bytes      int64
			want       time.Duration
		}{
			{"what is free", 5 * time.Second, time.Hour, 1000, 0},
			{"too much work", time.Hour, 0, 0, time.Second},
			{"too many bytes, too", 0, 0, 1200, 2 * time.Second},
		} {
			reply := answer(c.work, c.wait, c.bytes)
			if reported := throttle.Reported(reply.Message); reply.Throttle != c.want || reported != c.want {
				t.Errorf("%s: muted for %s, told %s, want %s", c.name, reply.Throttle, reported, c.want)
			}
		}
		totals := by.Totals()
		for kind, want := range map[quota.Kind]time.Duration{quota.Work: time.Second, quota.Fetch: 2 * time.Second} {
			if got := totals[throttle.Throttled{Kind: kind, Client: quota.Client{User: "ada"}}]; got != want {
				t.Errorf("ada was throttled for %s by the quota %s, want %s", got, kind, want)
			}
		}
		time.Sleep(time.Hour)
		if left := by.Totals(); len(left) > 0 {
			t.Errorf("%v is remembered for too long", left)
		}
	})
}

func TestFetchAllowance(t *testing.T) { testAllowance(t, kmsg.NewPtrFetchRequest()) }

func TestShareFetchAllowance(t *testing.T) { testAllowance(t, kmsg.NewPtrShareFetchRequest()) }

func testAllowance(t *testing.T, request kmsg.Request) {
	synctest.Test(t, func(t *testing.T) {
		by := throttling(limit("ada", auth.FetchByteRate, 100))
		if bytes, wait := by.Allowance(asked(request)); bytes != 1000 || wait != 0 {
			t.Errorf("%d bytes, wait %s", bytes, wait)
		}
		ask(t, by, request, func(context.Context) (protocol.Reply, error) {
			return protocol.Reply{Message: request.ResponseKind(), Sections: [][]protocol.Section{{section(1500)}}}, nil
		})
		if bytes, wait := by.Allowance(asked(request)); bytes != 0 || wait != 5*time.Second {
			t.Errorf("in debt: %d bytes, wait %s", bytes, wait)
		}
	})
}

// Without quotas, throttling costs nothing.
func TestNothingIsAllocatedWithoutQuotas(t *testing.T) {
	by, request := throttling(), asked(kmsg.NewPtrProduceRequest())
	finish := func(context.Context) (protocol.Reply, error) { return protocol.Reply{}, nil }
	table := api.Table{{Start: func(context.Context, *protocol.Request) protocol.FinishFunc { return finish }}}
	by.Wrap(table)
	ctx := t.Context()
	if n := testing.AllocsPerRun(100, func() {
		_, _ = by.Allowance(request)
		_, _ = table[0].Start(ctx, request)(ctx)
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

// section is one of so many bytes.
type section int64

func (s section) Size() int64                     { return int64(s) }
func (section) ReadAt([]byte, int64) (int, error) { return 0, io.EOF }
func (section) File() (*os.File, int64, bool)     { return nil, 0, false }
func (section) Release()                          {}
