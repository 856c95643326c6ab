package brokertest_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestInterceptFuncChoosesByTopic(t *testing.T) {
	broker := brokertest.Start(t)
	broker.CreateTopic("orders", 1, nil)
	broker.CreateTopic("audit", 1, nil)
	var fetched atomic.Value
	refusal := broker.InterceptFunc(func(request kmsg.Request) brokertest.Action {
		if fetch, ok := request.(*kmsg.FetchRequest); ok && len(fetch.Topics) > 0 {
			fetched.Store(fetch.Topics[0].Topic)
		}
		if produce, ok := request.(*kmsg.ProduceRequest); ok && produce.Topics[0].Topic == "audit" {
			return brokertest.Fail(kerr.PolicyViolation.Code)
		}
		return brokertest.Action{}
	})
	client := newClient(t, broker)
	produce(t, client, "orders", "accepted")
	if err := client.ProduceSync(within(t), &kgo.Record{Topic: "audit"}).FirstErr(); !errors.Is(err, kerr.PolicyViolation) || refusal.Hits() != 1 {
		t.Errorf("%v after %d hits", err, refusal.Hits())
	}
	if consume(t, broker, "orders", 1); fetched.Load() != "orders" {
		t.Errorf("the fetch had the topic %q", fetched.Load())
	}
	refusal.Stop()
	produce(t, client, "audit", "accepted")
}

func TestMoveLeader(t *testing.T) {
	testtier.Change(t)
	cluster := brokertest.StartCluster(t, 3)
	cluster.CreateTopic("orders", 2, nil)
	client := newClient(t, cluster, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for _, id := range []int32{1, 3, 3, 2} {
		if cluster.MoveLeader("orders", 0, cluster.Broker(id)); cluster.Leader("orders", 0).ID() != id {
			t.Fatalf("broker %d does not lead", id)
		}
		produce(t, client, "orders", fmt.Sprint(id))
	}
	cluster.Broker(3).Stop()
	cluster.MoveLeader("orders", 0, cluster.Broker(1))
	if got := fmt.Sprint(consume(t, cluster.Broker(1), "orders", 4)); got != "[1 3 3 2]" {
		t.Errorf("consumed %s", got)
	}
	for want, move := range map[string]func(*brokertest.Cluster){
		"is stopped":        func(c *brokertest.Cluster) { c.MoveLeader("orders", 0, c.Broker(3)) },
		"no such partition": func(c *brokertest.Cluster) { c.MoveLeader("orders", 2, c.Broker(1)) },
		"not one of":        func(c *brokertest.Cluster) { c.MoveLeader("orders", 0, nil) },
	} {
		if message := failureOf(t, func(t testing.TB) { move(cluster.For(t)) }); !strings.Contains(message, want) {
			t.Errorf("failed with %q, want %q", message, want)
		}
	}
}

func TestWaitForGroup(t *testing.T) {
	testtier.Change(t)
	cluster := brokertest.StartCluster(t, 2, brokertest.Config("group.consumer.heartbeat.interval.ms", "100"),
		brokertest.Config("group.consumer.min.heartbeat.interval.ms", "100"))
	cluster.CreateTopic("orders", 2, nil)
	for group, options := range map[string][]kgo.Opt{
		"classic":  {kgo.ConsumerGroup("classic"), kgo.HeartbeatInterval(100 * time.Millisecond)},
		"consumer": {kgo.ConsumerGroup("consumer"), kgo.ServerSideBalancer()},
		"share":    {kgo.ShareGroup("share")},
	} {
		t.Run(group, func(t *testing.T) {
			cluster := cluster.For(t)
			cluster.WaitForGroup(group, 0)
			var clients []*kgo.Client
			for members := 1; members <= 2; members++ {
				client := newClient(t, cluster, append(options, kgo.ConsumeTopics("orders"))...)
				go client.PollFetches(context.Background()) // ends with the client
				clients = append(clients, client)
				cluster.WaitForGroup(group, members)
				if state := listedState(t, client, group); state != group+" Stable" {
					t.Errorf("with %d members the group is %q", members, state)
				}
			}
			for i, client := range clients {
				client.Close()
				cluster.WaitForGroup(group, 1-i)
			}
			if state := listedState(t, newClient(t, cluster), group); strings.Contains(state, "Stable") {
				t.Errorf("without members the group is %q", state)
			}
		})
	}
}

// listedState returns a group's type and state.
func listedState(t *testing.T, client *kgo.Client, group string) string {
	response, err := kmsg.NewPtrListGroupsRequest().RequestWith(within(t), client)
	if err != nil {
		t.Fatal(err)
	}
	for _, g := range response.Groups {
		if g.Group == group {
			return strings.ToLower(g.GroupType) + " " + g.GroupState
		}
	}
	return ""
}

func TestCompact(t *testing.T) {
	testtier.Change(t)
	for name, broker := range map[string]*brokertest.Broker{"broker": brokertest.Start(t), "cluster": brokertest.StartCluster(t, 2).Broker(2)} {
		broker.CreateTopic("prices", 3, map[string]string{"cleanup.policy": "compact", "delete.retention.ms": "0"})
		client := newClient(t, broker, kgo.RecordPartitioner(kgo.ManualPartitioner()))
		set := func(key string, value []byte) {
			if err := client.ProduceSync(within(t), &kgo.Record{Topic: "prices", Key: []byte(key), Value: value}).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
		set("tea", []byte("1"))
		set("coffee", []byte("2"))
		set("tea", []byte("3"))
		broker.Compact("prices")
		if got := fmt.Sprint(consume(t, broker, "prices", 2), latest(t, client, "prices")); got != "[2 3] 4" {
			t.Errorf("%s: values and end offset are %s", name, got)
		}
		set("coffee", nil)
		set("tea", []byte("4"))
		broker.Compact("prices")
		if got := fmt.Sprintf("%q", consume(t, broker, "prices", 2)); got != `["" "4"]` {
			t.Errorf("%s: with a tombstone, the values are %s", name, got)
		}
		broker.CreateTopic("orders", 1, nil)
		for topic, want := range map[string]string{"orders": "cleanup.policy", "missing": "no such topic"} {
			if message := failureOf(t, func(t testing.TB) { broker.For(t).Compact(topic) }); !strings.Contains(message, want) {
				t.Errorf("%s, %s: failed with %q", name, topic, message)
			}
		}
	}
}

func TestPanicInAHookFailsTheTest(t *testing.T) {
	for name, install := range map[string]func(*brokertest.Broker){
		"InterceptFunc": func(b *brokertest.Broker) {
			b.InterceptFunc(func(kmsg.Request) brokertest.Action { panic("a mistake") })
		},
		"HookFiles": func(b *brokertest.Broker) { b.HookFiles(func(vfs.Op) error { panic("a mistake") }) },
	} {
		recorder := &errorRecorder{TB: t, messages: make(chan string, 100)}
		broker := brokertest.Start(recorder)
		broker.CreateTopic("orders", 1, nil)
		install(broker)
		produce(t, newClient(t, broker), "orders", "accepted")
		if len(recorder.messages) != 1 {
			t.Fatalf("%s: the test got %d errors", name, len(recorder.messages))
		}
		if message := <-recorder.messages; !strings.Contains(message, name+" panicked: a mistake") || !strings.Contains(message, "controls_test.go") {
			t.Errorf("the test failed with %s", message)
		}
	}
}

type errorRecorder struct {
	testing.TB
	messages chan string
}

func (r *errorRecorder) Errorf(format string, values ...any) {
	r.messages <- fmt.Sprintf(format, values...)
}
