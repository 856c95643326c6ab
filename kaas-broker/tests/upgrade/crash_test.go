package upgrade

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// A producer keeps its requests in flight through the crash, and the release must recognize its
// retries. One partition commits directly, and many use the journal. Commits overlap if TMPDIR is
// on a file server.
func TestLastReleaseOpensADirectoryAfterACrashUnderLoad(t *testing.T) {
	harness.NeedKaas(t)
	for _, partitions := range []int{1, 20} {
		t.Run(fmt.Sprint(partitions), func(t *testing.T) { crashUnderLoad(t, partitions) })
	}
}

func crashUnderLoad(t *testing.T, partitions int) {
	const topic, records = "load", 4000
	released := harness.LastRelease(t).Binary(t)
	b := harness.Start(t, harness.Options{Dir: t.TempDir()})
	c := connect(t, b.Bootstrap(), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0),
		kgo.ProducerBatchMaxBytes(1024), kgo.MaxBufferedRecords(100))
	c.do(&kmsg.CreateTopicsRequest{TimeoutMillis: timeoutMillis, Topics: []kmsg.CreateTopicsRequestTopic{
		{Topic: topic, NumPartitions: int32(partitions), ReplicationFactor: 1},
	}})
	ctx, cancel := context.WithTimeout(t.Context(), 2*timeout)
	defer cancel()

	sent := ledger.New(topic, t.Errorf)
	sent.Expect(ledger.Transaction{}, records, ledger.Committed)
	for i := range records {
		if i == records*3/4 {
			b.Kill(t)
			b.ResumeAs(t, released)
		}
		stamp := ledger.Stamp{Number: i}
		record := &kgo.Record{Topic: topic, Partition: int32(i % partitions), Value: fmt.Appendf(nil, "%-100v", stamp)}
		c.kafka.Produce(ctx, record, func(r *kgo.Record, err error) {
			if err == nil {
				sent.Acknowledge(r.Partition, r.Offset, stamp)
			}
		})
	}
	must.Succeed(t, c.kafka.Flush(ctx))

	logs := make([][]*kgo.Record, partitions)
	consumer := connect(t, b.Bootstrap(), kgo.ConsumeTopics(topic)).kafka
	for read := 0; read < records && ctx.Err() == nil; {
		for _, r := range consumer.PollFetches(ctx).Records() {
			logs[r.Partition] = append(logs[r.Partition], r)
			read++
		}
	}
	sent.Check(logs, ledger.Rules{InTurn: true})
	// The kill can cut a write short at a page boundary. The ledger shows that it was not acknowledged.
	log := strings.ReplaceAll(b.Log(), "a write that a crash cut short, or damage that looks like", "")
	if line := regexp.MustCompile(`(?i).*(damage|corrupt).*`).FindString(log); line != "" {
		t.Errorf("the release reports damage: %s", line)
	}
}
