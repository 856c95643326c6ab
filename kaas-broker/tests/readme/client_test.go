package readme

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// partitions is the size of each topic that a client creates.
const partitions = 2

// client fills and inspects one cluster of a migration. Any error fails the test.
type client struct {
	*kgo.Client
	t       *testing.T
	address string
}

func connect(t *testing.T, address string, options ...kgo.Opt) *client {
	t.Helper()
	inner, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(address), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(4e6),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.MetadataMinAge(100 * time.Millisecond),
		kgo.FetchMaxWait(200 * time.Millisecond), kgo.UnknownTopicRetries(-1), kgo.RecordDeliveryTimeout(recipeTimeout),
	}, options...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(inner.Close)
	return &client{inner, t, address}
}

// produce spreads numbered records over the partitions.
func (c *client) produce(topic, value string, count int) []*kgo.Record {
	c.t.Helper()
	var records []*kgo.Record
	for i := range count {
		records = append(records, &kgo.Record{
			Topic: topic, Partition: int32(i % partitions), Key: fmt.Appendf(nil, "%.10s-%d", value, i), Value: []byte(value),
			Headers: []kgo.RecordHeader{{Key: "number", Value: fmt.Append(nil, i)}},
		})
	}
	must.Succeed(c.t, c.ProduceSync(c.t.Context(), records...).FirstErr())
	return records
}

// transact writes one record to each partition, and waits for the transaction's markers.
func (c *client) transact(topic, value string, end kgo.TransactionEndTry) {
	c.t.Helper()
	producer := connect(c.t, c.address, kgo.TransactionalID(value))
	must.Succeed(c.t, producer.BeginTransaction())
	records := producer.produce(topic, value, partitions)
	must.Succeed(c.t, producer.EndTransaction(c.t.Context(), end))
	harness.Eventually(c.t, recipeTimeout, func() error {
		return equal("ends of "+topic, c.ends(topic), map[int32]int64{0: records[0].Offset + 2, 1: records[1].Offset + 2})
	})
}

func (c *client) poll() []*kgo.Record {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), recipeTimeout)
	defer cancel()
	fetches := c.PollFetches(ctx)
	must.Succeed(c.t, fetches.Err())
	return fetches.Records()
}

// consume reads at least count records as a member of the group, commits, and leaves.
func (c *client) consume(group, topic string, count int) []*kgo.Record {
	c.t.Helper()
	member := connect(c.t, c.address, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())
	defer member.Close()
	var records []*kgo.Record
	for len(records) < count {
		records = append(records, member.poll()...)
	}
	must.Succeed(c.t, member.CommitRecords(c.t.Context(), records...))
	return records
}

// log returns the committed records of a topic.
func (c *client) log(topic string) []*kgo.Record {
	c.t.Helper()
	reader := connect(c.t, c.address, kgo.ConsumeTopics(topic), kgo.KeepControlRecords())
	defer reader.Close()
	var records []*kgo.Record
	for ends := c.ends(topic); len(ends) > 0; {
		for _, record := range reader.poll() {
			if !record.Attrs.IsControl() {
				records = append(records, record)
			}
			if record.Offset+1 >= ends[record.Partition] {
				delete(ends, record.Partition)
			}
		}
	}
	return records
}

// unread returns the records from the group's positions on.
func (c *client) unread(group, topic string) []*kgo.Record {
	c.t.Helper()
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Group, request.Topics = group, []kmsg.OffsetFetchRequestTopic{{Topic: topic, Partitions: []int32{0, 1}}}
	response, err := request.RequestWith(c.t.Context(), c)
	must.Succeed(c.t, err)
	must.Succeed(c.t, kerr.ErrorForCode(response.ErrorCode))
	positions := map[int32]int64{}
	for _, partition := range response.Topics[0].Partitions {
		if partition.Offset < 0 {
			c.t.Fatalf("%s has no position in %s-%d", group, topic, partition.Partition)
		}
		positions[partition.Partition] = partition.Offset
	}
	return slices.DeleteFunc(c.log(topic), func(r *kgo.Record) bool { return r.Offset < positions[r.Partition] })
}

// contents is everything of the records but their offsets, in the order of each partition.
func contents(records []*kgo.Record) []string {
	var lines []string
	for _, r := range slices.SortedStableFunc(slices.Values(records), func(a, b *kgo.Record) int {
		return cmp.Compare(a.Partition, b.Partition)
	}) {
		lines = append(lines, fmt.Sprintf("%d %s %x %s %d", r.Partition, r.Key, crc32.ChecksumIEEE(r.Value), r.Headers, r.Timestamp.UnixMilli()))
	}
	return lines
}

// offsets lists the offsets of records by partition.
func offsets(records []*kgo.Record) map[int32][]int64 {
	all := map[int32][]int64{}
	for _, r := range records {
		all[r.Partition] = append(all[r.Partition], r.Offset)
	}
	return all
}

func equal[T any](what string, got, want T) error {
	if !reflect.DeepEqual(got, want) {
		return fmt.Errorf("%s: got %v, want %v", what, got, want)
	}
	return nil
}

// ends returns the last stable offsets.
func (c *client) ends(topic string) map[int32]int64 {
	c.t.Helper()
	request := kmsg.NewPtrListOffsetsRequest()
	request.IsolationLevel, request.Topics = 1, []kmsg.ListOffsetsRequestTopic{{Topic: topic}}
	for i := range int32(partitions) {
		request.Topics[0].Partitions = append(request.Topics[0].Partitions,
			kmsg.ListOffsetsRequestTopicPartition{Partition: i, CurrentLeaderEpoch: -1, Timestamp: -1})
	}
	response, err := request.RequestWith(c.t.Context(), c)
	must.Succeed(c.t, err)
	ends := map[int32]int64{}
	for _, partition := range response.Topics[0].Partitions {
		must.Succeed(c.t, kerr.ErrorForCode(partition.ErrorCode))
		ends[partition.Partition] = partition.Offset
	}
	return ends
}

func (c *client) deleteRecords(topic string, before int64) {
	c.t.Helper()
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{
		{Partition: 0, Offset: before}, {Partition: 1, Offset: before},
	}}}
	response, err := request.RequestWith(c.t.Context(), c)
	must.Succeed(c.t, err)
	for _, partition := range response.Topics[0].Partitions {
		must.Succeed(c.t, kerr.ErrorForCode(partition.ErrorCode))
	}
}
