package brokertest_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestClusterStarts(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	cluster := brokertest.StartCluster(t, 3)
	for i, broker := range cluster.Brokers() {
		metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(within(t), newClient(t, broker))
		if err != nil {
			t.Fatal(err)
		}
		var addresses []string
		for _, listed := range metadata.Brokers {
			address := net.JoinHostPort(listed.Host, strconv.Itoa(int(listed.Port)))
			if want := cluster.Broker(listed.NodeID).Addr(); address != want {
				t.Errorf("broker %d is listed at %s, want %s", listed.NodeID, address, want)
			}
			addresses = append(addresses, address)
		}
		if broker.ID() != int32(i+1) || len(addresses) != 3 || *metadata.ClusterID != cluster.ClusterID() {
			t.Errorf("broker %d lists %v in cluster %s", broker.ID(), addresses, *metadata.ClusterID)
		}
	}
	cluster.CreateTopic("orders", 3, nil)
	leaders := map[*brokertest.Broker]bool{}
	for partition := range int32(3) {
		leaders[cluster.Leader("orders", partition)] = true
	}
	if len(leaders) < 2 {
		t.Errorf("three partitions have %d leaders", len(leaders))
	}
}

const partitions = 3

// writer produces the values 0, 1, 2 and so on to the partitions of orders in turn, one at a time.
type writer struct {
	t            *testing.T
	acknowledged atomic.Int64
	stop         func()
}

func startWriter(t *testing.T, servers bootstrapper) *writer {
	client := newClient(t, servers, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))
	ctx, cancel := context.WithCancel(t.Context())
	var work sync.WaitGroup
	w := &writer{t: t, stop: func() { cancel(); client.Close(); work.Wait() }}
	t.Cleanup(w.stop)
	work.Go(func() {
		for ctx.Err() == nil {
			n := w.acknowledged.Load()
			record := &kgo.Record{Topic: "orders", Partition: int32(n % partitions), Value: fmt.Append(nil, n)}
			if err := client.ProduceSync(ctx, record).FirstErr(); err == nil {
				w.acknowledged.Add(1)
			} else if ctx.Err() == nil {
				t.Errorf("produce %s: %v", record.Value, err)
				return
			}
			time.Sleep(time.Millisecond) // leaves processor time to the brokers
		}
	})
	return w
}

// advance waits for further acknowledgements.
func (w *writer) advance() {
	w.t.Helper()
	ctx := within(w.t)
	for goal := w.acknowledged.Load() + 10; w.acknowledged.Load() < goal; time.Sleep(time.Millisecond) {
		if ctx.Err() != nil || w.t.Failed() {
			w.t.Fatalf("the producer is stuck after %d records", w.acknowledged.Load())
		}
	}
}

// verify reads every acknowledged record, once and in order.
func (w *writer) verify(servers bootstrapper) {
	w.t.Helper()
	w.advance()
	w.stop()
	client, ctx := newClient(w.t, servers, kgo.ConsumeTopics("orders")), within(w.t)
	for missing := w.acknowledged.Load(); missing > 0; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			w.t.Fatalf("%d records are missing: %v", missing, err)
		}
		for _, r := range fetches.Records() {
			n := r.Offset*partitions + int64(r.Partition)
			if string(r.Value) != strconv.FormatInt(n, 10) {
				w.t.Fatalf("offset %d of partition %d has the value %s", r.Offset, r.Partition, r.Value)
			}
			if n < w.acknowledged.Load() {
				missing--
			}
		}
	}
}

func TestAcknowledgedRecordsSurvive(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	for name, fault := range map[string]func(*testing.T, *brokertest.Cluster){
		"kill of a leader": func(t *testing.T, c *brokertest.Cluster) {
			partition := int32(0)
			if c.Leader("orders", partition) == c.Controller() {
				partition++
			}
			leader := c.Leader("orders", partition)
			leader.Kill()
			if c.Leader("orders", partition) == leader {
				t.Error("the dead broker still leads")
			}
		},
		"kill of the active controller": func(t *testing.T, c *brokertest.Cluster) {
			controller := c.Controller()
			controller.Kill()
			c.CreateTopic("payments", 1, nil)
			if c.Controller() == controller {
				t.Error("the dead broker is still the active controller")
			}
			controller.Start()
		},
		"restart of a leader": func(_ *testing.T, c *brokertest.Cluster) { c.Leader("orders", 0).Restart() },
		"kill of all brokers": func(_ *testing.T, c *brokertest.Cluster) {
			for _, broker := range c.Brokers() {
				broker.Kill()
			}
			c.Broker(2).Start()
		},
	} {
		// One cluster at a time: on a busy machine, twelve brokers in one process miss their heartbeats.
		t.Run(name, func(t *testing.T) {
			cluster := brokertest.StartCluster(t, 3)
			cluster.CreateTopic("orders", partitions, nil)
			w := startWriter(t, cluster)
			w.advance()
			fault(t, cluster)
			w.verify(cluster)
		})
	}
}

