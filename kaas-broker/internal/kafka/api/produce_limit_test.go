package api_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/usage"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// teamLimits gives each name up to its first dot a limit of 1000 bytes.
func teamLimits() *usage.Limits {
	return usage.NewLimits(func(topic string) declare.TopicLimit {
		team, _, _ := strings.Cut(topic, ".")
		return declare.TopicLimit{Prefix: team + ".", Team: team, MaxBytes: 1000}
	})
}

func TestFullTeamKeepsTheOrderOfBatches(t *testing.T) {
	limits := teamLimits()
	use := func(bytes int64) {
		limits.Apply(&active.Usage{Prefixes: []active.PrefixUsage{{Prefix: "shop.", Bytes: bytes}}})
	}
	b := newBench(t, func(s *setup) { s.limits = limits })
	b.topic("shop.t", 1)
	produce := func(sequence int32) int16 {
		return b.produce("shop.t", 0, build(t, func(b *batch.Builder) { b.ProducerID, b.ProducerEpoch, b.BaseSequence = 99, 0, sequence }, "x")).ErrorCode
	}
	use(1000)
	expectCode(t, "first batch", produce(0), kerr.KafkaStorageError)
	expectCode(t, "second batch", produce(1), kerr.KafkaStorageError)
	expectCode(t, "truncated batch", b.produce("shop.t", 0, []byte{1, 2, 3}).ErrorCode, kerr.KafkaStorageError)
	use(999)
	expectCode(t, "overtaking batch", produce(2), kerr.NotEnoughReplicas)
	expectCode(t, "retry", produce(0), nil)

	use(1000)
	expectCode(t, "duplicate after a lost response", produce(0), kerr.KafkaStorageError)
	use(0)
	expectCode(t, "retry of the duplicate", produce(0), nil)
	expectCode(t, "batch after the duplicate", produce(1), nil)
}

// BenchmarkLimitCheck reports the time of the check as a percentage of the cheapest Produce: one
// record, acks=1, in memory, without the network and the request's decoding.
func BenchmarkLimitCheck(b *testing.B) {
	for _, full := range []int{0, 1, 200} {
		b.Run(fmt.Sprintf("%d of 201 teams full", full), func(b *testing.B) {
			limits, used := teamLimits(), &active.Usage{}
			for i := range 201 {
				used.Prefixes = append(used.Prefixes, active.PrefixUsage{Prefix: fmt.Sprintf("team%03d.", i), Bytes: int64(1000 + full - i - 1)})
			}
			limits.Apply(used)
			const name, round = "team200.orders", 200
			bench := newBench(b, func(s *setup) { s.limits = limits })
			topic, sent := bench.topic(name, 1), large(b, 1)
			data := slices.Clone(sent)
			request := produceRequest(10, 1, name, 0, data)
			var producing, checking time.Duration
			for b.Loop() {
				began := time.Now()
				for range round {
					copy(data, sent)
					bench.run(request)
				}
				produced := time.Now()
				for range round {
					if err := limits.Check(name); err != nil {
						b.Fatal(err)
					}
				}
				producing, checking = producing+produced.Sub(began), checking+time.Since(produced)
				must.Succeed(b, ignore(bench.partition(topic, 0).DeleteRecords(context.Background(), -1)))
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(float64(producing)/float64(round*b.N), "ns/produce")
			b.ReportMetric(float64(checking)/float64(round*b.N), "ns/check")
			b.ReportMetric(100*float64(checking)/float64(producing), "%")
		})
	}
}
