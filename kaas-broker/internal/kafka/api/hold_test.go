package api_test

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// duringTakeover runs a test in virtual time. The topic "open" is served, and the takeovers of the
// three partitions of "moving" have just begun, and last for d.
func duringTakeover(t *testing.T, d time.Duration, test func(b *bench, moving *catalog.Topic, began time.Time)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		opens := make(chan struct{})
		b := newBench(t, func(s *setup) {
			s.fs = faultfs.NewFault(s.fs, func(op vfs.Op) error {
				if strings.HasPrefix(op.Path, "moving/") && strings.HasPrefix(op.Name, "leader.") {
					<-opens
				}
				return nil
			})
		})
		b.topic("open", 1)
		made := b.topics.CreateTopics(t.Context(), []metastore.NewTopic{{Name: "moving", Partitions: 3}}, false)[0]
		must.Succeed(t, made.Err)
		time.AfterFunc(d, func() { close(opens) })
		defer func() { <-opens }()
		test(b, made.Topic, time.Now())
	})
}

type holdOutcomes struct {
	noop.Float64Histogram
	recorded chan string
}

func (h *holdOutcomes) Record(_ context.Context, _ float64, options ...metric.RecordOption) {
	attributes := metric.NewRecordConfig(options).Attributes()
	h.recorded <- attributes.Encoded(attribute.DefaultEncoder())
}

func TestRequestsAreHeldDuringATakeover(t *testing.T) {
	for name, send := range map[string]func(*bench, *catalog.Topic) int16{
		"Produce": func(b *bench, _ *catalog.Topic) int16 { return b.produce("moving", 0, records(b.t, "a")).ErrorCode },
		"Fetch": func(b *bench, topic *catalog.Topic) int16 {
			return b.fetch(fetchRequest(16, topic, 0, 0)).Topics[0].Partitions[0].ErrorCode
		},
		"ListOffsets": func(b *bench, _ *catalog.Topic) int16 {
			return ask[*kmsg.ListOffsetsResponse](b, &kmsg.ListOffsetsRequest{Version: 7, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{
				Topic: "moving", Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1, Timestamp: -1}},
			}}}).Topics[0].Partitions[0].ErrorCode
		},
		"DeleteRecords": func(b *bench, _ *catalog.Topic) int16 {
			return ask[*kmsg.DeleteRecordsResponse](b, &kmsg.DeleteRecordsRequest{TimeoutMillis: 30_000, Topics: []kmsg.DeleteRecordsRequestTopic{{
				Topic: "moving", Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{}},
			}}}).Topics[0].Partitions[0].ErrorCode
		},
		"DescribeProducers": func(b *bench, _ *catalog.Topic) int16 {
			return ask[*kmsg.DescribeProducersResponse](b, &kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{{
				Topic: "moving", Partitions: []int32{0},
			}}}).Topics[0].Partitions[0].ErrorCode
		},
		"OffsetForLeaderEpoch": func(b *bench, _ *catalog.Topic) int16 {
			return ask[*kmsg.OffsetForLeaderEpochResponse](b, &kmsg.OffsetForLeaderEpochRequest{Version: 4, ReplicaID: -1, Topics: []kmsg.OffsetForLeaderEpochRequestTopic{{
				Topic: "moving", Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{CurrentLeaderEpoch: -1}},
			}}}).Topics[0].Partitions[0].ErrorCode
		},
	} {
		for takeover, want := range map[time.Duration]int16{time.Second: 0, 9 * time.Second: kerr.NotLeaderForPartition.Code} {
			duringTakeover(t, takeover, func(b *bench, moving *catalog.Topic, began time.Time) {
				holds := &holdOutcomes{recorded: make(chan string, 1)}
				b.handlers.Holds = holds
				code := send(b, moving)
				if got := <-holds.recorded; got != "api="+name+",outcome="+map[bool]string{true: "ended", false: "expired"}[want == 0] {
					b.t.Errorf("%s during a takeover of %v is measured as %s", name, takeover, got)
				}
				if took := time.Since(began).Round(100 * time.Millisecond); code != want || took != min(takeover, 3*time.Second) {
					b.t.Errorf("%s during a takeover of %v: error %d after %v", name, takeover, code, took)
				}
			})
		}
	}
}

func TestHoldsOfAConnectionDoNotAddUp(t *testing.T) {
	duringTakeover(t, 20*time.Second, func(b *bench, _ *catalog.Topic, began time.Time) {
		for i := range int32(9) {
			request := produceRequest(10, -1, "moving", i%3, records(b.t, "a"))
			request.Topics = append(request.Topics, produceRequest(10, -1, "open", 0, records(b.t, "b")).Topics...)
			if row := ask[*kmsg.ProduceResponse](b, request).Topics[1].Partitions[0]; row.ErrorCode != 0 || row.BaseOffset != int64(i) {
				b.t.Errorf("batch %d of the open partition: %+v", i, row)
			}
		}
		if took := time.Since(began).Round(100 * time.Millisecond); took != 3*time.Second {
			b.t.Errorf("the last acknowledgement came after %v, want 3s", took)
		}
	})
}

