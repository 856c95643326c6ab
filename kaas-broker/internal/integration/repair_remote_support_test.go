package integration_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.opentelemetry.io/otel/metric"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// drill has the single brokers of one cluster id on copies of a volume, in virtual time.
type drill struct {
	*testing.T

	network *memnet.Network
	hosts   int
	store   *remotetest.Fault
	metrics metric.MeterProvider
}

func runDrill(t *testing.T, play func(*drill)) {
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Minute) }) // lets abandoned connections end too
		play(&drill{T: t, network: memnet.New(), store: remotetest.NewFault(remote.NewFS(vfs.NewMem(0)), nil)})
	})
}

func (d *drill) options(volume vfs.FS, store remote.Store, arguments ...string) broker.Options {
	d.hosts++
	ip := fmt.Sprintf("10.9.0.%d", d.hosts)
	host := d.network.Host(ip)
	return broker.Options{
		Config: load(d.T, append([]string{
			"--health-addr", "off", "--listeners", "PLAINTEXT://" + ip + ":9092", "--data-dir", d.TempDir(), "--remote-storage", "s3://bucket",
			"--override", "kaas.cluster.id=MkU3OEVBNTcwNTJENDM2Qg", "--override", "kaas.storage.reserve.bytes=0",
			"--override", "log.retention.check.interval.ms=30000", "--override", "kaas.mirror.allowed.networks=10.9.0.0/24",
		}, arguments...)...),
		Memory: volume, Listen: host.Listen, Dial: host.Dial, MeterProvider: d.metrics,
		OpenRemoteStore: func(context.Context, string) (remote.Store, error) { return store, nil },
	}
}

func (d *drill) repair(volume vfs.FS, store remote.Store, mode repair.RemoteMode) (report string, err error) {
	err = testcluster.Repair(d.Context(), d.options(volume, store), mode, repair.Choices{}, func(line string) { report += line + "\n" })
	return report, err
}

func (d *drill) mustRepair(volume vfs.FS, mode repair.RemoteMode, lines ...string) {
	d.Helper()
	d.expectRepair(nil, volume, mode, lines)
}

func (d *drill) incompleteRepair(volume vfs.FS, mode repair.RemoteMode, lines ...string) {
	d.Helper()
	d.expectRepair(repair.ErrIncomplete, volume, mode, append(lines, "Left to do:\n  1. REQUIRED"))
}

func (d *drill) expectRepair(want error, volume vfs.FS, mode repair.RemoteMode, lines []string) {
	d.Helper()
	report, err := d.repair(volume, d.store, mode)
	if !errors.Is(err, want) {
		d.Fatalf("%v, want %v, after:\n%s", err, want, report)
	}
	for _, line := range lines {
		if !strings.Contains(report, line) {
			d.Errorf("the report lacks %q:\n%s", line, report)
		}
	}
}

// segments are the keys in the store, without the tokens.
func (d *drill) segments() (keys []string) {
	for object, err := range remote.All(d.Context(), d.store, "", "") {
		if must.Succeed(d.T, err); object.Size > 0 {
			keys = append(keys, object.Key)
		}
	}
	return keys
}

func (d *drill) expect(what string, got, want []string) {
	d.Helper()
	if len(want) == 0 || !slices.Equal(got, want) {
		d.Fatalf("%s:\n got %q\nwant %q", what, got, want)
	}
}

// drilled is a running broker.
type drilled struct {
	*drill

	broker *broker.Broker
	dial   kgo.Opt
	client *kgo.Client
	admin  *kadm.Client
	stop   func()
}

func (d *drill) start(volume vfs.FS, store remote.Store, arguments ...string) *drilled {
	d.Helper()
	o := d.options(volume, store, arguments...)
	b := &drilled{drill: d, broker: open(d.T, o), dial: kgo.Dialer(o.Dial)}
	stop := serve(d.T, b.broker)
	b.client = newClient(d.T, b.broker, b.dial, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	b.admin = kadm.NewClient(b.client)
	b.stop = func() {
		b.client.Close()
		must.Succeed(d.T, stop())
		must.Succeed(d.T, b.broker.Close())
	}
	time.Sleep(time.Second)
	return b
}

func (b *drilled) create(topic string, partitions int32) {
	b.Helper()
	must.Succeed(b.T, b.broker.CreateTopic(b.Context(), topic, partitions, map[string]string{
		"remote.storage.enable": "true", "local.retention.ms": "1000", "retention.ms": "86400000",
	}))
	b.client.PurgeTopicsFromClient(topic)
}

func (b *drilled) set(topic, key, value string) {
	b.Helper()
	results, err := b.admin.AlterTopicConfigs(b.Context(), []kadm.AlterConfig{{Name: key, Value: &value}}, topic)
	must.Succeed(b.T, err)
	must.Succeed(b.T, results[0].Err)
}

func (b *drilled) setting(topic, key string) string {
	b.Helper()
	results, err := b.admin.DescribeTopicConfigs(b.Context(), topic)
	must.Succeed(b.T, err)
	must.Succeed(b.T, results[0].Err)
	return *results[0].Configs[slices.IndexFunc(results[0].Configs, func(c kadm.Config) bool { return c.Key == key })].Value
}

func (b *drilled) write(topic string, partition int32, value string) {
	b.Helper()
	must.Succeed(b.T, b.client.ProduceSync(within(b.T), &kgo.Record{Topic: topic, Partition: partition, Value: []byte(value)}).FirstErr())
}

// tier writes a record, and waits until it has left the volume.
func (b *drilled) tier(topic string, partition int32, value string) {
	b.Helper()
	b.write(topic, partition, value)
	b.awaitTiered(topic, partition)
}

func (b *drilled) awaitTiered(topic string, partition int32) {
	b.Helper()
	for range 20 {
		time.Sleep(30 * time.Second)
		local, err := b.admin.ListLocalLogStartOffsets(b.Context(), topic)
		must.Succeed(b.T, err)
		end, err := b.admin.ListEndOffsets(b.Context(), topic)
		must.Succeed(b.T, err)
		if local[topic][partition].Offset == end[topic][partition].Offset {
			return
		}
	}
	b.Fatalf("%s-%d still has local records", topic, partition)
}

func (b *drilled) deleteRecords(topic string, before int64) {
	b.Helper()
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, before, -1)
	results, err := b.admin.DeleteRecords(b.Context(), offsets)
	must.Succeed(b.T, err)
	must.Succeed(b.T, results.Error())
}

func (b *drilled) delete(topic string) {
	b.Helper()
	_, err := b.admin.DeleteTopic(b.Context(), topic)
	must.Succeed(b.T, err)
}

// read returns the committed records, as "TOPIC-PARTITION@OFFSET VALUE".
func (b *drilled) read(topics ...string) (records []string) {
	consumer := newClient(b.T, b.broker, b.dial, kgo.ConsumeTopics(topics...), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer consumer.Close()
	for ctx := within(b.T); ctx.Err() == nil; {
		for _, r := range consumer.PollFetches(ctx).Records() {
			records = append(records, fmt.Sprintf("%s-%d@%d %s", r.Topic, r.Partition, r.Offset, r.Value))
		}
	}
	slices.Sort(records)
	return records
}
