package live

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
)

// bootstrap is where clients inside of the cluster begin.
func (n *namespace) bootstrap() string { return "kaas-bootstrap." + n.name + ".svc.cluster.local:9092" }

// client has the settings that applications have: those of the library.
func (n *namespace) client(options ...kgo.Opt) *kgo.Client {
	n.t.Helper()
	if !onRig() {
		options = append(options, kgo.Dialer(n.dialForwarded))
	}
	if n.login != nil {
		login, err := n.login.options()
		if err != nil {
			n.t.Fatal(err)
		}
		options = append(options, login...)
	}
	defaults := []kgo.Opt{kgo.SeedBrokers(n.bootstrap()), retryMissingNames(tcpDialer.DialContext)}
	client, err := kgo.NewClient(append(defaults, options...)...)
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(client.Close)
	return client
}

// write sends values to a topic and waits until they are acknowledged.
func (n *namespace) write(topic string, values ...string) {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	client := n.client(kgo.DefaultProduceTopic(topic), kgo.UnknownTopicRetries(-1))
	defer client.Close()
	for _, v := range values {
		if err := client.ProduceSync(ctx, kgo.StringRecord(v)).FirstErr(); err != nil {
			n.t.Fatalf("write %q to %s: %v", v, topic, err)
		}
	}
}

// read returns the values of all records of a topic, by partition.
func (n *namespace) read(topic string) map[int32][]string {
	n.t.Helper()
	values := map[int32][]string{}
	for partition, log := range n.records(topic) {
		for _, r := range log {
			values[partition] = append(values[partition], string(r.Value))
		}
	}
	return values
}

// records returns all records of a topic, by partition.
func (n *namespace) records(topic string) map[int32][]*kgo.Record {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	client := n.client(kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchMaxWait(time.Second))
	defer client.Close()
	left := n.ends(ctx, client, topic)
	logs := map[int32][]*kgo.Record{}
	for remaining(left, logs) > 0 {
		fetches := client.PollFetches(ctx)
		if err := ctx.Err(); err != nil {
			n.t.Fatalf("read %s: %d records are missing after %s", topic, remaining(left, logs), waitTimeout)
		}
		fetches.EachRecord(func(r *kgo.Record) { logs[r.Partition] = append(logs[r.Partition], r) })
	}
	return logs
}

func remaining(ends map[int32]int64, read map[int32][]*kgo.Record) (count int64) {
	for partition, end := range ends {
		count += end - int64(len(read[partition]))
	}
	return count
}

