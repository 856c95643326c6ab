package fullvolume

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

var timeout = harness.ScaleTimeout(time.Minute)

func contains(text, part string) error {
	if !strings.Contains(text, part) {
		return fmt.Errorf("%q is not in: %s", part, text)
	}
	return nil
}

func get(url string) (status int, body string) {
	response, err := http.Get(url)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(text)
}

func kaas(t *testing.T, arguments ...string) harness.Command {
	return harness.Command{Program: harness.Binary(t), Arguments: arguments, Timeout: timeout}
}

// client remembers what the brokers have acknowledged.
type client struct {
	t         *testing.T
	bootstrap string
	written   map[string][]int64 // log end offsets, by topic and partition
	ledgers   map[string]*ledger.Ledger
	sent      int
}

func newClient(t *testing.T, bootstrap string) *client {
	return &client{t: t, bootstrap: bootstrap, written: map[string][]int64{}, ledgers: map[string]*ledger.Ledger{}}
}

func (c *client) track(topic string, partitions int) {
	c.written[topic], c.ledgers[topic] = make([]int64, partitions), ledger.New(topic, c.t.Errorf)
}

// with runs a call on new connections.
func (c *client) with(call func(context.Context, *kgo.Client) error, options ...kgo.Opt) error {
	ctx, cancel := context.WithTimeout(c.t.Context(), timeout)
	defer cancel()
	options = append(options, kgo.SeedBrokers(strings.Split(c.bootstrap, ",")...), kgo.MetadataMinAge(50*time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 50 * time.Millisecond }), kgo.FetchMaxWait(100*time.Millisecond),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.DisableClientMetrics())
	raw, err := kgo.NewClient(options...)
	must.Succeed(c.t, err)
	defer raw.Close()
	return call(ctx, raw)
}

func (c *client) admin(arguments ...string) harness.Command {
	return kaas(c.t, append(arguments, "--bootstrap-server", c.bootstrap, "--timeout", (timeout/2).String())...)
}

func (c *client) create(topic string, partitions int, config ...string) {
	c.t.Helper()
	arguments := []string{"topics", "create", topic, "--partitions", fmt.Sprint(partitions)}
	for _, setting := range config {
		arguments = append(arguments, "--config", setting)
	}
	c.admin(arguments...).Run(c.t)
	c.track(topic, partitions)
}

// write appends records of a size to every partition, round by round, until the first error.
func (c *client) write(topic string, rounds, size int, options ...kgo.Opt) error {
	return c.with(func(ctx context.Context, raw *kgo.Client) (err error) {
		for round := 0; round < rounds && err == nil; round++ {
			var records []*kgo.Record
			for partition := range c.written[topic] {
				c.sent++
				value := fmt.Appendf(nil, "%-*v", size, ledger.Stamp{Number: c.sent})
				records = append(records, &kgo.Record{Topic: topic, Partition: int32(partition), Value: value})
			}
			for _, result := range raw.ProduceSync(ctx, records...) {
				if result.Err != nil {
					err = result.Err
					continue
				}
				r := result.Record
				stamp, _ := ledger.Parse(r.Value) // made above
				c.ledgers[topic].Acknowledge(r.Partition, r.Offset, stamp)
				c.written[topic][r.Partition] = r.Offset + 1
			}
		}
		return err
	}, append(options, kgo.DisableIdempotentWrite())...)
}

// writeUntilFull expects the retriable error of a full volume.
func (c *client) writeUntilFull(topic string) {
	c.t.Helper()
	if err := c.write(topic, 10_000, 64<<10, kgo.RecordRetries(0)); !errors.Is(err, kerr.KafkaStorageError) {
		c.t.Fatalf("a full volume answers %v", err)
	}
}

// expectRecords reads every acknowledged record of a topic.
func (c *client) expectRecords(topic string) {
	c.t.Helper()
	must.Succeed(c.t, c.with(func(ctx context.Context, raw *kgo.Client) error {
		logs := make([][]*kgo.Record, len(c.written[topic]))
		for partition, end := range c.written[topic] {
			for int64(len(logs[partition])) < end && ctx.Err() == nil {
				raw.PollFetches(ctx).EachRecord(func(r *kgo.Record) { logs[r.Partition] = append(logs[r.Partition], r) })
			}
		}
		c.ledgers[topic].Check(logs, ledger.Rules{Order: func(int) ledger.Order { return ledger.Retries }})
		return ctx.Err()
	}, kgo.ConsumeTopics(topic)))
}

// expectGroup joins a new group, reads, and commits.
func (c *client) expectGroup(topic string) {
	c.t.Helper()
	must.Succeed(c.t, c.with(func(ctx context.Context, raw *kgo.Client) error {
		fetches := raw.PollRecords(ctx, 1)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("join and read: %w", err)
		}
		return raw.CommitRecords(ctx, fetches.Records()...)
	}, kgo.ConsumeTopics(topic), kgo.ConsumerGroup(fmt.Sprint("readers-", time.Now().UnixNano())), kgo.DisableAutoCommit()))
}

// expectDeleteRecords deletes the first record of a topic.
func (c *client) expectDeleteRecords(topic string) {
	c.t.Helper()
	send := func(ctx context.Context, raw *kgo.Client) error {
		request := &kmsg.DeleteRecordsRequest{TimeoutMillis: 30_000, Topics: []kmsg.DeleteRecordsRequestTopic{
			{Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 1}}},
		}}
		response, err := request.RequestWith(ctx, raw)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
	}
	harness.RetryLeaderChanges(c.t, timeout, func() error { return c.with(send) })
}

// expectWayOut checks what must work on a full volume, and that deleting the topic ends that state.
func (c *client) expectWayOut(topic string) {
	c.t.Helper()
	c.expectRecords(topic)
	c.expectGroup(topic)
	c.expectDeleteRecords(topic)
	c.admin("topics", "delete", topic).Run(c.t)
	c.expectWrites()
}

func (c *client) expectWrites() {
	c.t.Helper()
	harness.Eventually(c.t, timeout, func() error {
		if result := c.admin("topics", "create", "after", "--if-not-exists").Try(c.t); result.Status != 0 {
			return errors.New(result.Errors)
		}
		return nil
	})
	c.track("after", 1)
	must.Succeed(c.t, c.write("after", 1, 100))
	c.expectRecords("after")
	c.expectStatus(0, "")
}

// expectStatus waits for an exit code and a text of kaas status.
func (c *client) expectStatus(code int, text string) {
	c.t.Helper()
	harness.Eventually(c.t, timeout, func() error {
		if result := c.admin("status").Try(c.t); result.Status != code || !strings.Contains(result.Output, text) {
			return fmt.Errorf("kaas status: %+v", result)
		}
		return nil
	})
}
