package filesystems

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// expectNoLoss ends the load, and reads the log through a broker.
func (l *load) expectNoLoss(b *harness.Broker) {
	l.t.Helper()
	l.judge(b, l.t.Errorf)
	if len(l.acks) == 0 {
		l.t.Error("no record was acknowledged")
	}
}

const provesNothing = "the weak claim check lost nothing, so this fault proves nothing about the strong one"

// expectLoss is for the controls, which show that a fault is sharp enough.
func (l *load) expectLoss(b *harness.Broker) {
	l.t.Helper()
	if l.judge(b, l.t.Logf) == 0 {
		l.t.Error(provesNothing)
	}
}

// judge reports all violations, and counts the records that are not at their acknowledged offsets.
func (l *load) judge(b *harness.Broker, report func(string, ...any)) (lost int) {
	l.t.Helper()
	l.stop()
	history := ledger.New(topic, report)
	for _, a := range l.acks {
		history.Acknowledge(a.partition, a.offset, a.stamp)
	}
	// An end marker leaves a gap if a request that the load has given up is appended after it.
	history.Check(l.readAll(b), ledger.Rules{Gaps: ledger.AnyPartition, Order: func(int) ledger.Order { return ledger.NoRetries }})
	violations := history.Violations()
	l.t.Logf("%d records acknowledged, violations: %v", len(l.acks), violations)
	return violations[ledger.Lost] + violations[ledger.Misplaced]
}

// readAll writes an end marker to each partition, and returns what is before the markers.
func (l *load) readAll(b *harness.Broker) [][]*kgo.Record {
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
	records := make([][]*kgo.Record, l.partitions)
	for ended := int32(0); ended < l.partitions; {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			l.t.Fatalf("read %d of %d partitions to their end", ended, l.partitions)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			if string(r.Value) == marker {
				ended++
			} else {
				records[r.Partition] = append(records[r.Partition], r)
			}
		})
	}
	return records
}
