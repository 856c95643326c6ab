package fitness_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const second = time.Second

// cluster has one topic, and a client that sends a record every half second.
type cluster struct {
	*testcluster.Cluster
	t      *testing.T
	client *kgo.Client
}

func play(t *testing.T, name string, nightly bool, o testcluster.Options, test func(c cluster)) {
	t.Run(name, func(t *testing.T) {
		if nightly {
			testtier.Nightly(t)
		}
		synctest.Test(t, func(t *testing.T) {
			c := cluster{Cluster: testcluster.Start(t, o), t: t}
			defer c.End()
			time.Sleep(10 * second)
			var err error
			c.client, err = kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...), kgo.Dialer(c.Client(1)), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
			if err != nil {
				t.Fatal(err)
			}
			defer c.client.Close()
			c.createTopic("orders")
			ctx, stop := context.WithCancel(t.Context())
			var producing sync.WaitGroup
			defer producing.Wait()
			defer stop()
			producing.Go(func() {
				for ; ctx.Err() == nil; time.Sleep(second / 2) {
					c.client.Produce(ctx, &kgo.Record{Topic: "orders"}, nil)
				}
			})
			time.Sleep(20 * second)
			c.expectListed("")
			test(c)
		})
	})
}

func (c cluster) createTopic(name string) {
	c.t.Helper()
	if _, err := kadm.NewClient(c.client).CreateTopic(c.t.Context(), 6, -1, nil, name); err != nil {
		c.t.Fatalf("create topic %s: %v", name, err)
	}
}

func (c cluster) partitions() []assignment.Partition {
	a, err := c.Assignment()
	if err != nil {
		c.t.Fatal(err)
	}
	return slices.Concat(a.Topics()[0].Partitions, a.Slots)
}

// leaderships changes with each move and each new controller.
func (c cluster) leaderships() string {
	text := fmt.Sprint(c.Controller())
	for _, p := range c.partitions() {
		text += fmt.Sprintf(" %d/%d", p.Leader, p.Epoch)
	}
	return text
}

// expectListed expects no problem at all if kind is empty.
func (c cluster) expectListed(kind string) {
	c.t.Helper()
	all := c.Problems()
	if slices.ContainsFunc(all, func(p health.Problem) bool { return p.Kind == kind || kind == "" }) != (kind != "") {
		c.t.Fatalf("after %v, want %q: %+v", c.Elapsed(), kind, all)
	}
}

func TestBrokerWithARecurringFaultIsLeft(t *testing.T) {
	hang := func(m *testcluster.Mount) testcluster.Fault { return m.Hang }
	fail := func(err error) func(*testcluster.Mount) testcluster.Fault {
		return func(m *testcluster.Mount) testcluster.Fault { return m.Fail(err) }
	}
	for name, tc := range map[string]struct {
		volume             string
		fault              func(*testcluster.Mount) testcluster.Fault
		controller         bool
		on, period, within time.Duration
		problem            string
	}{
		"hang":                          {testcluster.Data, hang, false, 8 * second, 14 * second, 70 * second, "BrokerSlow"},
		"hang on the controller":        {testcluster.Data, hang, true, 8 * second, 14 * second, 70 * second, "BrokerSlow"},
		"hang of the cluster directory": {testcluster.ClusterDir, hang, true, 2 * second, 5 * second, 70 * second, "BrokerSlow"},
		"hang of another volume":        {"bulk", hang, false, 12 * second, 20 * second, 70 * second, "BrokerSlow"},
		"rare hang":                     {testcluster.Data, hang, false, 6 * second, 45 * second, 120 * second, "BrokerSlow"},
		"ENOTCONN on the controller":    {testcluster.Data, fail(syscall.ENOTCONN), true, 3 * second, 14 * second, 70 * second, "WritesFailing"},
		"EROFS":                         {testcluster.Data, fail(syscall.EROFS), false, 4 * second, 20 * second, 70 * second, "WritesFailing"},
		"EIO of another volume":         {"bulk", fail(syscall.EIO), false, 8 * second, 30 * second, 70 * second, "WritesFailing"},
	} {
		o := testcluster.Options{Seed: 1, Brokers: 3, SeparateClusterDir: tc.volume == testcluster.ClusterDir}
		if tc.volume == "bulk" {
			o.Volumes = []string{"bulk"}
		}
		play(t, name, name != "hang" && name != "ENOTCONN on the controller", o, func(c cluster) {
			sick := c.Controller()
			if !tc.controller {
				sick = sick%3 + 1
			}
			c.Cycle(tc.fault(c.Process(sick).Mount(tc.volume)), tc.period, tc.on)
			time.Sleep(tc.within)
			if slices.ContainsFunc(c.partitions(), func(p assignment.Partition) bool { return p.Leader == int32(sick) }) || c.Controller() == sick {
				c.t.Fatalf("broker %d is still used: %s", sick, c.leaderships())
			}
			time.Sleep(10 * second) // the others are balanced
			before := c.leaderships()
			for range 45 {
				if time.Sleep(second); c.leaderships() != before {
					c.t.Fatalf("%s, before: %s", c.leaderships(), before)
				}
				c.expectListed(tc.problem)
			}
		})
	}
}

