package simulation

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/bothacks"
)

// waitTimeout is how long clients wait for anything once all troubles are over.
const waitTimeout = 60 * time.Second

// options suit a client that meets trouble all the time.
func (r *run) options(machine int, more ...kgo.Opt) []kgo.Opt {
	return append([]kgo.Opt{
		kgo.SeedBrokers(r.cluster.Bootstrap()...), kgo.Dialer(bothacks.Dialer(r.cluster.Client(machine))),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.RetryBackoffFn(func(int) time.Duration { return 50 * time.Millisecond }), kgo.MetadataMinAge(50 * time.Millisecond), kgo.MetadataMaxAge(5 * time.Second),
		kgo.UnknownTopicRetries(-1), kgo.ProduceRequestTimeout(5 * time.Second), kgo.RequestTimeoutOverhead(5 * time.Second), kgo.RequestRetries(1000),
		kgo.FetchMaxWait(500 * time.Millisecond),
		kgo.DisableFetchCRCValidation(), // like librdkafka, so that only the broker can keep damage away
	}, more...)
}

func (r *run) client(machine int, more ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(r.options(machine, more...)...)
	if err != nil {
		panic(err) // the options are constant
	}
	return client
}

// produce sends records until the context ends, then waits for all answers. A producer with Kafka's
// defaults is idempotent and never gives up, so that no trouble may reach the application.
func (r *run) produce(ctx context.Context, number int) {
	client := r.client(number, kgo.DefaultProduceTopic(steady))
	defer client.Close()
	random := rand.New(rand.NewPCG(r.seed, 100+uint64(number)))
	var waiting sync.WaitGroup
	sent := make([]int, partitions)
	for ctx.Err() == nil {
		time.Sleep(time.Duration(random.IntN(200)) * time.Millisecond)
		targets := slices.Repeat([]int{random.IntN(partitions)}, 1+random.IntN(3))
		if random.IntN(3) == 0 {
			targets = random.Perm(partitions) // partitions that commit at the same time use the journal
		}
		for _, partition := range targets {
			s := ledger.Stamp{Producer: number, Number: sent[partition]}
			sent[partition]++
			waiting.Add(1)
			done := r.cluster.stalls.Watch("produce")
			client.Produce(context.Background(), &kgo.Record{Partition: int32(partition), Value: []byte(s.String())}, func(record *kgo.Record, err error) {
				defer waiting.Done()
				done()
				if err != nil {
					r.t.Errorf("%s-%d: %v was not taken: %v", steady, record.Partition, s, err)
					return
				}
				r.records.Acknowledge(record.Partition, record.Offset, s)
			})
		}
	}
	r.await("answers to all records of a producer", func(context.Context) { waiting.Wait() }, client.Close)
}

// await calls what must come to its end. If it does not in time, abort ends it.
func (r *run) await(what string, wait func(context.Context), abort func()) {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	late := time.AfterFunc(waitTimeout, func() {
		r.t.Errorf("%v after the last trouble there is still no end of: %s", waitTimeout, what)
		abort()
	})
	defer late.Stop()
	wait(ctx)
}

// reader reads all partitions of a topic from the start.
func (r *run) reader(machine int, topic string, partitions int32) *kgo.Client {
	starts := map[int32]kgo.Offset{}
	for partition := range partitions {
		starts[partition] = kgo.NewOffset().At(0)
	}
	return r.client(machine, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: starts}), kgo.ConsumeResetOffset(kgo.NoResetOffset()))
}

// observe reads what becomes visible.
func (r *run) observe(ctx context.Context) {
	client := r.reader(observer, steady, partitions)
	defer client.Close()
	next := make([]int64, partitions)
	for ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(record *kgo.Record) {
			gap := record.Offset > next[record.Partition] && r.losses(steady, record.Partition).repaired
			if gap {
				r.records.Absent(record.Partition, next[record.Partition], record.Offset-1, "a reader did not get it")
			}
			if record.Offset != next[record.Partition] && !gap {
				r.t.Errorf("%s-%d: offset %d with %q where %d is next", steady, record.Partition, record.Offset, record.Value, next[record.Partition])
			}
			next[record.Partition] = record.Offset + 1
			r.records.Read(record)
		})
	}
}

// judge reads all of a topic when all is quiet, and compares it with what is known.
func (r *run) judge(l *topicLedger) {
	client := r.reader(judge, l.topic, l.partitions)
	defer client.Close()
	logs, next := make([][]*kgo.Record, l.partitions), make([]int64, l.partitions)
	r.await("reading "+l.topic, func(ctx context.Context) {
		ends := ends(ctx, client, l.topic, l.partitions)
		if r.cluster.operator.injected() != nil {
			ends = r.appendLast(ctx, client, l)
		}
		for partition := 0; partition < len(logs) && ctx.Err() == nil; {
			if next[partition] >= ends[partition] {
				partition++
				continue
			}
			client.PollFetches(ctx).EachRecord(func(record *kgo.Record) {
				logs[record.Partition] = append(logs[record.Partition], record)
				next[record.Partition] = record.Offset + 1
			})
		}
	}, client.Close)
	l.checkRepaired(logs, func(partition int32) losses { return r.losses(l.topic, partition) })
}

// appendLast ends each partition with a record, and returns the ends. A repaired log can end in a
// gap, and the next record shows whether an offset is used twice.
func (r *run) appendLast(ctx context.Context, client *kgo.Client, l *topicLedger) []int64 {
	ends, s := make([]int64, l.partitions), ledger.Stamp{Producer: judge, Number: 0}
	for partition := range l.partitions {
		record, err := client.ProduceSync(ctx, &kgo.Record{Topic: l.topic, Partition: partition, Value: []byte(s.String())}).First()
		if err != nil {
			r.t.Errorf("%s-%d: the last record was not taken: %v", l.topic, partition, err)
			continue
		}
		l.Acknowledge(partition, record.Offset, s)
		ends[partition] = record.Offset + 1
	}
	return ends
}
