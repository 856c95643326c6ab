package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/bothacks"
)

// How soon a client tries again, and how long it waits for an answer beside what the request itself
// allows the broker.
var (
	again  = harness.ScaleTimeout(20 * time.Millisecond)
	answer = harness.ScaleTimeout(time.Second)
)

// options suit a client whose brokers die all the time: it asks again soon, and as often as it
// takes.
func options(bootstrap string, more ...kgo.Opt) []kgo.Opt {
	if os.Getenv("KAAS_VERBOSE") != "" {
		more = append(more, kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelDebug, func() string { return time.Now().Format("05.000 ") })))
	}
	return append([]kgo.Opt{
		kgo.SeedBrokers(strings.Split(bootstrap, ",")...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.RetryBackoffFn(func(int) time.Duration { return again }), kgo.MetadataMinAge(5 * again / 2), kgo.DialTimeout(answer),
		kgo.RequestRetries(1000), kgo.RequestTimeoutOverhead(answer), kgo.ProduceRequestTimeout(answer), kgo.UnknownTopicRetries(-1),
		kgo.AlwaysRetryEOF(), // a broker that is killed may have accepted a connection and nothing more
		kgo.FetchMaxWait(answer / 5), kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.DisableFetchCRCValidation(), // like librdkafka, so that only the broker can keep damage away
	}, more...)
}

