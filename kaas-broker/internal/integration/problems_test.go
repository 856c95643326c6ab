package integration_test

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/embedded"
	"go.opentelemetry.io/otel/metric/noop"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// damageable is a single broker on a real directory.
type damageable struct {
	*broker.Broker
	t      *testing.T
	dir    string
	log    *lines
	gauges *gauges
	client *kgo.Client
	stop   func() error
}

// newDamageable has two batches in each partition of the topic orders, and one committed offset.
func newDamageable(t *testing.T, partitions int32) *damageable {
	d := &damageable{t: t, dir: t.TempDir()}
	d.start()
	if err := d.CreateTopic(within(t), "orders", partitions, nil); err != nil {
		t.Fatal(err)
	}
	for partition := range partitions {
		d.produce(partition)
		d.produce(partition)
	}
	commit := kmsg.NewPtrOffsetCommitRequest()
	commit.Group = "g"
	commit.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 1}}}}
	if response, err := commit.RequestWith(within(t), d.client); err != nil || response.Topics[0].Partitions[0].ErrorCode != 0 {
		t.Fatal(response, err)
	}
	if err := d.stop(); err != nil {
		t.Fatal(err)
	}
	return d
}

func (d *damageable) start(flags ...string) {
	d.log, d.gauges = &lines{}, &gauges{}
	d.Broker = open(d.t, broker.Options{
		Config: load(d.t, append(flags, "--health-addr", "off", "--data-dir", d.dir, "--override", "kaas.storage.reserve.bytes=0")...),
		Logger: zerolog.New(d.log).Level(zerolog.InfoLevel), MeterProvider: d.gauges,
	})
	d.stop = serve(d.t, d.Broker)
	awaitReady(d.t, d.Broker)
	d.client = newClient(d.t, d.Broker, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MaxVersions(kversion.V2_8_0()), kgo.DisableIdempotentWrite())
}

func (d *damageable) produce(partition int32) {
	d.t.Helper()
	if err := d.client.ProduceSync(within(d.t), &kgo.Record{Topic: "orders", Partition: partition, Key: []byte("k"), Value: []byte("order")}).FirstErr(); err != nil {
		d.t.Fatal(err)
	}
}

// damage changes each segment that has records, and returns its name.
func (d *damageable) damage(change func([]byte) []byte, dir string) (file string) {
	d.t.Helper()
	paths, _ := filepath.Glob(filepath.Join(d.dir, dir, "*.log"))
	for _, path := range paths {
		if content, _ := os.ReadFile(path); len(content) > 0 {
			if err := os.WriteFile(path, change(content), 0o600); err != nil {
				d.t.Fatal(err)
			}
			file = filepath.Base(path)
		}
	}
	return file
}

