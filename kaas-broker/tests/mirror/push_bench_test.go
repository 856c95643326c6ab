package mirror

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/launch"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

const (
	benchRecordBytes = 1000
	backlogRecords   = 300_000
	backlogs         = 3    // Kafka's compiler still competes with the first
	followRate       = 2000 // records per second
	followSeconds    = 5
)

// largeBatches tune MirrorMaker, whose default batches hold it back.
const largeBatches = "\nkafka.producer.batch.size=131072\nkafka.producer.buffer.memory=134217728"

// mirrorMakerSettings have a session that outlasts a pause.
const mirrorMakerSettings = `clusters=kaas,kafka
kaas.bootstrap.servers=%s
kafka.bootstrap.servers=%s
kaas->kafka.enabled=true
kaas->kafka.topics=%s
tasks.max=1
replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
kaas.consumer.isolation.level=read_committed
offset-syncs.topic.location=target
emit.heartbeats.enabled=false
emit.checkpoints.enabled=false
sync.topic.acls.enabled=false
sync.topic.configs.enabled=false
replication.factor=1
checkpoints.topic.replication.factor=1
heartbeats.topic.replication.factor=1
offset-syncs.topic.replication.factor=1
config.storage.replication.factor=1
offset.storage.replication.factor=1
status.storage.replication.factor=1
plugin.discovery=service_load
session.timeout.ms=120000`

// BenchmarkPush copies backlogs from kaas to one Kafka broker, with kaas mirror push and with
// MirrorMaker 2. Each copier is warmed up, and frozen while a backlog is written. The rate is the
// median. Run it with -benchtime 1x.
func BenchmarkPush(b *testing.B) {
	harness.NeedKaas(b)
	tools := harness.ShellTools(b, harness.Java43)
	kaas := harness.Start(b, harness.Options{}).Bootstrap()
	kafka := harness.StartApache(b, harness.Options{KafkaVersion: harness.Java43, Overrides: map[string]string{
		"log.flush.interval.messages": "1000000000", "log.index.size.max.bytes": "100000",
	}}).Bootstrap()
	for _, partitions := range []int32{16, 1000} {
		b.Run(fmt.Sprintf("partitions=%d/push", partitions), func(b *testing.B) {
			c := newBenchCopy(b, kaas, kafka, fmt.Sprint("push", partitions), partitions)
			c.measure(exec.Command(harness.Binary(b), "mirror", "push", "--follow", "-b", kaas, "--topics", c.topic,
				"--target-config", mirrorcli.Properties(b, "bootstrap.servers="+kafka)))
		})
		for _, maker := range []struct{ name, settings string }{{"MirrorMaker", ""}, {"tuned", largeBatches}} {
			b.Run(fmt.Sprintf("partitions=%d/%s", partitions, maker.name), func(b *testing.B) {
				c := newBenchCopy(b, kaas, kafka, fmt.Sprint(maker.name, partitions), partitions)
				settings := mirrorcli.Properties(b, fmt.Sprintf(mirrorMakerSettings, kaas, kafka, c.topic)+maker.settings)
				command := exec.Command(filepath.Join(tools, "connect-mirror-maker.sh"), settings)
				command.Env = append(os.Environ(), "KAFKA_HEAP=1g")
				c.measure(command)
			})
		}
	}
}

// benchCopy is one topic in both clusters.
type benchCopy struct {
	*testing.B

	topic, target string
	kaas, kafka   *kgo.Client
	values        []byte
	records       int64
}

func newBenchCopy(b *testing.B, kaas, kafka, topic string, partitions int32) *benchCopy {
	c := &benchCopy{B: b, topic: topic, target: kafka, values: make([]byte, 1<<20)}
	_, _ = rand.NewChaCha8([32]byte{}).Read(c.values)
	c.kaas, c.kafka = c.connect(kaas), c.connect(kafka)
	for _, client := range []*kgo.Client{c.kaas, c.kafka} {
		_, err := kadm.NewClient(client).CreateTopic(b.Context(), partitions, 1, nil, topic)
		must.Succeed(c.B, err)
	}
	return c
}

func (c *benchCopy) connect(address string, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(address), kgo.DefaultProduceTopic(c.topic), kgo.UnknownTopicRetries(-1),
		kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MaxBufferedRecords(50_000))...)
	must.Succeed(c.B, err)
	c.Cleanup(client.Close)
	return client
}