func connect(t *testing.T, bootstrap string, more ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(options(bootstrap, more...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// produce sends numbered records to all partitions in turn until ctx ends, and waits for the
// answers. An idempotent producer never sees an error.
func (l *faultRun) produce(ctx context.Context, name, topic string, history *timedLedger, pace time.Duration, more ...kgo.Opt) *worker {
	w := l.add(name)
	if !l.onlyAcksAll {
		more = append(more, kgo.Dialer(bothacks.Dialer((&net.Dialer{Timeout: answer}).DialContext)))
	}
	producer := connect(l.t, l.cluster.Bootstrap(), append([]kgo.Opt{kgo.DefaultProduceTopic(topic), kgo.ProducerBatchMaxBytes(1 << 10), kgo.MaxBufferedRecords(500)}, more...)...)
	l.producers.Go(func() {
		defer producer.Close()
		// Produce blocks on a full buffer, so it needs the same deadline as Flush.
		sending, cancel := context.WithCancel(context.Background())
		defer cancel()
		context.AfterFunc(ctx, func() { time.AfterFunc(waitTimeout, cancel) })
		for ; ctx.Err() == nil; w.sent++ {
			s := ledger.Stamp{Producer: w.id, Number: w.sent}
			r := &kgo.Record{Partition: int32(s.Number % partitions), Value: []byte(s.String())}
			producer.Produce(sending, r, func(r *kgo.Record, err error) {
				if err != nil {
					if w.failed.CompareAndSwap(false, true) { // one tells enough
						l.t.Errorf("%s: record %v: %v", name, s, err)
					}
					return
				}
				history.acknowledged(r.Partition, r.Offset, s)
				w.progress.Add(1)
			})
			time.Sleep(pace)
		}
		if err := producer.Flush(sending); err != nil {
			l.t.Errorf("%s: %v", name, err)
		}
	})
	return w
}

// produceSarama sends one record after the other, idempotently. Sarama gives a record up after some
// time; the application does not know then whether it is there, so that it goes on with another
// one.
func (l *faultRun) produceSarama(ctx context.Context, history *timedLedger) *worker {
	w := l.add("sarama")
	config := sarama.NewConfig()
	config.Version = sarama.V2_8_0_0
	config.Producer.Return.Successes, config.Producer.Idempotent, config.Producer.RequiredAcks = true, true, sarama.WaitForAll
	config.Producer.Partitioner, config.Net.MaxOpenRequests = sarama.NewManualPartitioner, 1
	config.Producer.Retry.Max, config.Producer.Retry.Backoff = 500, 20*time.Millisecond
	config.Metadata.Retry.Max, config.Metadata.Retry.Backoff = 500, 20*time.Millisecond
	config.Net.DialTimeout, config.Net.ReadTimeout, config.Producer.Timeout = time.Second, 4*time.Second, 2*time.Second
	producer, err := sarama.NewSyncProducer(strings.Split(l.cluster.Bootstrap(), ","), config)
	if err != nil {
		l.t.Fatal(err)
	}
	l.producers.Go(func() {
		defer producer.Close()
		// After three errors sarama refuses a partition for 10 s. It has recovered from a fault only
		// when all partitions work again; otherwise the next fault would be blamed.
		inARow := 0
		for ; ctx.Err() == nil; w.sent++ {
			s := ledger.Stamp{Producer: w.id, Number: w.sent}
			partition, offset, err := producer.SendMessage(&sarama.ProducerMessage{
				Topic: l.records, Partition: int32(s.Number % partitions), Value: sarama.StringEncoder(s.String()),
			})
			if err != nil {
				l.reached("sarama", err)
				inARow = 0
				continue
			}
			history.acknowledged(partition, offset, s)
			if inARow++; inARow >= partitions {
				w.progress.Add(1)
			}
		}
	})
	return w
}

// fromStart reads all partitions of a topic without a group.
func fromStart(topic string) kgo.Opt {
	starts := map[int32]kgo.Offset{}
	for partition := range int32(partitions) {
		starts[partition] = kgo.NewOffset().At(0)
	}
	return kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: starts})
}

// watch reads everything as it comes. Neither a record nor the high watermark is ever taken back.
func (l *faultRun) watch(ctx context.Context, topic string, history *timedLedger) {
	w := l.add("reader")
	reader := connect(l.t, l.cluster.Bootstrap(), fromStart(topic))
	l.others.Go(func() {
		defer reader.Close()
		read := history.Consumer()
		for ctx.Err() == nil {
			fetches := reader.PollFetches(ctx)
			if ctx.Err() != nil {
				return
			}
			fetches.EachPartition(read)
			w.progress.Add(int64(fetches.NumRecords()))
		}
	})
}

// check compares a topic with its ledger. All records of the complete producers must be there. Only
// retrying, which may be nil, is not idempotent.
func (l *faultRun) check(topic string, history *timedLedger, retrying *worker, complete ...*worker) {
	l.t.Helper()
	for _, w := range complete {
		history.Expect(ledger.Transaction{Producer: w.id}, w.sent, ledger.Committed)
	}
	history.Check(readAll(l.t, l.cluster.Bootstrap(), topic), ledger.Rules{InTurn: true, Order: func(id int) ledger.Order {
		if retrying != nil && id == retrying.id {
			return ledger.Retries
		}
		return ledger.Idempotent
	}})
}

// ends returns the end offsets of a topic. It retries, because a settled cluster still hands
// partitions over to a broker that has returned.
func ends(t *testing.T, bootstrap, topic string) []int64 {
	t.Helper()
	admin := kadm.NewClient(connect(t, bootstrap))
	defer admin.Close()
	found := make([]int64, partitions)
	harness.Eventually(t, waitTimeout, func() error {
		listed, err := admin.ListEndOffsets(t.Context(), topic)
		if err = errors.Join(err, listed.Error()); err != nil || len(listed[topic]) != partitions {
			return errors.Join(fmt.Errorf("end offsets of %s are missing", topic), err)
		}
		listed.Each(func(o kadm.ListedOffset) { found[o.Partition] = o.Offset })
		return nil
	})
	return found
}

// readAll reads a topic up to its present ends, control records included.
func readAll(t *testing.T, bootstrap, topic string, more ...kgo.Opt) [][]*kgo.Record {
	t.Helper()
	limits := ends(t, bootstrap, topic)
	reader := connect(t, bootstrap, append([]kgo.Opt{fromStart(topic), kgo.KeepControlRecords()}, more...)...)
	defer reader.Close()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	logs, next := make([][]*kgo.Record, partitions), make([]int64, partitions)
	complete := func() bool {
		for partition, end := range limits {
			if next[partition] < end {
				return false
			}
		}
		return true
	}
	for !complete() {
		fetches := reader.PollFetches(ctx)
		if ctx.Err() != nil {
			t.Fatalf("%s can only be read up to %v of %v: %v", topic, next, limits, fetches.Err())
		}
		fetches.EachRecord(func(r *kgo.Record) {
			next[r.Partition] = r.Offset + 1
			logs[r.Partition] = append(logs[r.Partition], r)
		})
	}
	return logs
}
