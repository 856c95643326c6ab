package clients

import (
	"context"
	"crypto/tls"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

const shareTimeout = 2 * time.Minute

var shareClients = []string{"java", "franz-go", "librdkafka"}

// workQueue is a topic that a share group consumes from its start.
type workQueue struct {
	t                     *testing.T
	admin                 *kgo.Client
	address, group, topic string
	secured               *guarded // nil unless the workers authenticate
}

func newWorkQueue(t *testing.T, address, group, topic string) *workQueue {
	t.Helper()
	q := &workQueue{t: t, admin: newFranz(t, address), address: address, group: group, topic: topic}
	request := &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: group,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "share.auto.offset.reset", Value: new("earliest")}, {Name: "share.isolation.level", Value: new("read_committed")},
		},
	}}}
	if code := tell[*kmsg.IncrementalAlterConfigsResponse](t, q.admin.SeedBrokers()[0], request).Resources[0].ErrorCode; code != 0 {
		t.Fatalf("configure group %s: %v", group, kerr.ErrorForCode(code))
	}
	return q
}

// shareWorker releases every fifth record once, and accepts all others. A program prints each record
// that it accepts, and "confirmed" after a commit. A line on its standard input ends it.
type shareWorker struct {
	client  string
	process *harness.Process // nil for franz-go
	stop    func()
	commits atomic.Int64

	mu       sync.Mutex
	accepted []record
}

func (w *shareWorker) hear(line string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if key, value, found := strings.Cut(line, "\t"); found {
		w.accepted = append(w.accepted, record{key, value})
	} else if line == "confirmed" {
		w.commits.Add(1)
	}
}

func (q *workQueue) start(client string) *shareWorker {
	t, w, address := q.t, &shareWorker{client: client}, q.address
	var java, librdkafka []string
	var franz []kgo.Opt
	if g := q.secured; g != nil {
		address, java = g.address, []string{g.properties(t, java43, scramSHA512)}
		librdkafka = []string{"security.protocol=SASL_SSL", "ssl.ca.location=" + g.trusted, "sasl.mechanism=" + scramSHA512, "sasl.username=" + user, "sasl.password=" + password}
		franz = []kgo.Opt{kgo.DialTLSConfig(&tls.Config{RootCAs: g.pool}), kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha512Mechanism())}
	}
	var command harness.Command
	switch client {
	case "java":
		command = harness.JavaSource(t, java43, "testdata/ShareWorker.java", append([]string{address, q.group, q.topic}, java...)...)
	case "librdkafka":
		command = python("confluent_share.py")(t)
		command.Arguments = slices.Concat(command.Arguments, []string{q.topic, "bootstrap.servers=" + address, "group.id=" + q.group}, librdkafka)
	default:
		w.startFranz(t, address, append(franz, kgo.ShareGroup(q.group), kgo.ConsumeTopics(q.topic)))
		return w
	}
	w.process = harness.Launch(t, command, w.hear)
	w.stop = func() {
		w.process.Say(t, "stop")
		w.process.Wait(t, shareTimeout)
		w.process.Succeeded(t)
	}
	return w
}

func (w *shareWorker) startFranz(t *testing.T, address string, options []kgo.Opt) {
	client := newFranz(t, address, append(options, kgo.FetchMaxWait(200*time.Millisecond), kgo.MetadataMinAge(200*time.Millisecond),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			if len(results) > 0 && results.Ok() {
				w.commits.Add(1)
			}
		}))...)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
				if r.Offset%5 == 0 && r.DeliveryCount() == 1 {
					r.Ack(kgo.AckRelease)
					return
				}
				w.hear(string(r.Key) + "\t" + string(r.Value))
				r.Ack(kgo.AckAccept)
			})
		}
	})
	w.stop = func() {
		cancel()
		running.Wait()
		client.Close()
	}
	t.Cleanup(running.Wait)
}

// await is eventually, but fails at once if a worker's client has thrown an error.
func (q *workQueue) await(workers []*shareWorker, try func() error) {
	q.t.Helper()
	harness.Eventually(q.t, shareTimeout, func() error {
		for _, w := range workers {
			if w.process != nil && w.process.Left() {
				q.t.Fatalf("%s has exited:\n%s", w.client, w.process.Errors())
			}
		}
		return try()
	})
}

// drain waits for lag 0, stops the workers, and returns what they have accepted, sorted.
func (q *workQueue) drain(partitions int, workers ...*shareWorker) (accepted []record) {
	q.t.Helper()
	q.await(workers, func() error {
		request := &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: q.group}}}
		response, err := request.RequestWith(q.t.Context(), q.admin)
		if err != nil {
			return err
		}
		behind := func(p kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition) bool {
			return p.ErrorCode != 0 || p.Lag != 0
		}
		if topics := response.Groups[0].Topics; len(topics) != 1 || len(topics[0].Partitions) != partitions || slices.ContainsFunc(topics[0].Partitions, behind) {
			return fmt.Errorf("the group has lag: %+v", response.Groups[0])
		}
		return nil
	})
	for _, w := range workers {
		w.stop()
		w.mu.Lock()
		accepted = append(accepted, w.accepted...)
		w.mu.Unlock()
	}
	return sortedRecords(accepted)
}

func sortedRecords(records []record) []record {
	return slices.SortedFunc(slices.Values(records), func(a, b record) int { return strings.Compare(a.Key+"\t"+a.Value, b.Key+"\t"+b.Value) })
}