func TestAcknowledgedRecordsSurviveKillOfSingleBroker(t *testing.T) {
	t.Parallel()
	broker := brokertest.Start(t)
	broker.CreateTopic("orders", partitions, nil)
	w := startWriter(t, broker)
	w.advance()
	broker.Kill()
	broker.Kill() // does nothing
	broker.Start()
	w.verify(broker)
}

// A handover ends by removing the leader's claim from the partition's directory. A crash leaves it.
func TestKillHandsNothingOver(t *testing.T) {
	t.Parallel()
	starts := map[string]func(*testing.T) *brokertest.Broker{
		"single":  func(t *testing.T) *brokertest.Broker { return brokertest.Start(t) },
		"cluster": func(t *testing.T) *brokertest.Broker { return brokertest.StartCluster(t, 1).Broker(1) },
	}
	for name, start := range starts {
		for _, kill := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, kill %v", name, kill), func(t *testing.T) {
				t.Parallel()
				broker := start(t)
				broker.CreateTopic("orders", 1, nil)
				produce(t, newClient(t, broker), "orders", "one")
				var handedOver atomic.Bool
				broker.HookFiles(func(op vfs.Op) error {
					if op.Kind == vfs.OpRmdir && strings.HasPrefix(op.Path, "orders/") && strings.HasPrefix(op.Name, "leader.") {
						handedOver.Store(true)
					}
					return nil
				})
				if kill {
					broker.Kill()
				} else {
					broker.Stop()
				}
				if handedOver.Load() == kill {
					t.Errorf("handed over: %v", handedOver.Load())
				}
			})
		}
	}
}

func TestKillAnswersNoRequest(t *testing.T) {
	t.Parallel()
	broker := brokertest.Start(t)
	delayed := broker.Intercept(int16(kmsg.ListGroups), 1, brokertest.Delay(time.Hour)) // Stop would answer it
	client, ctx := newClient(t, broker), within(t)
	result := make(chan error, 1)
	go func() {
		_, err := client.SeedBrokers()[0].Request(ctx, kmsg.NewPtrListGroupsRequest())
		result <- err
	}()
	for delayed.Hits() == 0 && ctx.Err() == nil {
		time.Sleep(time.Millisecond)
	}
	broker.Kill()
	if err := <-result; err == nil || ctx.Err() != nil {
		t.Errorf("the request ended with %v", err)
	}
}

func TestClusterCallsAreNotIntercepted(t *testing.T) {
	t.Parallel()
	cluster := brokertest.StartCluster(t, 1)
	dropped := cluster.Broker(1).Intercept(int16(kmsg.Metadata), -1, brokertest.Drop())
	cluster.CreateTopic("orders", 1, nil)
	if cluster.Leader("orders", 0).ID() != 1 || dropped.Hits() != 0 {
		t.Errorf("%d requests were dropped", dropped.Hits())
	}
}

func TestWorkingDirectoryIsNotPartOfTheCluster(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	defer func() {
		if got := fmt.Sprint(recover()); !strings.Contains(got, "set no directory") {
			t.Errorf("the test failed with: %s", got)
		}
	}()
	runAsTest(func(t testing.TB) { brokertest.StartCluster(t, 1, brokertest.Config("kaas.log.dirs", "bulk="+dir)) })
}

func TestMisuseFailsTheTest(t *testing.T) {
	t.Parallel()
	withTopic := func(t testing.TB) *brokertest.Cluster {
		c := brokertest.StartCluster(t, 1)
		c.CreateTopic("orders", 1, nil)
		return c
	}
	secured := func(t testing.TB) *brokertest.Broker { return brokertest.Start(t, brokertest.Authorization()) }
	orders := brokertest.Topic("orders")
	for want, misuse := range map[string]func(testing.TB){
		"at least one broker": func(t testing.TB) { brokertest.StartCluster(t, 0) },
		"set no directory": func(t testing.TB) {
			brokertest.StartCluster(t, 1, brokertest.Config("kaas.log.dirs", "bulk="+os.TempDir()))
		},
		"the ids are 1 to 1":        func(t testing.TB) { withTopic(t).Broker(0) },
		"TOPIC_ALREADY_EXISTS":      func(t testing.TB) { withTopic(t).CreateTopic("orders", 1, nil) },
		"no such topic":             func(t testing.TB) { withTopic(t).Leader("payments", 0) },
		"no such partition":         func(t testing.TB) { withTopic(t).Leader("orders", 1) },
		"no broker is running":      func(t testing.TB) { c := withTopic(t); c.Broker(1).Kill(); c.Controller() },
		"brokertest.Authentication": func(t testing.TB) { brokertest.Start(t).CreateUser("ada", "secret") },
		"brokertest.Authorization":  func(t testing.TB) { brokertest.Start(t).Allow("ada", orders, brokertest.Read) },
		"at least one operation":    func(t testing.TB) { secured(t).Allow("ada", orders) },
		"UNACCEPTABLE_CREDENTIAL":   func(t testing.TB) { secured(t).CreateUser("", "secret") },
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, want) {
					t.Errorf("the test failed with: %s", got)
				}
			}()
			runAsTest(misuse)
		})
	}
}
