package api_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// Partition 0 of the topic "t" holds offsets 2 and 3, and knows this producer.
const (
	knownProducer = 9
	knownEpoch    = 1
	beyondTheEnd  = 10
)

func prepareLog(b *bench) *catalog.Topic {
	topic := b.topic("t", 2)
	b.write("t", 0, "a", "b")
	expectCode(b.t, "produce", produceAs(b, knownEpoch, 0), nil)
	expectCode(b.t, "delete records", deleteCode(b, 2), nil)
	b.write("t", 1, "other")
	time.Sleep(time.Millisecond) // Every claim check is now recent, but older than the next request.
	return topic
}

func produceAs(b *bench, epoch int16, sequence int32) int16 {
	as := func(b *batch.Builder) { b.ProducerID, b.ProducerEpoch, b.BaseSequence = knownProducer, epoch, sequence }
	return b.produce("t", 0, build(b.t, as, "c", "d")).ErrorCode
}

func deleteCode(b *bench, offset int64) int16 {
	return ask[*kmsg.DeleteRecordsResponse](b, deleteRequest("t", 0, offset)).Topics[0].Partitions[0].ErrorCode
}

func fetchAlone(b *bench, topic *catalog.Topic, offset int64) int16 {
	return b.fetch(fetchRequest(12, topic, 0, offset)).Topics[0].Partitions[0].ErrorCode
}

// fetchBesideRecords fetches an offset of partition 0, and expects the records of partition 1.
func fetchBesideRecords(b *bench, topic *catalog.Topic, offset int64) int16 {
	request := fetchRequest(12, topic, 0, offset)
	request.Topics[0].Partitions = append(request.Topics[0].Partitions, fetchRequest(12, topic, 1, 0).Topics[0].Partitions...)
	rows := b.fetch(request).Topics[0].Partitions
	if len(rows[1].RecordBatches) == 0 {
		b.t.Errorf("the other partition has no records: %+v", rows[1])
	}
	return rows[0].ErrorCode
}

func TestOnlyTheCurrentLeaderMovesAClient(t *testing.T) {
	fetchCode := func(offset int64) func(*bench, *catalog.Topic) int16 {
		return func(b *bench, topic *catalog.Topic) int16 { return fetchAlone(b, topic, offset) }
	}
	for name, test := range map[string]struct {
		ask     func(*bench, *catalog.Topic) int16
		current *kerr.Error // the answer of a leader that was not replaced
	}{
		"Fetch beyond the end":  {fetchCode(beyondTheEnd), kerr.OffsetOutOfRange},
		"Fetch below the start": {fetchCode(0), kerr.OffsetOutOfRange},
		"Fetch beside records": {func(b *bench, topic *catalog.Topic) int16 {
			return fetchBesideRecords(b, topic, beyondTheEnd)
		}, kerr.OffsetOutOfRange},
		"Fetch with a diverging epoch": {func(b *bench, topic *catalog.Topic) int16 {
			request := fetchRequest(12, topic, 0, beyondTheEnd)
			request.Topics[0].Partitions[0].LastFetchedEpoch = int32(b.partition(topic, 0).Epoch())
			row := b.fetch(request).Topics[0].Partitions[0]
			if diverges := row.DivergingEpoch.EndOffset >= 0; diverges != (row.ErrorCode == 0) {
				b.t.Errorf("error %d with %+v", row.ErrorCode, row.DivergingEpoch)
			}
			return row.ErrorCode
		}, nil},
		"ListOffsets": {func(b *bench, _ *catalog.Topic) int16 {
			return ask[*kmsg.ListOffsetsResponse](b, listRequest(8, "t", 0, -1)).Topics[0].Partitions[0].ErrorCode
		}, nil},
		"OffsetForLeaderEpoch": {func(b *bench, _ *catalog.Topic) int16 {
			return ask[*kmsg.OffsetForLeaderEpochResponse](b, epochRequest(4, "t", -1, 1)).Topics[0].Partitions[0].ErrorCode
		}, nil},
		"DeleteRecords":                {func(b *bench, _ *catalog.Topic) int16 { return deleteCode(b, 3) }, nil},
		"DeleteRecords beyond the end": {func(b *bench, _ *catalog.Topic) int16 { return deleteCode(b, beyondTheEnd) }, kerr.OffsetOutOfRange},
		"DeleteRecords without effect": {func(b *bench, _ *catalog.Topic) int16 { return deleteCode(b, 1) }, nil},
		"Produce after a gap":          {func(b *bench, _ *catalog.Topic) int16 { return produceAs(b, knownEpoch, 7) }, kerr.OutOfOrderSequenceNumber},
		"Produce with an old epoch":    {func(b *bench, _ *catalog.Topic) int16 { return produceAs(b, knownEpoch-1, 2) }, kerr.InvalidProducerEpoch},
		"DescribeProducers": {func(b *bench, _ *catalog.Topic) int16 {
			request := &kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{{Topic: "t", Partitions: []int32{0}}}}
			return ask[*kmsg.DescribeProducersResponse](b, request).Topics[0].Partitions[0].ErrorCode
		}, nil},
		"WriteTxnMarkers with an old epoch": {func(b *bench, _ *catalog.Topic) int16 {
			request := markersOf(1, &writer{id: knownProducer}, knownEpoch-1, 1, "t")
			return ask[*kmsg.WriteTxnMarkersResponse](b, request).Markers[0].Topics[0].Partitions[0].ErrorCode
		}, kerr.InvalidProducerEpoch},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBench(t)
				expectCode(t, "the current leader", test.ask(b, prepareLog(b)), test.current)
			})
			synctest.Test(t, func(t *testing.T) {
				b := newBench(t)
				topic := prepareLog(b)
				b.steal(topic, 0)
				expectCode(t, "a replaced leader", test.ask(b, topic), kerr.NotLeaderForPartition)
			})
		})
	}
}

