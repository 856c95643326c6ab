package fitness_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// assigned changes with each move, but not when a broker takes its own partition over again.
func (c cluster) assigned() (nodes []int) {
	for _, p := range c.partitions() {
		nodes = append(nodes, int(p.Assigned))
	}
	return nodes
}

func (c cluster) except(node int) []int {
	return slices.DeleteFunc([]int{1, 2, 3}, func(other int) bool { return other == node })
}

// status returns what `kaas status` lists.
func (c cluster) status() string {
	status, err := admin.New(c.client, 10*second).Status(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	text := strings.Join(status.Problems, "\n")
	for _, p := range status.Reported {
		text += "\n" + p.Message
	}
	return text
}

// transact writes to every partition, so that each broker has served a transaction.
func (c cluster) transact() {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...), kgo.Dialer(c.Client(2)),
		kgo.TransactionalID("writer"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		c.t.Fatal(err)
	}
	defer client.Close()
	err = client.BeginTransaction()
	for partition := int32(0); partition < 6 && err == nil; partition++ {
		err = client.ProduceSync(c.t.Context(), &kgo.Record{Topic: "orders", Partition: partition}).FirstErr()
	}
	if err != nil || client.EndTransaction(c.t.Context(), kgo.TryCommit) != nil {
		c.t.Fatalf("the transaction has failed: %v", err)
	}
}

func TestHealthyBrokerLeadsWhileTheOthersFreeze(t *testing.T) {
	for _, isController := range []bool{true, false} {
		play(t, fmt.Sprint("controller: ", isController), false, testcluster.Options{Seed: 3, Brokers: 3}, func(c cluster) {
			healthy := c.Controller()
			if !isController {
				healthy = c.except(healthy)[1]
			}
			c.transact()
			sick := c.except(healthy)
			c.Cycle(testcluster.All(c.Process(sick[0]).Freeze, c.Process(sick[1]).Freeze), 14*second, 5*second)
			time.Sleep(70 * second)
			for range 60 {
				time.Sleep(second)
				if slices.ContainsFunc(c.assigned(), func(node int) bool { return node != healthy }) || c.Controller() != healthy {
					c.t.Fatalf("after %v, broker %d is healthy: %s", c.Elapsed(), healthy, c.leaderships())
				}
				for _, p := range c.Problems() {
					if strings.Contains(p.Message, fmt.Sprint("broker ", healthy)) {
						c.t.Fatalf("the healthy broker is blamed: %+v", p)
					}
				}
			}
		})
	}
}

func TestErrorsOfTheFileServerMoveNothing(t *testing.T) {
	for _, tc := range []struct {
		err        syscall.Errno
		on, period time.Duration
	}{{syscall.EIO, 3 * second, 10 * second}, {syscall.EIO, 12 * second, 30 * second}, {syscall.ESTALE, second / 2, second}, {syscall.EROFS, 7 * second, 20 * second}} {
		play(t, fmt.Sprint(tc), tc.err != syscall.EIO, testcluster.Options{Seed: 4, Brokers: 3}, func(c cluster) {
			var faults []testcluster.Fault
			for _, p := range c.Processes() {
				faults = append(faults, p.Mount(testcluster.Data).Fail(tc.err))
			}
			before, _ := c.Assignment()
			assigned := c.assigned()
			heal := c.Cycle(testcluster.All(faults...), tc.period, tc.on)
			time.Sleep(149 * second)
			c.expectListed("WritesFailing")
			heal()
			time.Sleep(20 * second)
			after, _ := c.Assignment()
			for i, p := range c.partitions() {
				if int(p.Assigned) != assigned[i] || p.Moved != nil && time.Since(p.Moved.Time) < 170*second {
					c.t.Fatalf("a partition has moved: %+v", p.Moved)
				}
			}
			for _, b := range after.Brokers {
				if b.Standby != "" || b.Failures > 0 || after.Epoch != before.Epoch {
					c.t.Fatalf("%d elections; %+v", after.Epoch-before.Epoch, b)
				}
			}
		})
	}
}

