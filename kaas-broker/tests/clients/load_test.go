package clients

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/bothacks"
)

// load is clients that keep a broker busy through whatever happens to it, and tell the ledger what
// they were answered.
type load struct {
	t          *testing.T
	address    string
	topic      string
	partitions int
	ledger     *ledger.Ledger
	clients    sync.WaitGroup
	workers    []*worker
}

// worker is one client of the load.
type worker struct {
	name     string
	progress atomic.Int64 // records acknowledged or read
	sent     int          // by an idempotent producer; final when the load has ended
}

func newLoad(t *testing.T, address, topic string, partitions int, history *ledger.Ledger) *load {
	return &load{t: t, address: address, topic: topic, partitions: partitions, ledger: history}
}

func (l *load) add(name string) *worker {
	w := &worker{name: name}
	l.workers = append(l.workers, w)
	return w
}

// settle waits until each client has got through to the broker again.
func (l *load) settle(more int64) {
	l.t.Helper()
	for _, w := range l.workers {
		waitForProgress(l.t, w.name, &w.progress, more)
	}
}

func waitForProgress(t *testing.T, name string, counter *atomic.Int64, more int64) {
	t.Helper()
	target := counter.Load() + more
	for deadline := time.Now().Add(90 * time.Second); counter.Load() < target; time.Sleep(2 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%s is stuck at %d", name, counter.Load())
		}
	}
}

// Small batches and several of them on the way, so that each blow falls between an append and its
// answer.
func shortTimeouts(topic string, more ...kgo.Opt) []kgo.Opt {
	return append([]kgo.Opt{
		kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(1 << 10), kgo.MaxBufferedRecords(500),
		kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }), kgo.DialTimeout(time.Second),
		kgo.RecordRetries(1 << 20), kgo.ProduceRequestTimeout(5 * time.Second), kgo.UnknownTopicRetries(-1), kgo.MetadataMinAge(50 * time.Millisecond),
	}, more...)
}

func withBothAcks() kgo.Opt {
	return kgo.Dialer(bothacks.Dialer((&net.Dialer{Timeout: time.Second}).DialContext))
}

// produce sends numbered records to all partitions in turn until ctx ends, then waits for the
// answers. The sender is the index of the worker.
func (l *load) produce(ctx context.Context, name string, idempotent bool) *worker {
	w := l.add(name)
	sender := len(l.workers) - 1
	var options []kgo.Opt
	if !idempotent {
		options = append(options, kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(3))
	}
	producer := newFranz(l.t, l.address, shortTimeouts(l.topic, append(options, withBothAcks())...)...)
	l.clients.Go(func() {
		for ctx.Err() == nil {
			s := ledger.Stamp{Producer: sender, Number: w.sent}
			w.sent++
			r := &kgo.Record{Partition: int32(s.Number % l.partitions), Value: []byte(s.String())}
			producer.Produce(context.Background(), r, func(r *kgo.Record, err error) {
				if err != nil {
					l.t.Errorf("%s: record %v: %v", name, s, err)
					return
				}
				l.ledger.Acknowledge(r.Partition, r.Offset, s)
				w.progress.Add(1)
			})
			if s.Number%4 == 0 {
				time.Sleep(time.Millisecond)
			}
		}
		if err := producer.Flush(l.t.Context()); err != nil {
			l.t.Errorf("%s: %v", name, err)
		}
	})
	return w
}

// produceSarama sends one record after the other, each until it is acknowledged.
func (l *load) produceSarama(ctx context.Context) {
	w := l.add("sarama")
	sender := len(l.workers) - 1
	config := saramaConfig(sarama.DefaultVersion)
	config.Producer.RequiredAcks = sarama.WaitForLocal // its default
	// Sarama leaves a partition alone for ten seconds when it has three times in a row not found
	// its leader. So it asks for as long as a start takes.
	config.Metadata.Retry.Backoff, config.Metadata.Retry.Max, config.Producer.Retry.Max = 20*time.Millisecond, 100, 0
	producer, err := sarama.NewSyncProducer([]string{l.address}, config)
	if err != nil {
		l.t.Fatal(err)
	}
	l.clients.Go(func() {
		defer producer.Close()
		for number := 0; ctx.Err() == nil; {
			s := ledger.Stamp{Producer: sender, Number: number}
			message := &sarama.ProducerMessage{Topic: l.topic, Partition: int32(number % l.partitions), Value: sarama.StringEncoder(s.String())}
			partition, offset, err := producer.SendMessage(message)
			if err != nil {
				time.Sleep(10 * time.Millisecond)
				continue
			}
			l.ledger.Acknowledge(partition, offset, s)
			w.progress.Add(1)
			number++
		}
	})
}

// consume reads everything as it comes, and remembers it. Neither what it has read nor the
// watermark it has seen is ever taken back.
func (l *load) consume(ctx context.Context, name string) {
	w := l.add(name)
	starts := map[int32]kgo.Offset{}
	for partition := range l.partitions {
		starts[int32(partition)] = kgo.NewOffset().AtStart()
	}
	consumer := newFranz(l.t, l.address, shortTimeouts(l.topic, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{l.topic: starts}),
		kgo.FetchMaxWait(200*time.Millisecond), kgo.ConsumeResetOffset(kgo.NoResetOffset()))...)
	l.clients.Go(func() {
		defer consumer.Close()
		read := l.ledger.Consumer()
		for ctx.Err() == nil {
			fetches := consumer.PollFetches(ctx)
			fetches.EachPartition(read)
			w.progress.Add(int64(fetches.NumRecords()))
		}
	})
}

// check reads every partition to its end and compares it with the ledger. The first workers are
// idempotent producers, all of whose records must be there.
func (l *load) check(idempotent int) {
	l.t.Helper()
	for sender, w := range l.workers[:idempotent] {
		l.ledger.Expect(ledger.Transaction{Producer: sender}, w.sent, ledger.Committed)
	}
	logs := make([][]*kgo.Record, l.partitions)
	for partition := range int32(l.partitions) {
		end := endOffset(l.t, l.address, l.topic, partition)
		consumer := newFranz(l.t, l.address, kgo.FetchMaxWait(time.Second),
			kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{l.topic: {partition: kgo.NewOffset().AtStart()}}))
		for next := int64(0); next < end; {
			fetches := consumer.PollFetches(l.t.Context())
			if err := fetches.Err(); err != nil {
				l.t.Fatalf("partition %d, offset %d of %d: %v", partition, next, end, err)
			}
			fetches.EachRecord(func(r *kgo.Record) { logs[partition], next = append(logs[partition], r), r.Offset+1 })
		}
		consumer.Close()
	}
	l.ledger.Check(logs, ledger.Rules{InTurn: true, Order: func(sender int) ledger.Order {
		if sender < idempotent {
			return ledger.Idempotent
		}
		return ledger.Retries
	}})
	l.t.Logf("%d acknowledgements", l.ledger.Acks())
}
