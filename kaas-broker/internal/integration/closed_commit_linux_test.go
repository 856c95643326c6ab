package integration_test

import (
	"net"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
)

func TestCommitFromAClosedConnectionLowersNoOffset(t *testing.T) {
	metrics := &counts{sums: map[string]int64{}}
	b, ctx := open(t, broker.Options{MeterProvider: metrics}), within(t)
	serve(t, b)
	closed := func() (sum int64) {
		for _, count := range metrics.of("kaas.connections.closed") {
			sum += count
		}
		return sum
	}
	must.Succeed(t, b.CreateTopic(ctx, "orders", 2, nil))
	client := newClient(t, b, kgo.MaxVersions(kversion.V2_8_0()), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	// The broker drops the whole request if it notices the close first. Then the test tries again.
	for end, executed := int64(0), false; !executed; end++ {
		held := &kmsg.FetchRequest{Version: 4, ReplicaID: -1, MaxWaitMillis: 30_000, MinBytes: 1, MaxBytes: 1000, Topics: []kmsg.FetchRequestTopic{
			{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{{FetchOffset: end, PartitionMaxBytes: 1000}}},
		}}
		before := closed()
		old, err := net.Dial("tcp", b.Addr("PLAINTEXT").String())
		must.Succeed(t, err)
		// The last request keeps the broker from reading the end of the stream.
		for _, request := range []kmsg.Request{held, commitOfOrders(5585, 7), &kmsg.ApiVersionsRequest{}} {
			_, err = old.Write(new(kmsg.RequestFormatter).AppendRequest(nil, request, 1))
			must.Succeed(t, err)
		}
		must.Succeed(t, old.Close())
		_, err = commitOfOrders(5682).RequestWith(ctx, client)
		must.Succeed(t, err)
		must.Succeed(t, client.ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr())
		testwait.Until(t, waitTimeout, "the old connection has ended", func() bool { return closed() > before })

		fetched, err := (&kmsg.OffsetFetchRequest{Group: "g"}).RequestWith(ctx, client)
		must.Succeed(t, err)
		offsets := fetched.Topics[0].Partitions
		if executed = len(offsets) == 2; offsets[0].Offset != 5682 {
			t.Fatalf("the offset went back to %d", offsets[0].Offset)
		}
	}
}
