package deadletter_test

import (
	"bytes"
	"runtime/debug"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
)

// restartWithMemory starts the broker again with a budget of about so many bytes.
func (q queue) restartWithMemory(bytes int64) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(bytes))
	q.Processes()[0].Kill()
	q.Revive()
	time.Sleep(20 * time.Second)
}

func TestLettersWaitForMemoryToDecompress(t *testing.T) {
	const count = 24
	play(t, single, func(q queue) {
		q.Kaas("topics create dlq.jobs" + enabled)
		q.useTopic("dlq.jobs")
		var records []*kgo.Record
		for i := range byte(count) {
			records = append(records, &kgo.Record{Topic: "jobs", Value: bytes.Repeat([]byte{'a' + i}, 512<<10)})
		}
		producer := q.NewClient(kgo.ProducerBatchMaxBytes(20<<20), kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.ManualFlushing())
		for _, r := range records {
			producer.Produce(q.T.Context(), r, nil)
		}
		must.Succeed(q.T, producer.Flush(q.T.Context()))

		q.restartWithMemory(128 << 20)
		q.take(count)()
		q.expectCounts(0, count, 0)

		q.restartWithMemory(1 << 30)
		q.reject("next") // a consumer makes the leader load the group's state
		q.expectCounts(count+1, 0, 0)
		for i, letter := range q.Read("dlq.jobs")[:count] {
			if !bytes.Equal(letter.Value, records[i].Value) {
				q.T.Errorf("letter %d has %d bytes: %.10q", i, len(letter.Value), letter.Value)
			}
		}
	})
}