func TestReplacedLeaderRefusesNoAcknowledgement(t *testing.T) {
	notAcquired := acked(1, 1, ackAccept)
	for name, acknowledge := range map[string]func(*queueWorker){
		"ShareAcknowledge": func(w *queueWorker) { w.acknowledges("NOT_LEADER_FOR_PARTITION", notAcquired) },
		"ShareFetch": func(w *queueWorker) {
			w.MaxRecords = 0
			w.fetches("ack:NOT_LEADER_FOR_PARTITION", notAcquired)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withQueue(t, func(q *queueBench) {
				a := q.worker("a")
				q.add("a")
				a.fetches("0-0#1 a")
				a.acknowledges("", acked(0, 0, ackAccept))
				a.acknowledges("INVALID_RECORD_STATE", notAcquired)
				time.Sleep(time.Millisecond)
				q.steal(q.jobs, 0)
				acknowledge(a)
			})
		})
	}
}

// claimChecks counts the claim checks of a bench, and makes each last for a given time.
type claimChecks struct {
	count, duration atomic.Int64
}

func (c *claimChecks) mount(s *setup) {
	s.fs = faultfs.NewFault(s.fs, func(op vfs.Op) error {
		if op.Kind == vfs.OpCheck && !op.After {
			c.count.Add(1)
			time.Sleep(time.Duration(c.duration.Load()))
		}
		return nil
	})
}

func TestRecordsAndRecentlyConfirmedEmptinessCostNoClaimCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var checks claimChecks
		b := newBench(t, checks.mount)
		topic := prepareLog(b)
		before := checks.count.Load()
		expectCode(t, "records", fetchBesideRecords(b, topic, 2), nil)
		expectCode(t, "no records", fetchAlone(b, topic, 4), nil)
		if made := checks.count.Load() - before; made != 0 {
			t.Errorf("%d claim checks", made)
		}
	})
}

func TestSlowClaimChecksStillResetAConsumer(t *testing.T) {
	for name, test := range map[string]struct {
		check time.Duration
		fetch func(*bench, *catalog.Topic, int64) int16
	}{
		"beside records": {300 * time.Millisecond, fetchBesideRecords},
		"alone":          {1500 * time.Millisecond, fetchAlone},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var checks claimChecks
				b := newBench(t, checks.mount)
				topic := prepareLog(b)
				time.Sleep(time.Minute)
				checks.duration.Store(int64(test.check))
				defer checks.duration.Store(0)
				const attempts = 5
				for range attempts {
					if test.fetch(b, topic, beyondTheEnd) == kerr.OffsetOutOfRange.Code {
						return
					}
				}
				t.Errorf("no OFFSET_OUT_OF_RANGE in %d attempts", attempts)
			})
		})
	}
}

func TestRefusalWhoseClaimCheckHangsIsRetriable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const hang = 20 * time.Second
		var checks claimChecks
		b := newBench(t, checks.mount)
		topic := prepareLog(b)
		checks.duration.Store(int64(hang))
		expectCode(t, "Fetch", fetchBesideRecords(b, topic, beyondTheEnd), kerr.NotLeaderForPartition)
		expectCode(t, "Produce", produceAs(b, knownEpoch, 7), kerr.NotLeaderForPartition)
		checks.duration.Store(0)
		time.Sleep(hang)
	})
}
