package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// A feed's record stands for a whole batch, which saves the client's processor time.
const (
	hugeBatch    = 900 << 10 // is near the default limit of a request
	largeBatch   = 128 << 10 // is committed directly
	defaultBatch = 16 << 10  // is the default of the Java producer
	smallBatch   = 8 << 10   // goes through the journal
)

// feed is an idempotent producer with the Java client's buffer, request size and timeout. It sends
// to its partitions in turn. A record's key is its number.
type feed struct {
	samples // of the acknowledgments

	topic      string
	partitions []int32
	value      []byte
	producer   *kgo.Client
	totals     *produced
	sent       int
	stopped    atomic.Bool
	sending    sync.WaitGroup
	receipts   *receipts // nil without a consumer
}

// produced sums up the producers of a cluster.
type produced struct{ bytes, failedRecords atomic.Int64 }

func firstPartitions(count int) (partitions []int32) {
	for partition := range int32(count) {
		partitions = append(partitions, partition)
	}
	return partitions
}

// newFeed returns a feed that ends with the cluster's clients.
func (c *busyCluster) newFeed(topic string, partitions []int32, size int, more ...kgo.Opt) (*feed, error) {
	options := append(producerOptions("", true, 0), kgo.MaxBufferedBytes(32<<20), kgo.BrokerMaxWriteBytes(1<<20),
		kgo.ProduceRequestTimeout(20*time.Second), kgo.UnknownTopicRetries(-1))
	producer, err := c.newClient(append(options, more...)...)
	if err != nil {
		return nil, err
	}
	value := bytes.Join(c.values[:size/recordSize], nil)
	f := &feed{topic: topic, partitions: partitions, value: value, producer: producer, totals: &c.produced}
	c.feeds = append(c.feeds, f)
	return f, nil
}

func (f *feed) send(ctx context.Context, due time.Time) {
	key := binary.BigEndian.AppendUint64(nil, uint64(f.sent))
	record := &kgo.Record{Topic: f.topic, Partition: f.partitions[f.sent%len(f.partitions)], Key: key, Value: f.value}
	f.sent++
	f.producer.Produce(ctx, record, func(r *kgo.Record, err error) {
		if err != nil {
			f.totals.failedRecords.Add(1)
			return
		}
		f.note(due)
		f.totals.bytes.Add(int64(len(r.Value)))
		if f.receipts != nil {
			f.receipts.add(r, 1)
		}
	})
}

// fill sends at least so many bytes to each partition, in rounds that keep the batches' size.
func (f *feed) fill(ctx context.Context, each int64) (err error) {
	for ; each > 0 && err == nil; each -= int64(len(f.value)) {
		for range f.partitions {
			f.send(ctx, time.Now())
		}
		err = f.flush(ctx)
	}
	return err
}

func (f *feed) flush(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	if err := f.producer.Flush(ctx); err != nil {
		return fmt.Errorf("%s: %d records are not acknowledged: %w", f.topic, f.producer.BufferedProduceRecords(), err)
	}
	return nil
}

// start sends on a schedule, as far as the buffer allows.
func (f *feed) start(ctx context.Context, bytesPerSecond float64) {
	gap := time.Duration(float64(len(f.value)) / bytesPerSecond * float64(time.Second))
	f.sending.Go(func() {
		for due := time.Now(); sleep(ctx, time.Until(due)) == nil && !f.stopped.Load(); due = due.Add(gap) {
			f.send(ctx, due)
		}
	})
}

// verify waits until the consumer of a stopped feed has exactly the acknowledged records.
func (f *feed) verify(ctx context.Context) error {
	if err := f.flush(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	for f.receipts.check() != nil {
		if sleep(ctx, lookEvery) != nil {
			return fmt.Errorf("%s: %w", f.topic, f.receipts.check())
		}
	}
	return nil
}

// receipts matches acknowledged records with consumed ones. Either may come first.
type receipts struct {
	mu   sync.Mutex
	open map[receipt]int
}

type receipt struct {
	partition int32
	offset    int64
	key       string
}

// add takes 1 for an acknowledged record, and -1 for a consumed one.
func (r *receipts) add(record *kgo.Record, count int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	at := receipt{record.Partition, record.Offset, string(record.Key)}
	if r.open[at] += count; r.open[at] == 0 {
		delete(r.open, at)
	}
}

func (r *receipts) check() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	missing, extra := 0, 0
	for _, count := range r.open {
		missing, extra = missing+max(count, 0), extra+max(-count, 0)
	}
	if len(r.open) > 0 {
		return fmt.Errorf("the consumer lacks %d acknowledged records, and has %d others", missing, extra)
	}
	return nil
}
