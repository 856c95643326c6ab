package kafka44

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

const (
	partitions = 4
	// turn is how long one rate is measured.
	turn = 2 * time.Second
)

var quickStart = map[string]string{"group.share.heartbeat.interval.ms": "500", "group.share.min.heartbeat.interval.ms": "500"}

// compare reports the medians of the rates, and of the ratios of neighboring turns. The first turns
// only warm up.
func compare(b *testing.B, warmUp, turns int, ours, theirs func(turn int) float64) {
	var own, other, ratios []float64
	for i := range warmUp + turns {
		var a, z float64
		if i%2 == 0 {
			a, z = ours(i), theirs(i)
		} else {
			z, a = theirs(i), ours(i)
		}
		if i >= warmUp {
			own, other, ratios = append(own, a), append(other, z), append(ratios, a/z)
		}
	}
	b.Logf("ratios: %.2f", ratios)
	for unit, values := range map[string][]float64{"ours/s": own, "theirs/s": other, "ratio": ratios} {
		slices.Sort(values)
		b.ReportMetric(values[len(values)/2], unit)
	}
	b.ReportMetric(0, "ns/op")
}

func newQueue(b *testing.B, broker *harness.Broker, records int) *site {
	s := connect(b, broker.Bootstrap())
	s.create("jobs", partitions, nil)
	s.create("dlq.jobs", partitions, takesLetters)
	producer, value := s.newClient(kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.ProducerBatchMaxBytes(16<<10)), []byte(strings.Repeat("x", 100))
	var result kgo.FirstErrPromise
	for range records {
		producer.Produce(b.Context(), &kgo.Record{Topic: "jobs", Value: value}, result.Promise())
	}
	must.Succeed(b, result.Err())
	return s
}

// drain gives a new group one turn, from its first record on. It returns the records per second.
func (s *site) drain(number, records int, decision kgo.AckStatus, settings ...string) float64 {
	group := fmt.Sprint("workers-", number)
	s.configure(group, settings...)
	worker := s.newClient(kgo.ShareGroup(group), kgo.ConsumeTopics("jobs"))
	defer worker.Close()
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	var began time.Time
	count := 0
	for count == 0 || count < records && time.Since(began) < turn {
		fetches := worker.PollFetches(ctx)
		must.Succeed(s.t, ctx.Err())
		if count == 0 {
			began = time.Now()
		}
		fetches.EachRecord(func(r *kgo.Record) { r.Ack(decision); count++ })
	}
	must.Succeed(s.t, worker.FlushAcks(ctx))
	return float64(count) / time.Since(began).Seconds()
}

// BenchmarkAccepting compares a group that has a dead-letter topic and rejects nothing with the last release.
func BenchmarkAccepting(b *testing.B) {
	const records = 1_000_000
	ours := newQueue(b, harness.Start(b, harness.Options{Overrides: quickStart}), records)
	theirs := newQueue(b, harness.Start(b, harness.Options{Overrides: quickStart, Binary: harness.LastRelease(b).Binary(b)}), records)
	compare(b, 1, 9,
		func(i int) float64 { return ours.drain(i, records, kgo.AckAccept, withLetters...) },
		func(i int) float64 { return theirs.drain(i, records, kgo.AckAccept) })
}

// BenchmarkRejecting compares with Kafka 4.4.0, which syncs its writes too. The limit of locks
// keeps the rejections from running ahead of their letters.
func BenchmarkRejecting(b *testing.B) {
	const records = 500_000
	options := harness.Options{Overrides: quickStart, KafkaVersion: harness.Java44, Decodes: []string{"dead-letter"}}
	rate := func(s *site) func(int) float64 {
		letters := func() (count int64) {
			ends, err := s.admin.ListEndOffsets(b.Context(), "dlq.jobs")
			must.Succeed(b, err)
			ends.Each(func(o kadm.ListedOffset) { count += o.Offset })
			return count
		}
		return func(i int) float64 {
			before := letters()
			rate := s.drain(i, records, kgo.AckReject, withLetters...)
			if letters() == before {
				b.Fatal("no letter was written")
			}
			return rate
		}
	}
	compare(b, 3, 5, rate(newQueue(b, harness.Start(b, options), records)), rate(newQueue(b, harness.StartApache(b, options), records)))
}

// BenchmarkCommitting compares offset commits with the offsets topic with those of the last release.
func BenchmarkCommitting(b *testing.B) {
	rate := func(options harness.Options) func(int) float64 {
		s := connect(b, harness.Start(b, options).Bootstrap())
		s.create("jobs", partitions, nil)
		var admins []*kadm.Client
		for range 50 {
			admins = append(admins, kadm.NewClient(s.newClient()))
		}
		return func(int) float64 {
			var commits atomic.Int64
			var groups sync.WaitGroup
			began := time.Now()
			for i, admin := range admins {
				groups.Go(func() {
					for time.Since(began) < turn {
						var offsets kadm.Offsets
						offsets.AddOffset("jobs", 0, commits.Add(1), -1)
						if err := admin.CommitAllOffsets(b.Context(), fmt.Sprint("group-", i), offsets); err != nil {
							b.Error(err)
							return
						}
					}
				})
			}
			groups.Wait()
			return float64(commits.Load()) / time.Since(began).Seconds()
		}
	}
	echoing := harness.Options{Overrides: map[string]string{"kaas.offsets.topic.enable": "true"}, Decodes: []string{"compaction"}}
	compare(b, 1, 11, rate(echoing), rate(harness.Options{Binary: harness.LastRelease(b).Binary(b)}))
}
