package api_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/wakeup"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

const failoverPartitions = 150

// failover is a cluster in which the broker second has fallen silent. It led the last partition of
// each topic, and the coordinator partitions that this broker takes over. It counts each look at
// the state that held requests wait for.
type failover struct {
	api.Cluster
	api.Groups

	silent time.Time
	over   atomic.Bool
	looks  atomic.Int64
}

func (f *failover) isOver() bool {
	f.looks.Add(1)
	return f.over.Load()
}

func (f *failover) Leader(_ *catalog.Topic, partition int32) api.Leadership {
	if !f.isOver() && partition == failoverPartitions-1 {
		return api.Leadership{Leader: second, Assigned: second}
	}
	return api.Leadership{Leader: third, Assigned: third}
}

func (f *failover) Status(string) error {
	if f.isOver() {
		return nil
	}
	return coordinator.ErrLoading
}

func (*failover) List(context.Context) ([]coordinator.Listed, error) { return nil, nil }

func (*failover) Commit(_ context.Context, _ string, r coordinator.CommitRequest) ([]error, error) {
	return make([]error, len(r.Offsets)), nil
}

func (*failover) Coordinator(string) int32          { return nodeID }
func (*failover) Served() adminapi.Coverage         { return adminapi.Coverage{} }
func (f *failover) Complete(adminapi.Coverage) bool { return f.isOver() }
func (*failover) Ping(context.Context, []int32)     {}
func (*failover) Fences() int64                     { return 0 }

func (f *failover) Of(node int32) api.Failure {
	if node == second {
		return api.Failure{Silent: f.silent}
	}
	return api.Failure{}
}

func TestHeldRequestsSleepUntilAChange(t *testing.T) {
	const requests = 20
	offsets := []kmsg.OffsetCommitRequestTopic{{Topic: "t", Partitions: make([]kmsg.OffsetCommitRequestTopicPartition, 1)}}
	for name, c := range map[string]struct {
		software string
		request  func() kmsg.Request
	}{
		"Metadata":     {"kgo", func() kmsg.Request { return metadataRequest(12, "t") }},
		"OffsetCommit": {"librdkafka", func() kmsg.Request { return &kmsg.OffsetCommitRequest{Version: 8, Group: "g", Topics: offsets} }},
		"ListGroups":   {"librdkafka", func() kmsg.Request { return &kmsg.ListGroupsRequest{Version: 4} }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				brokers := newCluster()
				b := newBench(t, brokers.use)
				b.topic("t", failoverPartitions)
				b.conn.SetClientSoftware(c.software, "2.11.1")
				f := &failover{Cluster: brokers, silent: time.Now()}
				b.handlers.Cluster, b.handlers.Groups, b.handlers.Coverage, b.handlers.Failures = f, f, f, f
				b.handlers.Changes = new(wakeup.Signal)
				var answered atomic.Int64
				var held sync.WaitGroup
				defer held.Wait()
				for range requests {
					held.Go(func() {
						b.reply(c.request())
						answered.Add(1)
					})
					synctest.Wait()
				}
				expect := func(when string, looks int64) {
					t.Helper()
					synctest.Wait()
					got := fmt.Sprintf("%d looks and %d responses", f.looks.Swap(0), answered.Load())
					if want := fmt.Sprintf("%d looks and 0 responses", looks); got != want {
						t.Errorf("%s: %s, want %s", when, got, want)
					}
				}
				f.looks.Store(0)
				time.Sleep(time.Second)
				expect("without a change", 0)
				b.handlers.Changes.Notify()
				expect("after an unrelated change", requests)
				f.over.Store(true)
				b.handlers.Changes.Notify()
				synctest.Wait()
				if answered.Load() != requests {
					t.Errorf("%d responses after the failover", answered.Load())
				}
			})
		})
	}
}
