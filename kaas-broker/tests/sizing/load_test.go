//go:build linux

package sizing

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

const (
	// producers share a load. One alone would merge the batches that wait for the same sync.
	producers = 10
	// Consumers have the Java client's defaults.
	fetchWait      = 500 * time.Millisecond
	commitInterval = 5 * time.Second

	timeout = time.Minute
)

type topicPartition struct {
	topic     string
	partition int32
}

func topicName(number int) string { return "topic-" + strconv.Itoa(number) }

func (p topicPartition) record(value []byte) *kgo.Record {
	return &kgo.Record{Topic: p.topic, Partition: p.partition, Value: value}
}

func (c *cluster) producer(b *testing.B) *kgo.Client {
	return c.client(b, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
}

// createTopics writes a record to each new partition, so that it has a segment and a producer.
func (c *cluster) createTopics(b *testing.B, topics int, partitions int32) {
	client := c.producer(b)
	defer client.Close()
	var records []*kgo.Record
	var names []string
	for number := range topics {
		names = append(names, topicName(number))
		for partition := range partitions {
			p := topicPartition{topicName(number), partition}
			c.partitions, records = append(c.partitions, p), append(records, p.record([]byte("first")))
		}
	}
	admin := kadm.NewClient(client)
	admin.SetTimeoutMillis(int32(timeout.Milliseconds()))
	created, err := admin.CreateTopics(b.Context(), partitions, 1, nil, names...)
	must.Succeed(b, errors.Join(err, created.Error()))
	must.Succeed(b, client.ProduceSync(b.Context(), records...).FirstErr())
}

// connect opens connections to the last broker, which make one request each and then stay idle.
func (c *cluster) connect(b *testing.B, connections int) {
	for range connections {
		conn, err := tls.Dial("tcp", c.addresses[len(c.addresses)-1], c.tls)
		must.Succeed(b, err)
		b.Cleanup(func() { conn.Close() })
		_, err = rawconn.New(conn, "idle").Call(kmsg.NewPtrApiVersionsRequest(), timeout)
		must.Succeed(b, err)
	}
}

// produce writes batches of one record to all partitions in turn, at a steady rate. stop waits until
// all are acknowledged. It returns their number, and the share that it did not have to wait for.
func (c *cluster) produce(b *testing.B, perSecond, bytes int) (stop func() (records int64, onTime float64)) {
	var clients []*kgo.Client
	for range producers {
		clients = append(clients, c.producer(b))
	}
	var acknowledged atomic.Int64
	count := func(_ *kgo.Record, err error) {
		if err == nil {
			acknowledged.Add(1)
		}
	}
	running, cancel := context.WithCancel(b.Context())
	began, value := time.Now(), make([]byte, bytes)
	var sender sync.WaitGroup
	var sent int64
	sender.Go(func() {
		for ; running.Err() == nil; sent++ {
			time.Sleep(time.Until(began.Add(time.Duration(sent) * time.Second / time.Duration(perSecond))))
			clients[sent%producers].Produce(b.Context(), c.partitions[sent%int64(len(c.partitions))].record(value), count)
		}
	})
	b.Cleanup(sender.Wait)
	return func() (int64, float64) {
		onTime := float64(acknowledged.Load()) / (time.Since(began).Seconds() * float64(perSecond))
		cancel()
		sender.Wait()
		ctx, cancel := context.WithTimeout(b.Context(), timeout)
		defer cancel()
		for _, client := range clients {
			must.Succeed(b, client.Flush(ctx))
		}
		if acknowledged.Load() != sent {
			b.Errorf("%d of %d records were acknowledged", acknowledged.Load(), sent)
		}
		return sent, onTime
	}
}

// consume starts a group of one consumer, and returns its count of records. It reads the topic from
// its beginning.
func (c *cluster) consume(b *testing.B, group, topic int) *atomic.Int64 {
	c.groups++
	assigned := sync.OnceFunc(func() { c.assignedGroups.Add(1) })
	client := c.client(b, kgo.ConsumerGroup("group-"+strconv.Itoa(group)), kgo.ConsumeTopics(topicName(topic)),
		kgo.FetchMaxWait(fetchWait), kgo.DisableAutoCommit(),
		kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { assigned() }))
	var read atomic.Int64
	var work sync.WaitGroup
	ctx := b.Context()
	work.Go(func() {
		for ctx.Err() == nil {
			read.Add(int64(client.PollFetches(ctx).NumRecords()))
		}
	})
	work.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(commitInterval):
				commitAll(ctx, client)
			}
		}
	})
	b.Cleanup(work.Wait)
	return &read
}

// commitAll also commits unchanged offsets, as the Java client does. The next round repeats a commit
// that fails.
func commitAll(ctx context.Context, client *kgo.Client) {
	offsets := client.UncommittedOffsets()
	if len(offsets) == 0 {
		offsets = client.CommittedOffsets()
	}
	client.CommitOffsetsSync(ctx, offsets, nil)
}

func (c *cluster) awaitGroups(b *testing.B) {
	harness.Eventually(b, timeout, func() error {
		if assigned := c.assignedGroups.Load(); assigned < int64(c.groups) {
			return fmt.Errorf("%d of %d groups have partitions", assigned, c.groups)
		}
		return nil
	})
}
