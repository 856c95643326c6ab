package filesystems

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// verdict compares the log with what was acknowledged.
type verdict struct{ acknowledged, lost, doubled, reordered int }

func (v verdict) String() string {
	return fmt.Sprintf("%d records acknowledged, %d lost, %d doubled, %d reordered", v.acknowledged, v.lost, v.doubled, v.reordered)
}

// expectNoLoss ends the load, and reads the log through a broker.
func (l *load) expectNoLoss(b *harness.Broker) {
	l.t.Helper()
	v := l.judge(b)
	l.t.Log(v)
	if v.lost > 0 || v.doubled > 0 || v.reordered > 0 || v.acknowledged == 0 {
		l.t.Fail()
	}
}

const provesNothing = "the weak claim check lost nothing, so this fault proves nothing about the strong one"

// expectLoss is for the controls, which show that a fault is sharp enough.
func (l *load) expectLoss(b *harness.Broker) {
	l.t.Helper()
	v := l.judge(b)
	l.t.Log(v)
	if v.lost == 0 {
		l.t.Error(provesNothing)
	}
}

// judge counts a record as lost unless it is at the offset that it was acknowledged with, and as
// reordered if it is before an earlier record of its producer.
func (l *load) judge(b *harness.Broker) verdict {
	l.t.Helper()
	l.stop()
	v := verdict{acknowledged: len(l.acks)}
	offsets := map[string]int64{}
	for _, r := range l.readAll(b) {
		if _, seen := offsets[string(r.Value)]; seen {
			v.doubled++
		}
		offsets[string(r.Value)] = r.Offset
	}
	type producer struct {
		broker    *harness.Broker
		partition int32
	}
	last := map[producer]int64{}
	for _, a := range l.acks {
		offset, found := offsets[a.value]
		if !found || offset != a.offset {
			v.lost++
		}
		if by := (producer{a.broker, a.partition}); found {
			if offset < last[by] {
				v.reordered++
			}
			last[by] = offset
		}
	}
	return v
}

// readAll writes an end marker to each partition, and returns what is before the markers.
func (l *load) readAll(b *harness.Broker) []*kgo.Record {
	l.t.Helper()
	const marker = "end"
	ctx, cancel := context.WithTimeout(l.t.Context(), timeout)
	defer cancel()
	client := newClient(l.t, b, kgo.ConsumeTopics(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for partition := range l.partitions {
		if err := client.ProduceSync(ctx, &kgo.Record{Topic: topic, Partition: partition, Value: []byte(marker)}).FirstErr(); err != nil {
			l.t.Fatalf("write to partition %d: %v", partition, err)
		}
	}
	var records []*kgo.Record
	for ended := int32(0); ended < l.partitions; {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			l.t.Fatalf("read %d of %d partitions to their end", ended, l.partitions)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			if string(r.Value) == marker {
				ended++
			} else {
				records = append(records, r)
			}
		})
	}
	return records
}