func (c *benchCopy) produce(count int) {
	for range count {
		c.records++
		value := c.values[c.records%int64(len(c.values)-benchRecordBytes):][:benchRecordBytes]
		c.kaas.Produce(c.Context(), &kgo.Record{Value: value}, func(_ *kgo.Record, err error) {
			if err != nil {
				c.Error(err)
			}
		})
	}
}

func (c *benchCopy) awaitCopy() {
	must.Succeed(c.B, c.kaas.Flush(c.Context()))
	for deadline := time.Now().Add(5 * time.Minute); ; time.Sleep(50 * time.Millisecond) {
		ends, err := kadm.NewClient(c.kafka).ListEndOffsets(c.Context(), c.topic)
		var copied int64
		if ends.Each(func(o kadm.ListedOffset) { copied += o.Offset }); copied >= c.records {
			return
		} else if time.Now().After(deadline) {
			c.Fatalf("%d of %d records are copied: %v", copied, c.records, err)
		}
	}
}

func (c *benchCopy) measure(command *exec.Cmd) {
	c.produce(backlogRecords)
	must.Succeed(c.B, c.kaas.Flush(c.Context()))
	copier, err := launch.Start(command, filepath.Join(c.TempDir(), "log"))
	must.Succeed(c.B, err)
	defer copier.End(syscall.SIGKILL)
	c.awaitCopy()

	const megabytes = backlogRecords * benchRecordBytes / 1e6
	var rates []float64
	before := c.cpuSeconds(copier.PID())
	for range backlogs {
		must.Succeed(c.B, copier.Signal(syscall.SIGSTOP))
		c.produce(backlogRecords)
		must.Succeed(c.B, c.kaas.Flush(c.Context()))
		began := time.Now()
		must.Succeed(c.B, copier.Signal(syscall.SIGCONT))
		c.awaitCopy()
		rates = append(rates, megabytes/time.Since(began).Seconds())
	}
	c.Logf("MB/s: %.0f", rates)
	slices.Sort(rates)
	c.ReportMetric(rates[backlogs/2], "MB/s")
	c.ReportMetric((c.cpuSeconds(copier.PID())-before)/(backlogs*megabytes)*1000, "CPU-s/GB")

	lags := c.follow()
	c.ReportMetric(float64(lags[len(lags)/2].Milliseconds()), "lag-p50-ms")
	c.ReportMetric(float64(lags[len(lags)*99/100].Milliseconds()), "lag-p99-ms")
	var peak float64
	_, status, _ := strings.Cut(c.procFile(copier.PID(), "status"), "VmHWM:")
	_, err = fmt.Sscan(status, &peak)
	must.Succeed(c.B, err)
	c.ReportMetric(peak/1000, "peak-MB")
	c.ReportMetric(0, "ns/op")
}

// follow returns the sorted times from Produce on kaas until a consumer of Kafka has the record.
func (c *benchCopy) follow() (lags []time.Duration) {
	ends, err := kadm.NewClient(c.kafka).ListEndOffsets(c.Context(), c.topic)
	must.Succeed(c.B, err)
	consumer := c.connect(c.target, kgo.ConsumePartitions(ends.KOffsets()))
	ctx, cancel := context.WithTimeout(c.Context(), mirrorcli.Timeout)
	defer cancel()
	done := make(chan struct{})
	go func() {
		defer close(done)
		for len(lags) < followRate*followSeconds && ctx.Err() == nil {
			consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) { lags = append(lags, time.Since(r.Timestamp)) })
		}
	}()
	const perSecond = 50
	for began, tick := time.Now(), 0; tick < perSecond*followSeconds; tick++ {
		time.Sleep(time.Until(began.Add(time.Duration(tick) * time.Second / perSecond)))
		c.produce(followRate / perSecond)
	}
	<-done
	must.Succeed(c.B, ctx.Err())
	slices.Sort(lags)
	return lags
}

func (c *benchCopy) procFile(pid int, name string) string {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, name))
	must.Succeed(c.B, err)
	return string(text)
}

func (c *benchCopy) cpuSeconds(pid int) float64 {
	_, stat, _ := strings.Cut(c.procFile(pid, "stat"), ") ")
	var user, system float64
	_, err := fmt.Sscan(strings.Join(strings.Fields(stat)[11:13], " "), &user, &system)
	must.Succeed(c.B, err)
	return (user + system) / 100
}
