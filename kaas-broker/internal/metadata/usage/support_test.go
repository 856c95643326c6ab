package usage_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

const (
	kib = 1 << 10
	mib = 1 << 20
	// heartbeats is enough for a size to reach the controller, and its sum every broker.
	heartbeats = 4 * time.Second
)

var (
	single = testcluster.Options{Brokers: 1, Single: true}
	three  = testcluster.Options{Brokers: 3}
)

// site is a cluster in virtual time, with soft deletion. Its teams are shop and billing.
type site struct {
	*testcluster.Cluster

	t     *testing.T
	probe *kgo.Client

	mu     sync.Mutex
	limits map[string]declare.TopicLimit // by prefix
}

func play(t *testing.T, o testcluster.Options, test func(s *site)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(start(t, o)) })
}

// inBothModes plays a test on a single broker, which has no heartbeats, and on a cluster.
func inBothModes(t *testing.T, test func(s *site)) {
	t.Run("single", func(t *testing.T) { play(t, single, test) })
	t.Run("cluster", func(t *testing.T) { play(t, three, test) })
}

func start(t *testing.T, o testcluster.Options) *site {
	s := &site{t: t, limits: map[string]declare.TopicLimit{}}
	s.setLimit("shop", mib)
	s.setLimit("billing", 8*mib)
	adjust := o.Adjust
	o.Adjust = func(p *testcluster.Process, o *broker.Options) {
		if o.TopicLimit, o.TopicPrefixes = s.limitOf, s.prefixes; adjust != nil {
			adjust(p, o)
		}
	}
	o.Settings = append(slices.Clip(o.Settings), "kaas.topic.soft.delete.ms=3600000", "log.retention.check.interval.ms=1000")
	s.Cluster = testcluster.Start(t, o)
	t.Cleanup(s.End)
	time.Sleep(10 * time.Second)
	s.probe = s.client()
	return s
}

func (s *site) limitOf(topic string) declare.TopicLimit {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.limits[topic[:strings.Index(topic, ".")+1]]
}

func (s *site) prefixes() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.limits))
}

func (s *site) setLimit(team string, maxBytes int64) { s.setLimits(team, maxBytes, 100) }

func (s *site) setLimits(team string, maxBytes int64, maxPartitions int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.limits[team+"."] = declare.TopicLimit{Prefix: team + ".", Team: team, MaxBytes: maxBytes, MaxPartitions: maxPartitions}
}

func (s *site) removeTeam(team string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.limits, team+".")
}

// run executes a line without the leading "kaas".
func (s *site) run(line string) clitest.Result {
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Minute)
	defer cancel()
	var stdout, stderr strings.Builder
	code := cli.Run(strings.Fields(line), cli.Process{
		Environ: []string{"KAAS_BOOTSTRAP_SERVER=" + strings.Join(s.Bootstrap(), ",")},
		Stdin:   strings.NewReader(""), Stdout: &stdout, Stderr: &stderr,
		ActAsBroker: func(*config.Config) (zerolog.Logger, error) { return zerolog.Nop(), nil },
		Context:     ctx, Dial: s.Client(1), OpenFS: s.Machine().OpenFS,
	})
	return clitest.Result{Code: code, Stdout: stdout.String(), Stderr: stderr.String()}
}

// expect takes texts that the output must have, or with a leading "!" must not.
func (s *site) expect(line string, code int, texts ...string) {
	s.t.Helper()
	if r := s.run(line); !r.Matches(code, texts) {
		s.t.Fatalf("kaas %s: want exit code %d and %q, got %d and\n%s%s", line, code, texts, r.Code, r.Stdout, r.Stderr)
	}
}

func (s *site) do(lines ...string) {
	s.t.Helper()
	for _, line := range lines {
		s.expect(line, 0)
	}
}

func (s *site) client(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(s.Bootstrap()...), kgo.Dialer(s.Client(2)), kgo.DisableClientMetrics(), kgo.AlwaysRetryEOF(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(time.Second),
	}, options...)...)
	must.Succeed(s.t, err)
	s.t.Cleanup(client.Close)
	return client
}

func (s *site) topic(name string) *assignment.Topic {
	s.t.Helper()
	a, err := s.Assignment()
	must.Succeed(s.t, err)
	topic, exists := a.Named(name)
	if !exists {
		s.t.Fatalf("there is no topic %s", name)
	}
	return topic
}

func (s *site) leader(topic string, partition int32) int {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	response, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}}).RequestWith(ctx, s.probe)
	must.Succeed(s.t, err)
	for _, p := range response.Topics[0].Partitions {
		if p.Partition == partition {
			return int(p.Leader)
		}
	}
	return -1
}

// send makes one attempt to write a record to a leader. Its error has the broker's message.
func (s *site) send(leader int, topic string, partition int32, size int, at time.Time) error {
	builder := batch.NewBuilder()
	builder.Add(at.UnixMilli(), nil, make([]byte, size))
	records, err := builder.Build()
	must.Succeed(s.t, err)
	request := &kmsg.ProduceRequest{Acks: -1, TimeoutMillis: 5000, Topics: []kmsg.ProduceRequestTopic{{
		Topic: topic, TopicID: s.topic(topic).ID, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: records}},
	}}}
	ctx, cancel := context.WithTimeout(s.t.Context(), 5*time.Second)
	defer cancel()
	response, err := request.RequestWith(ctx, s.probe.Broker(leader))
	if err != nil {
		return err
	}
	row := response.Topics[0].Partitions[0]
	if err = kerr.ErrorForCode(row.ErrorCode); row.ErrorMessage != nil {
		return fmt.Errorf("%w: %s", err, *row.ErrorMessage)
	}
	return err
}

func (s *site) write(topic string, partition int32, size int) error {
	return s.send(s.leader(topic, partition), topic, partition, size, time.Now())
}

// fill creates a topic with so many bytes.
func (s *site) fill(topic string, size int, settings ...string) {
	s.t.Helper()
	s.do("topics create -p 1 " + topic + strings.Join(append([]string{""}, settings...), " -c "))
	must.Succeed(s.t, s.write(topic, 0, size))
}

func isFull(err error) bool {
	return err != nil && strings.Contains(err.Error(), "KAFKA_STORAGE_ERROR") && strings.Contains(err.Error(), "team shop has reached its limit of")
}

// expectFull waits for the heartbeats, and then tries each partition of a topic.
func (s *site) expectFull(topic string, want bool) {
	s.t.Helper()
	time.Sleep(heartbeats)
	for i := range s.topic(topic).Partitions {
		if err := s.write(topic, int32(i), 1); want && !isFull(err) || !want && err != nil {
			s.t.Fatalf("%s-%d answers %v; should its team be full? %t", topic, i, err, want)
		}
	}
}

func (s *site) lists(kind declare.ProblemKind) bool {
	return slices.ContainsFunc(s.Problems(), func(p health.Problem) bool { return p.Kind == string(kind) })
}

// every repeats a step in the background until stop is called.
func (s *site) every(interval time.Duration, step func(n int)) (stop func()) {
	stopped := make(chan struct{})
	var work sync.WaitGroup
	work.Go(func() {
		for n := 0; ; n++ {
			step(n)
			select {
			case <-stopped:
				return
			case <-time.After(interval):
			}
		}
	})
	stop = sync.OnceFunc(func() {
		close(stopped)
		work.Wait()
	})
	s.t.Cleanup(stop)
	return stop
}