func TestControllerWithADeadMountIsReplaced(t *testing.T) {
	for _, tc := range []struct {
		volume string
		err    syscall.Errno
	}{
		{testcluster.Data, syscall.EACCES},
		{testcluster.Data, syscall.ENOTCONN},
		{testcluster.Data, syscall.EROFS},
		{testcluster.ClusterDir, syscall.EIO},
		{"bulk", syscall.ESTALE},
	} {
		o := testcluster.Options{Seed: 2, Brokers: 3, SeparateClusterDir: true, Volumes: []string{"bulk"}}
		play(t, fmt.Sprint(tc.volume, " ", tc.err), tc.err != syscall.EACCES && tc.err != syscall.ESTALE, o, func(c cluster) {
			sick := c.Controller()
			c.Inject(c.Process(sick).Mount(tc.volume).Fail(tc.err))
			time.Sleep(30 * second)
			successor := c.Controller()
			if successor == sick || successor == 0 {
				c.t.Fatalf("the controller is %d", successor)
			}
			c.createTopic("later")
			c.Process(successor).Kill()
			if time.Sleep(20 * second); c.Controller() != 6-sick-successor {
				c.t.Errorf("broker %d has followed broker %d", c.Controller(), successor)
			}
		})
	}
}

// A drain is the remedy for a broker that clients cannot reach, and admin clients go to the active
// controller.
func TestDrainedControllerHandsOver(t *testing.T) {
	play(t, "", false, testcluster.Options{Seed: 2, Brokers: 2}, func(c cluster) {
		drain := func(node int) {
			// The second drain fails to move partitions, but takes effect.
			admin.New(c.client, 10*second).SetDrained(c.t.Context(), int32(node), true, false)
			time.Sleep(25 * second)
		}
		first := c.Controller()
		drain(first)
		if got := c.Controller(); got != 3-first {
			c.t.Fatalf("the controller is %d after the drain of %d", got, first)
		}
		c.expectListed("")
		before, _ := c.Assignment()
		drain(3 - first)
		if after, _ := c.Assignment(); after.Epoch != before.Epoch || after.Brokers[2-first].Standby != assignment.Drained {
			c.t.Errorf("%d elections among drained brokers: %+v", after.Epoch-before.Epoch, after.Brokers)
		}
	})
}

func TestFaultOfAllBrokersMovesNothing(t *testing.T) {
	everywhere := func(c cluster, fault func(*testcluster.Mount) testcluster.Fault) testcluster.Fault {
		var all []testcluster.Fault
		for _, p := range c.Processes() {
			all = append(all, p.OnMounts(fault))
		}
		return testcluster.All(all...)
	}
	slow := func(c cluster) func() {
		return c.Inject(everywhere(c, func(m *testcluster.Mount) testcluster.Fault { return m.Delay(200 * time.Millisecond) }))
	}
	hanging := func(c cluster) func() {
		return c.Cycle(everywhere(c, func(m *testcluster.Mount) testcluster.Fault { return m.Hang }), 14*second, 8*second)
	}
	for name, tc := range map[string]struct {
		options  testcluster.Options
		begin    func(cluster) (heal func())
		problems []string
	}{
		"200 ms a call":                {testcluster.Options{Brokers: 3}, slow, []string{"CommitsSlow"}},
		"200 ms a call, three volumes": {testcluster.Options{Brokers: 2, SeparateClusterDir: true, Volumes: []string{"bulk"}}, slow, []string{"CommitsSlow"}},
		"200 ms a call, single broker": {testcluster.Options{Brokers: 1, Single: true}, slow, []string{"CommitsSlow"}},
		"hangs":                        {testcluster.Options{Brokers: 3}, hanging, []string{"CommitsSlow", "RequestsSlow"}},
	} {
		play(t, name, name == "hangs" || tc.options.SeparateClusterDir, tc.options, func(c cluster) {
			leaderships := c.leaderships
			if tc.options.Single {
				leaderships = func() string { return "" }
			}
			before := leaderships()
			heal := tc.begin(c)
			time.Sleep(45 * second)
			for range 45 {
				for _, kind := range tc.problems {
					c.expectListed(kind)
				}
				time.Sleep(second)
			}
			heal()
			if time.Sleep(30 * second); leaderships() != before {
				c.t.Errorf("%s, before: %s", leaderships(), before)
			}
		})
	}
}
