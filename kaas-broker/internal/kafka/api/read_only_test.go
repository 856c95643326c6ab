package api_test

import (
	"testing"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

func (b *bench) mirrorTopic() *catalog.Topic {
	made := b.topics.CreateMirrored(b.t.Context(), "old", []metastore.MirrorTopic{{Name: "t", Partitions: 1}})[0]
	must.Succeed(b.t, made.Err)
	return made.Topic
}

func TestMirrorTopicIsReadOnlyUntilPromoted(t *testing.T) {
	b := groupBench(t)
	topic, w := b.mirrorTopic(), b.writer("w")
	p := b.partition(topic, 0)
	produce := func(sequence int32) int16 {
		return b.produce("t", 0, build(t, func(b *batch.Builder) { b.ProducerID, b.ProducerEpoch, b.BaseSequence = 99, 0, sequence }, "x")).ErrorCode
	}
	expectCode(t, "produce", produce(4), kerr.PolicyViolation)
	expectCode(t, "transactional produce", w.produce("t", "x"), kerr.PolicyViolation)
	expectCode(t, "add", w.add(3, "t", 0)[0], kerr.PolicyViolation)
	marked := ask[*kmsg.WriteTxnMarkersResponse](b, markersOf(1, w, w.epoch, 0, "t"))
	expectCode(t, "marker", marked.Markers[0].Topics[0].Partitions[0].ErrorCode, kerr.PolicyViolation)
	deleted := ask[*kmsg.DeleteRecordsResponse](b, &kmsg.DeleteRecordsRequest{Topics: []kmsg.DeleteRecordsRequestTopic{
		{Topic: "t", Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: -1}}},
	}})
	expectCode(t, "delete records", deleted.Topics[0].Partitions[0].ErrorCode, kerr.PolicyViolation)

	must.Succeed(t, b.topics.SetMirrorState(t.Context(), "old", []uuid.UUID{topic.ID}, assignment.Promoting))
	expectCode(t, "produce while promoting", produce(5), kerr.NotEnoughReplicas)
	expectCode(t, "add while promoting", w.add(3, "t", 0)[0], kerr.ConcurrentTransactions)
	must.Succeed(t, b.topics.SetMirrorState(t.Context(), "old", []uuid.UUID{topic.ID}, assignment.Promoted))
	expectCode(t, "produce before the leader has promoted", produce(6), kerr.NotEnoughReplicas)

	must.Succeed(t, p.Promote(t.Context()))
	expectCode(t, "overtaking batch", produce(7), kerr.NotEnoughReplicas)
	expectCode(t, "first retry", produce(5), kerr.NotEnoughReplicas)
	expectCode(t, "retry", produce(5), nil)
	expectCode(t, "add after the promotion", w.add(3, "t", 0)[0], nil)
}

// A consumer that has read more of the source than the mirror must notice that.
func TestMirroredEpochZeroEndsAtThePromotion(t *testing.T) {
	b := newBench(t)
	p := b.partition(b.mirrorTopic(), 0)
	_, _, err := p.AppendMirrored(records(t, "a", "b"))
	must.Succeed(t, err)
	must.Succeed(t, p.Promote(t.Context()))
	b.write("t", 0, "c")
	response := ask[*kmsg.OffsetForLeaderEpochResponse](b, &kmsg.OffsetForLeaderEpochRequest{Version: 4, Topics: []kmsg.OffsetForLeaderEpochRequestTopic{
		{Topic: "t", Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{CurrentLeaderEpoch: -1}}},
	}})
	if row := response.Topics[0].Partitions[0]; row.LeaderEpoch != 0 || row.EndOffset != 2 {
		t.Errorf("%+v", row)
	}
}
