package integration_test

import (
	"maps"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
)

func TestShareDeliveriesAreCounted(t *testing.T) {
	counted := &counts{sums: map[string]int64{}}
	b := open(t, broker.Options{MeterProvider: counted})
	serve(t, b)
	if err := b.CreateTopic(within(t), "jobs", 1, nil); err != nil {
		t.Fatal(err)
	}
	producer := newClient(t, b)
	if _, err := producer.Request(within(t), &kmsg.AlterShareGroupOffsetsRequest{GroupID: "workers", Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{
		{Topic: "jobs", Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{StartOffset: 0}}},
	}}); err != nil {
		t.Fatal(err)
	}
	decisions := []kgo.AckStatus{kgo.AckAccept, kgo.AckReject, kgo.AckRelease}
	for range decisions {
		if err := producer.ProduceSync(within(t), &kgo.Record{Topic: "jobs"}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	worker := newClient(t, b, kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"), kgo.ShareMaxRecords(1), kgo.ShareMaxRecordsStrict())
	for range 2 + 5 { // the default delivery limit is 5
		fetches := worker.PollRecords(within(t), 1)
		if err := fetches.Err(); err != nil {
			t.Fatal(err)
		}
		fetches.EachRecord(func(r *kgo.Record) { r.Ack(decisions[r.Offset]) })
		if err := worker.FlushAcks(within(t)); err != nil {
			t.Fatal(err)
		}
	}
	want := map[string]int64{
		"kaas.share.records accepted": 1, "kaas.share.records rejected": 1, "kaas.share.records released": 4, "kaas.share.records dropped": 1,
	}
	if got := counted.of("kaas.share"); !maps.Equal(got, want) {
		t.Errorf("counted %v, want %v", got, want)
	}
}