// fetch returns the error of partition 0, and how long the broker took to answer.
func (d *damageable) fetch(offset int64, maxWait time.Duration) (time.Duration, error) {
	d.t.Helper()
	request, partition := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	request.MinBytes, request.MaxWaitMillis = 1, int32(maxWait.Milliseconds())
	partition.FetchOffset, partition.PartitionMaxBytes = offset, 1<<20
	request.Topics = []kmsg.FetchRequestTopic{{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	began := time.Now()
	response, err := request.RequestWith(within(d.t), d.client.SeedBrokers()[0])
	if err != nil {
		d.t.Fatal(err)
	}
	return time.Since(began), kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
}

// expectDamage checks that the report, the log and the metric show so many damaged partitions.
func (d *damageable) expectDamage(offline, serving int) []declare.Problem {
	d.t.Helper()
	// A coordinator partition is reported as serving until the failed read has taken it offline.
	want := map[string]int64{"offline": int64(offline), "serving": int64(serving)}
	for ctx := within(d.t); !maps.Equal(d.gauges.read("kaas.partitions.damaged"), want); time.Sleep(10 * time.Millisecond) {
		if ctx.Err() != nil {
			d.t.Fatalf("metric: %v, report: %+v", d.gauges.read("kaas.partitions.damaged"), d.Report())
		}
	}
	report := d.Report()
	if report.Status != "degraded" || len(report.PartitionsDamaged) != offline+serving || len(report.Problems) > 0 {
		d.t.Errorf("report: %+v", report)
	}
	for _, p := range report.PartitionsDamaged {
		for ctx := within(d.t); !d.log.has(fmt.Sprintf("--dry-run %s %d", p.Topic, p.Partition)); time.Sleep(10 * time.Millisecond) {
			if ctx.Err() != nil {
				d.t.Fatalf("the log lacks %s", p.Reason)
			}
		}
	}
	problems, _ := d.ClusterProblems(d.t.Context())
	return problems
}

// The broker stays ready although most partitions are damaged: no other broker could serve them.
func TestDamageThatATakeoverFindsIsReported(t *testing.T) {
	t.Parallel()
	d := newDamageable(t, 5)
	cut := func(content []byte) []byte { return content[:30] }
	d.damage(cut, "__cluster/__coordinator/*")
	file := d.damage(cut, "orders/*/*")
	d.start()
	problems := d.expectDamage(6, 0)
	if p := problems[0]; p.Topic != declare.CoordinatorTopic || !p.Offline || !strings.HasPrefix(p.Message, "coordinator partition ") {
		t.Errorf("%+v", p)
	}
	if p := problems[1]; !strings.HasPrefix(p.Message, "partition orders-0 is damaged and offline") || !strings.Contains(p.Message, file) {
		t.Errorf("%+v, want file %s", p, file)
	}
	const maxWait = 50 * time.Millisecond
	if took, err := d.fetch(0, maxWait); err != kerr.KafkaStorageError || took < maxWait { //nolint:errorlint // a code
		t.Errorf("fetch: %v after %v, want KAFKA_STORAGE_ERROR after the wait", err, took)
	}
}

func TestDamageThatAReadFindsIsReported(t *testing.T) {
	t.Parallel()
	d := newDamageable(t, 1)
	d.start()
	file := d.damage(func(content []byte) []byte { return make([]byte, len(content)) }, "orders/*/*")
	const maxWait = 50 * time.Millisecond
	if took, err := d.fetch(1, maxWait); err != kerr.CorruptMessage || took < maxWait { //nolint:errorlint // a code
		t.Errorf("fetch: %v after %v, want CORRUPT_MESSAGE after the wait", err, took)
	}
	if _, err := d.fetch(1, time.Hour); err != kerr.CorruptMessage { //nolint:errorlint // a code
		t.Errorf("long poll: %v", err)
	}
	if p := d.expectDamage(0, 1)[0]; p.Offline || p.Topic != "orders" || !strings.Contains(p.Message, file) {
		t.Errorf("%+v, want file %s", p, file)
	}
	d.produce(0)
}

func TestDamageThatACompactionFindsIsReported(t *testing.T) {
	t.Parallel()
	d := newDamageable(t, 1)
	d.damage(func(content []byte) []byte {
		content[68] ^= 1 // in the first record
		return content
	}, "orders/*/*")
	d.start("--override", "log.cleanup.policy=compact", "--override", "log.cleaner.backoff.ms=1")
	d.produce(0) // begins a new segment: the last one is never compacted
	if p := d.expectDamage(0, 1)[0]; !strings.Contains(p.Message, "offset 0 has a wrong checksum") {
		t.Errorf("%+v", p)
	}
}

func TestDamageThatTheCoordinatorFindsIsReported(t *testing.T) {
	t.Parallel()
	d := newDamageable(t, 1)
	d.damage(func(content []byte) []byte {
		content[70] ^= 1 // in the first record
		return content
	}, "__cluster/__coordinator/*")
	d.start()
	if p := d.expectDamage(1, 0)[0]; p.Topic != declare.CoordinatorTopic {
		t.Errorf("%+v", p)
	}
}

// gauges is a MeterProvider that reads integer gauges with one attribute.
type gauges struct {
	noop.MeterProvider
	callbacks []metric.Callback
}

func (g *gauges) Meter(string, ...metric.MeterOption) metric.Meter { return gaugeMeter{gauges: g} }

// read returns the values by attribute.
func (g *gauges) read(name string) map[string]int64 {
	o := gaugeObserver{name: name, values: map[string]int64{}}
	for _, callback := range g.callbacks {
		callback(context.Background(), o)
	}
	return o.values
}

type gaugeMeter struct {
	noop.Meter
	gauges *gauges
}

type namedGauge struct {
	noop.Int64ObservableGauge
	name string
}

func (gaugeMeter) Int64ObservableGauge(name string, _ ...metric.Int64ObservableGaugeOption) (metric.Int64ObservableGauge, error) {
	return namedGauge{name: name}, nil
}

func (m gaugeMeter) RegisterCallback(callback metric.Callback, _ ...metric.Observable) (metric.Registration, error) {
	m.gauges.callbacks = append(m.gauges.callbacks, callback)
	return noop.Registration{}, nil
}

type gaugeObserver struct {
	embedded.Observer
	name   string
	values map[string]int64
}

func (gaugeObserver) ObserveFloat64(metric.Float64Observable, float64, ...metric.ObserveOption) {}

func (o gaugeObserver) ObserveInt64(gauge metric.Int64Observable, value int64, options ...metric.ObserveOption) {
	if named, is := gauge.(namedGauge); is && named.name == o.name {
		set := metric.NewObserveConfig(options).Attributes()
		key := ""
		if first, has := set.Get(0); has {
			key = first.Value.String()
		}
		o.values[key] = value
	}
}

func TestPendingRevocationIsAMetric(t *testing.T) {
	d := &damageable{t: t, dir: t.TempDir()}
	d.start()
	for kind, want := range map[declare.ProblemKind]int64{declare.RevocationPending: 1, declare.OtherProblem: 0} {
		d.SetProblems("test", []declare.Problem{{Kind: kind, Message: "one"}, {Kind: kind, Message: "two"}})
		if got := d.gauges.read("kaas.revocations.pending"); len(got) != 1 || got[""] != want {
			t.Errorf("%s: %v, want %d", kind, got, want)
		}
	}
}