// ends are the offsets behind the last records. The topics of these tests begin at 0 and have no
// transactions.
func (n *namespace) ends(ctx context.Context, client *kgo.Client, topic string) map[int32]int64 {
	n.t.Helper()
	for {
		ends, err := tryEnds(ctx, client, topic)
		if err == nil {
			return ends
		}
		if ctx.Err() != nil {
			n.t.Fatalf("ask for the ends of %s: %v", topic, err)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func tryEnds(ctx context.Context, client *kgo.Client, topic string) (map[int32]int64, error) {
	ask := kmsg.NewPtrMetadataRequest()
	ask.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	metadata, err := ask.RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	offsets := kmsg.NewPtrListOffsetsRequest()
	row := kmsg.NewListOffsetsRequestTopic()
	row.Topic = topic
	for _, p := range metadata.Topics[0].Partitions {
		partition := kmsg.NewListOffsetsRequestTopicPartition()
		partition.Partition, partition.Timestamp = p.Partition, -1
		row.Partitions = append(row.Partitions, partition)
	}
	offsets.Topics = append(offsets.Topics, row)
	if err := kerr.ErrorForCode(metadata.Topics[0].ErrorCode); err != nil {
		return nil, err
	}
	ends := map[int32]int64{}
	for _, shard := range client.RequestSharded(ctx, offsets) {
		if shard.Err != nil {
			return nil, shard.Err
		}
		for _, t := range shard.Resp.(*kmsg.ListOffsetsResponse).Topics {
			for _, p := range t.Partitions {
				if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
					return nil, err
				}
				ends[p.Partition] = p.Offset
			}
		}
	}
	return ends, nil
}

// load is an application that writes numbered records all the time.
type load struct {
	n       *namespace
	topic   string
	sent    int
	history *ledger.Ledger
	acked   atomic.Int64
	failed  atomic.Bool
	read    atomic.Int64 // by a consumer group
	waits   longestWait  // from sending a record until the group has read it
	stopped context.CancelFunc
	work    sync.WaitGroup
}

// startLoad begins to write, with further options for the producer. Any error that reaches the
// application fails the test.
func (n *namespace) startLoad(t *testing.T, topic string, options ...kgo.Opt) *load {
	ctx, stop := context.WithCancel(context.Background())
	l := &load{n: n, topic: topic, history: ledger.New(topic, t.Errorf), stopped: stop}
	client := n.client(append(options, kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))...)
	l.work.Go(func() {
		defer client.Close()
		for ; ctx.Err() == nil; l.sent++ {
			stamp := ledger.Stamp{Number: l.sent}
			client.Produce(context.Background(), kgo.StringRecord(stamp.String()), func(r *kgo.Record, err error) {
				if err != nil {
					if l.failed.CompareAndSwap(false, true) { // one tells enough
						t.Errorf("record %s of the load: %v", r.Value, err)
					}
					return
				}
				l.history.Acknowledge(r.Partition, r.Offset, stamp)
				l.acked.Add(1)
			})
			time.Sleep(2 * time.Millisecond)
		}
		flushing, cancel := context.WithTimeout(context.Background(), waitTimeout)
		defer cancel()
		if err := client.Flush(flushing); err != nil {
			t.Errorf("end of the load: %v", err)
		}
	})
	l.work.Go(func() { l.consume(ctx, t) })
	t.Cleanup(func() { // an error after the end of a failed test would end all tests
		stop()
		l.work.Wait()
	})
	return l
}

// consume reads the topic as a group does, until all records are there that were acknowledged when ctx ended.
// Any error that reaches the application fails the test.
func (l *load) consume(ctx context.Context, t *testing.T) {
	client := l.n.client(kgo.ConsumeTopics(l.topic), kgo.ConsumerGroup("billing"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	defer client.Close()
	seen := map[string]bool{}
	ended := time.Time{}
	for ctx.Err() == nil || l.read.Load() < l.acked.Load() {
		if ctx.Err() != nil && ended.IsZero() {
			ended = time.Now()
		}
		if !ended.IsZero() && time.Since(ended) > waitTimeout {
			t.Errorf("the group has read %d of %d records", l.read.Load(), l.acked.Load())
			return
		}
		polling, cancel := context.WithTimeout(context.Background(), time.Second)
		fetches := client.PollFetches(polling)
		if cancel(); fetches.IsClientClosed() {
			return
		}
		fetches.EachError(func(_ string, partition int32, err error) {
			if !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("the group reads partition %d: %v", partition, err)
			}
		})
		fetches.EachRecord(func(r *kgo.Record) {
			if !seen[string(r.Value)] {
				seen[string(r.Value)] = true
				l.waits.add(time.Since(r.Timestamp))
				l.read.Add(1)
			}
		})
	}
}

// goesOn waits until records are acknowledged that were sent from now on.
func (l *load) goesOn() {
	l.n.t.Helper()
	acked, read := l.acked.Load(), l.read.Load()
	l.n.eventually("clients go on", func() bool { return l.acked.Load() > acked+500 && l.read.Load() > read+500 })
}

// end stops the load and checks that each record is there once, and in the order of sending.
func (l *load) end() {
	l.n.t.Helper()
	l.stopped()
	l.work.Wait()
	var logs [][]*kgo.Record
	for partition, log := range l.n.records(l.topic) {
		for len(logs) <= int(partition) {
			logs = append(logs, nil)
		}
		logs[partition] = log
	}
	l.history.Expect(ledger.Transaction{}, l.sent, ledger.Committed)
	l.history.Check(logs, ledger.Rules{})
	l.n.t.Logf("%d records, violations: %v", l.sent, l.history.Violations())
}
