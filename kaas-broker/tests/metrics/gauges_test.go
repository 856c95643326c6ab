package metrics

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// use makes a broker do whatever it measures: one topic of two partitions, three records, a group
// that has read two of them, and an open transaction.
func use(m *measured) {
	t := m.t
	t.Helper()
	if err := m.CreateTopic(m.within(), "orders", 2, nil); err != nil {
		t.Fatal(err)
	}
	producer := m.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	for range 3 {
		if err := producer.ProduceSync(m.within(), &kgo.Record{Topic: "orders", Value: make([]byte, 100)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	consumer := m.client(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	read := 0
	for read < 3 {
		fetches := consumer.PollFetches(m.within())
		if err := fetches.Err(); err != nil {
			t.Fatal(err)
		}
		read += fetches.NumRecords()
	}
	commit(m, "elsewhere", "orders", 1)
	transactional := m.client(kgo.TransactionalID("copy"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err := transactional.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := transactional.ProduceSync(m.within(), &kgo.Record{Topic: "orders", Partition: 1}).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// commit stores offset 2 for the first partitions of a topic.
func commit(m *measured, group, name string, partitions int32) {
	m.t.Helper()
	topic := kmsg.NewOffsetCommitRequestTopic()
	topic.Topic = name
	for index := range partitions {
		partition := kmsg.NewOffsetCommitRequestTopicPartition()
		partition.Partition, partition.Offset = index, 2
		topic.Partitions = append(topic.Partitions, partition)
	}
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.Topics = group, append(request.Topics, topic)
	response, err := request.RequestWith(m.within(), m.client(kgo.MaxVersions(kversion.V3_7_0()))) // later versions need the topic ID
	if err != nil || response.Topics[0].Partitions[0].ErrorCode != 0 {
		m.t.Fatalf("commit: %v, %+v", err, response)
	}
}

func TestStateIsMeasured(t *testing.T) {
	m := start(t, broker.Options{})
	use(m)
	found := m.await("kaas.partitions", "state=led", 2)
	for _, want := range []struct {
		name, attributes string
		value            float64
	}{
		{"kaas.controller", "", 1},
		{"kaas.partitions", "state=failed", 0},
		{"kaas.cluster.brokers", "state=alive", 1},
		{"kaas.cluster.topics", "", 1},
		{"kaas.cluster.partitions", "", 2},
		{"kaas.cluster.partitions.leaderless", "", 0},
		{"kaas.partition.high_watermark", "partition=0,topic=orders", 3},
		{"kaas.partition.log_start", "partition=0,topic=orders", 0},
		{"kaas.topic.records", "topic=orders", 4},
		{"kaas.group.offset", "group=elsewhere,partition=0,topic=orders", 2},
		{"kaas.group.uncommitted", "group=elsewhere,partition=1,topic=orders", 1},
		{"kaas.group.uncommitted", "group=billing,partition=0,topic=orders", 1},
		{"kaas.group.offsets.omitted", "", 0},
		{"kaas.group.members", "", 1},
		{"kaas.transactional.ids", "", 1},
		{"kaas.groups", "state=Stable", 1},
		{"kaas.groups", "state=Empty", 1},
		{"kaas.transactions.open", "state=Ongoing", 1},
		{"kaas.partitions.damaged", "state=offline", 0},
		{"kaas.log.dir.full", "volume=default", 0},
		{"kaas.log.dir.unsafe", "volume=cluster", 0},
		{"kaas.log.dir.moves", "state=failed,volume=default", 0},
		{"kaas.log.dir.moves.left", "volume=default", 0},
		{"kaas.storage.stalled", "", 0},
		{"kaas.revocations.pending", "", 0},
	} {
		if got, there := found[want.name][want.attributes]; !there || got != want.value {
			t.Errorf("%s{%s} = %v (%t), want %v", want.name, want.attributes, got, there, want.value)
		}
	}
	for name, attributes := range map[string]string{
		"kaas.partition.size": "partition=0,topic=orders", "kaas.topic.received": "topic=orders", "kaas.topic.sent": "topic=orders",
		"kaas.log.dir.usable.bytes": "volume=default", "kaas.transactions.oldest.age": "", "kaas.storage.commit.duration": "",
	} {
		if found[name][attributes] <= 0 {
			t.Errorf("%s has %v", name, found[name])
		}
	}
}

// Series of a topic end with it.
func TestDeletedTopicIsNotMeasured(t *testing.T) {
	m := start(t, broker.Options{})
	use(m)
	topic := kmsg.NewDeleteTopicsRequestTopic()
	topic.Topic = kmsg.StringPtr("orders")
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.TopicNames, request.Topics = []string{"orders"}, append(request.Topics, topic)
	if response, err := request.RequestWith(m.within(), m.client()); err != nil || response.Topics[0].ErrorCode != 0 {
		t.Fatalf("delete: %v, %+v", err, response)
	}
	m.await("kaas.cluster.topics", "", 0)
	// The partitions close after the topic has left the metadata.
	harness.Eventually(t, time.Minute, func() error {
		found := m.collect()
		for _, name := range []string{"kaas.partition.high_watermark", "kaas.topic.records", "kaas.group.offset", "kaas.group.uncommitted"} {
			if len(found[name]) > 0 {
				return fmt.Errorf("%s has %v", name, found[name])
			}
		}
		return nil
	})
}
