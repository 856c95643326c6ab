package integration_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// callBudget delays the file calls of all brokers like one server that takes 1,000 a second.
func callBudget() vfs.Hook {
	var mu sync.Mutex
	var free time.Time
	return func(op vfs.Op) error {
		if op.After || op.Kind == vfs.OpCloseDir || op.Kind == vfs.OpCloseClaim || op.Kind == vfs.OpSyncDir {
			return nil
		}
		mu.Lock()
		wait := max(time.Until(free), 0) + time.Millisecond
		free = time.Now().Add(wait)
		mu.Unlock()
		time.Sleep(wait)
		return nil
	}
}

// longestWait is the longest time from a record's timestamp to an event.
type longestWait struct{ atomic.Int64 }

func (l *longestWait) note(r *kgo.Record) {
	l.Store(max(l.Load(), int64(time.Since(r.Timestamp))))
}

// The clients have franz-go's defaults. The idle topic sorts first, and its takeovers need two seconds
// of the budget.
func TestBusyPartitionsDoNotWaitForIdleOnesInAFailover(t *testing.T) {
	t.Run("a broker", func(t *testing.T) { failOverBusyPartitions(t, 1, 500*time.Millisecond) })
	t.Run("the controller", func(t *testing.T) { failOverBusyPartitions(t, 0, 3*time.Second) })
}

func failOverBusyPartitions(t *testing.T, afterController int, fenceLimit time.Duration) {
	const idle, busy = 300, 6
	synctest.Test(t, func(t *testing.T) {
		c := testcluster.Start(t, testcluster.Options{Seed: 1, Brokers: 3})
		defer c.End()
		time.Sleep(10 * time.Second)
		connect := func(options ...kgo.Opt) *kgo.Client {
			client, err := kgo.NewClient(append(options, kgo.SeedBrokers(c.Bootstrap()...), kgo.Dialer(c.Client(1)))...)
			if err != nil {
				t.Fatal(err)
			}
			return client
		}
		producer := connect(kgo.RecordPartitioner(kgo.ManualPartitioner()))
		defer producer.Close()
		create := kmsg.NewPtrCreateTopicsRequest()
		create.Topics = []kmsg.CreateTopicsRequestTopic{
			{Topic: "archive", NumPartitions: idle, ReplicationFactor: -1}, {Topic: "orders", NumPartitions: busy, ReplicationFactor: -1},
		}
		if _, err := create.RequestWith(t.Context(), producer); err != nil {
			t.Fatal(err)
		}
		consumer := connect(kgo.ConsumeTopics("orders"))
		defer consumer.Close()
		var acknowledged, consumed longestWait
		var unread atomic.Int64
		var consuming sync.WaitGroup
		ctx, stop := context.WithCancel(t.Context())
		consuming.Go(func() {
			for fetches := consumer.PollFetches(ctx); ctx.Err() == nil; fetches = consumer.PollFetches(ctx) {
				fetches.EachError(func(_ string, _ int32, err error) { t.Errorf("consume: %v", err) })
				fetches.EachRecord(consumed.note)
				unread.Add(-int64(fetches.NumRecords()))
			}
		})
		produceFor := func(d time.Duration) {
			for i := range int32(d / (50 * time.Millisecond)) {
				unread.Add(1)
				producer.Produce(ctx, &kgo.Record{Topic: "orders", Partition: i % busy}, func(r *kgo.Record, err error) {
					if acknowledged.note(r); err != nil {
						t.Errorf("produce: %v", err)
					}
				})
				time.Sleep(50 * time.Millisecond)
			}
		}
		produceFor(15 * time.Second) // the controller has a sample of the loads
		acknowledged.Store(0)
		consumed.Store(0)
		budget := callBudget()
		for node := 1; node <= 3; node++ {
			c.Inject(c.Process(node).Mount(testcluster.Data).Intercept(budget))
		}
		observer, librdkafka := connect(), connect(kgo.SoftwareNameAndVersion("librdkafka", "2.16.1"))
		for _, client := range []*kgo.Client{observer, librdkafka} {
			defer client.Close()
			if _, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, client); err != nil { // learns the brokers
				t.Fatal(err)
			}
		}
		victim := (c.Controller()+afterController-1)%3 + 1
		survivor := (victim+1)%3 + 1
		c.Process(victim).Kill()
		killed := time.Now()
		var fenced time.Duration
		consuming.Go(func() {
			expectNewLeaders(t, observer.Broker(survivor), "orders", int32(victim))
			fenced = time.Since(killed) // only franz-go's request is held until then
			expectNewLeaders(t, librdkafka.Broker(survivor), "orders", int32(victim))
		})
		produceFor(7 * time.Second)
		time.Sleep(5 * time.Second)
		stop()
		consuming.Wait()
		wrote, read := time.Duration(acknowledged.Load()), time.Duration(consumed.Load())
		t.Logf("fenced after %v, acknowledged after %v, consumed after %v", fenced, wrote, read)
		if fenced > fenceLimit || wrote > fenced+800*time.Millisecond || read > wrote+time.Second || unread.Load() != 0 {
			t.Errorf("the clients have waited too long, or %d records are unread", unread.Load())
		}
	})
}

// expectNewLeaders checks the response to a Metadata request that arrives during the failover.
func expectNewLeaders(t *testing.T, asked kmsg.Requestor, topic string, victim int32) {
	response, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}}).RequestWith(t.Context(), asked)
	if err != nil {
		t.Error(err)
		return
	}
	for _, p := range response.Topics[0].Partitions {
		if p.Leader < 0 || p.Leader == victim {
			t.Errorf("partition %d has the leader %d", p.Partition, p.Leader)
		}
	}
}