func TestSharedFaultIsReportedAsTheVolumes(t *testing.T) {
	for name, fault := range map[string]func(*testcluster.Process) testcluster.Fault{
		"is slow": func(p *testcluster.Process) testcluster.Fault { return p.Mount("bulk").Delay(500 * time.Millisecond) },
		"fail":    func(p *testcluster.Process) testcluster.Fault { return p.Mount(testcluster.Data).Fail(syscall.EROFS) },
	} {
		o := testcluster.Options{Seed: 4, Brokers: 3, SeparateClusterDir: true, Volumes: []string{"bulk"}}
		play(t, name, false, o, func(c cluster) {
			for _, p := range c.Processes() {
				c.Cycle(fault(p), 60*second, 50*second)
			}
			time.Sleep(40 * second)
			listed := slices.DeleteFunc(admin.New(c.client, 10*second).Problems(c.t.Context()), func(p declare.Problem) bool {
				return p.Kind != declare.CommitsSlow && p.Kind != declare.WritesFailing
			})
			if len(listed) != 1 || !strings.Contains(listed[0].Message, "all 3 brokers") || !strings.Contains(listed[0].Message, name) {
				c.t.Fatalf("want one problem of the volume, got %+v", listed)
			}
		})
	}
}

func TestShortWaitsAddUp(t *testing.T) {
	for name, fault := range map[string]func(*testcluster.Process) testcluster.Fault{
		"hang":   func(p *testcluster.Process) testcluster.Fault { return p.Mount(testcluster.Data).Hang },
		"freeze": func(p *testcluster.Process) testcluster.Fault { return p.Freeze },
	} {
		for i, on := range []time.Duration{800 * time.Millisecond, 500 * time.Millisecond} {
			play(t, fmt.Sprint(name, " ", on), i > 0, testcluster.Options{Seed: 5, Brokers: 3}, func(c cluster) {
				sick := c.except(c.Controller())[0]
				time.Sleep(100 * time.Millisecond) // a probe at each full second would miss the fault
				c.Cycle(fault(c.Process(sick)), second, on)
				time.Sleep(time.Duration(1+i) * 45 * second)
				for range 45 {
					if time.Sleep(second); !slices.Equal(slices.Compact(slices.Sorted(slices.Values(c.assigned()))), c.except(sick)) {
						c.t.Fatalf("after %v, broker %d is sick: %s", c.Elapsed(), sick, c.leaderships())
					}
					c.expectListed("BrokerSlow")
				}
			})
		}
	}
}

func TestStatusNamesEachHangingMount(t *testing.T) {
	for _, volume := range []string{testcluster.Data, "bulk"} {
		o := testcluster.Options{Seed: 6, Brokers: 3, SeparateClusterDir: true, Volumes: []string{"bulk"}}
		play(t, volume, false, o, func(c cluster) {
			sick := c.except(c.Controller())
			c.Inject(testcluster.All(c.Process(sick[0]).Mount(volume).Hang, c.Process(sick[1]).Mount(volume).Hang))
			time.Sleep(8 * second)
			for range 3 {
				text := c.status()
				separately := strings.Contains(text, fmt.Sprint("broker ", sick[0])) && strings.Contains(text, fmt.Sprint("broker ", sick[1]))
				if !separately && !strings.Contains(text, fmt.Sprintf("brokers %d, %d: ", sick[0], sick[1])) {
					c.t.Fatalf("after %v, the mounts of brokers %v hang:\n%s", c.Elapsed(), sick, text)
				}
				time.Sleep(10 * second)
			}
		})
	}
}

type countingConn struct {
	net.Conn
	bytes *atomic.Int64
}

func (c countingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.bytes.Add(int64(n))
	return n, err
}

func (c countingConn) Write(p []byte) (int, error) {
	c.bytes.Add(int64(len(p)))
	return c.Conn.Write(p)
}

func TestIdleTrafficGrowsLinearly(t *testing.T) {
	var perPeer []int64
	for _, brokers := range []int{3, 6, 12} {
		var bytes atomic.Int64
		count := func(_ *testcluster.Process, o *broker.Options) {
			dial := o.Dial
			o.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
				conn, err := dial(ctx, network, address)
				if err != nil {
					return nil, err
				}
				return countingConn{conn, &bytes}, nil
			}
		}
		play(t, fmt.Sprint(brokers), false, testcluster.Options{Seed: 7, Brokers: brokers, Adjust: count}, func(c cluster) {
			bytes.Store(0)
			time.Sleep(30 * second)
			c.t.Logf("%d bytes a second", bytes.Load()/30)
			perPeer = append(perPeer, bytes.Load()/int64(brokers-1))
		})
	}
	if slices.Max(perPeer) > slices.Min(perPeer)*5/4 {
		t.Errorf("bytes for each further broker: %v", perPeer)
	}
}