func TestHoldLeavesHalfOfTheProduceTimeout(t *testing.T) {
	duringTakeover(t, time.Second, func(b *bench, _ *catalog.Topic, began time.Time) {
		for range 5 { // none may wait longer than the first, or it would pass it
			request := produceRequest(10, -1, "moving", 0, records(b.t, "a"))
			request.TimeoutMillis = 600
			code := ask[*kmsg.ProduceResponse](b, request).Topics[0].Partitions[0].ErrorCode
			if took := time.Since(began); code != kerr.NotLeaderForPartition.Code || took != 300*time.Millisecond {
				b.t.Errorf("error %d after %v", code, took)
			}
		}
	})
}

func TestHeldBatchesKeepTheirOrder(t *testing.T) {
	duringTakeover(t, time.Second, func(b *bench, moving *catalog.Topic, _ time.Time) {
		_, finish := b.start(b.t.Context(), produceRequest(10, -1, "moving", 0, records(b.t, "held")))
		b.partition(moving, 0)
		b.write("moving", 0, "next")
		_, err := finish(b.t.Context())
		must.Succeed(b.t, err)
		got := values(b.t, b.fetch(fetchRequest(16, moving, 0, 0)).Topics[0].Partitions[0].RecordBatches)
		if !slices.Equal(got, []string{"held", "next"}) {
			b.t.Errorf("the log has %q", got)
		}
	})
}

// expectOrderAfterRefusals has two batches refused with a code, and sends the third after open.
func (b *bench) expectOrderAfterRefusals(refusal int16, open func()) {
	expect := func(sequence int32, code int16, offset int64) {
		data := build(b.t, func(b *batch.Builder) { b.ProducerID, b.ProducerEpoch, b.BaseSequence = 9, 0, sequence }, "a")
		if row := b.produce("moving", 0, data); row.ErrorCode != code || row.BaseOffset != offset {
			b.t.Errorf("sequence %d: error %d at offset %d, want %d at %d", sequence, row.ErrorCode, row.BaseOffset, code, offset)
		}
	}
	expect(0, refusal, -1)
	expect(1, refusal, -1)
	open()
	expect(2, kerr.NotEnoughReplicas.Code, -1)
	for sequence := range int32(3) {
		expect(sequence, 0, int64(sequence))
	}
}

func TestNoBatchPassesOneWhoseHoldExpired(t *testing.T) {
	duringTakeover(t, 4*time.Second, func(b *bench, moving *catalog.Topic, _ time.Time) {
		b.expectOrderAfterRefusals(kerr.NotLeaderForPartition.Code, func() { b.partition(moving, 0) })
	})
}

func TestNoBatchPassesOneThatMetAFailedTakeover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var healed atomic.Bool
		b := newBench(t, func(s *setup) {
			s.fs = faultfs.NewFault(s.fs, func(op vfs.Op) error {
				if !healed.Load() && strings.HasPrefix(op.Path, "moving/") && strings.HasPrefix(op.Name, "leader.") {
					return syscall.EIO
				}
				return nil
			})
		})
		must.Succeed(t, b.topics.CreateTopics(t.Context(), []metastore.NewTopic{{Name: "moving", Partitions: 1}}, false)[0].Err)
		b.expectOrderAfterRefusals(kerr.KafkaStorageError.Code, func() {
			healed.Store(true)
			time.Sleep(5 * time.Second)
		})
	})
}

// throttled makes all partitions idle ones of a failover, for one second.
type throttled struct {
	api.Partitions
	since time.Time
}

func (p throttled) Partition(topic *catalog.Topic, index int32) (*storage.Partition, error) {
	if time.Since(p.since) < time.Second {
		return nil, &ownership.TakeoverError{Since: p.since, Throttled: true}
	}
	return p.Partitions.Partition(topic, index)
}

func (p throttled) Await(ctx context.Context, topic *catalog.Topic, index int32) (*storage.Partition, error) {
	select {
	case <-ctx.Done():
	case <-time.After(time.Second - time.Since(p.since)):
	}
	return p.Partition(topic, index)
}

func TestIdlePartitionHoldsAValidationOnlyBriefly(t *testing.T) {
	withQueue(t, func(q *queueBench) {
		began := time.Now()
		q.handlers.Partitions = throttled{q.handlers.Partitions, began}
		row := ask[*kmsg.OffsetForLeaderEpochResponse](q.bench, &kmsg.OffsetForLeaderEpochRequest{Version: 4, Topics: []kmsg.OffsetForLeaderEpochRequestTopic{{
			Topic: "jobs", Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{CurrentLeaderEpoch: -1}},
		}}}).Topics[0].Partitions[0]
		if took := time.Since(began); row.ErrorCode != kerr.NotLeaderForPartition.Code || took != time.Second/2 {
			q.t.Errorf("%+v after %v", row, took)
		}
	})
}

func TestShareFetchWaitsForATakeover(t *testing.T) {
	withQueue(t, func(q *queueBench) {
		q.add("abc")
		q.handlers.Partitions = throttled{q.handlers.Partitions, time.Now()}
		w := q.worker("a")
		w.fetches("")
		w.MaxWaitMillis = 5000
		w.fetches("0-2#1 abc")
	})
}
