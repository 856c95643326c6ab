package clients

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	kafka "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// Every client reads from a mirror topic with gaps what the source has, and cannot write to it.
func TestMirrorTopicForEachClient(t *testing.T) {
	testtier.Nightly(t)
	t.Parallel()
	harness.NeedKaas(t)
	source := harness.Start(t, harness.Options{Overrides: eager, Decodes: compacting})
	address := harness.Start(t, harness.Options{Overrides: atOnce, Decodes: compacting}).Bootstrap()
	l := logWithGaps(t, source)
	mirrorcli.Create(t, source.Bootstrap(), address).AwaitTopic(l.topic, "mirroring")

	for name, write := range refusedWriters(address, l.topic) {
		t.Run("write/"+name, func(t *testing.T) {
			if got := write(t); !policyViolation.MatchString(got) {
				t.Errorf("the application gets no policy violation, but %q", got)
			}
		})
	}
	for _, level := range []struct {
		name    string
		readers []topicReader
		want    []record
	}{
		{"read_committed", append(committedReaders(), committedScripts()...), l.visible()},
		{"read_uncommitted", uncommittedReaders(), l.stored(false)},
		// These know no transactions, and deliver markers as records.
		{"with markers", defaultReaders(kafkaGoClient(), kafkaPythonClient(), kafkaJSClient()), l.stored(true)},
	} {
		for _, reader := range level.readers {
			t.Run(level.name+"/"+reader.name, func(t *testing.T) {
				compare(t, reader.read(t, address, l.topic, len(level.want)), level.want)
			})
		}
	}
	if end := endOffset(t, address, l.topic, 0); end != l.end {
		t.Errorf("the mirror topic ends at offset %d, want %d", end, l.end)
	}
}

// logWithGaps has gaps at its start, between batches and inside a transaction. It ends with the
// delete policy, so that no compaction on the target removes the fillers.
func logWithGaps(t *testing.T, source *harness.Broker) *rawLog {
	l := newRawLog(t, source, "gaps", time.Now().UnixMilli(), "segment.bytes", strconv.Itoa(compactedSegment), "min.cleanable.dirty.ratio", "0")
	for i := range 5 {
		l.data("", batch.None, "old=1", "old=2")
		l.data("t1", batch.Gzip, fmt.Sprintf("committed-%d=1", i))
		l.data("", batch.None, "old=3")
		l.data("", batch.None, "old=4", fmt.Sprintf("plain-%d=1", i))
	}
	l.finish("t1", true)
	l.roll(compactedSegment)
	l.configure("cleanup.policy", "compact")
	harness.Eventually(t, time.Minute, func() error {
		if n := l.repeated(); n > 0 {
			return fmt.Errorf("%d records are not compacted", n)
		}
		return nil
	})
	l.configure("cleanup.policy", "delete")
	l.data("t1", batch.None, "a=aborted")
	l.data("t2", batch.Gzip, "b=1")
	l.finish("t1", false)
	l.finish("t2", true)
	l.data("", batch.None, "last=1")
	return l
}

// stored returns all records, also aborted ones.
func (l *rawLog) stored(markers bool) (records []record) {
	l.t.Helper()
	batches, _ := l.batches(false)
	for _, b := range slices.DeleteFunc(batches, func(b batch.Batch) bool { return b.Control() && !markers }) {
		for r, err := range b.Records(nil, batch.SiteTool, 0) {
			if err != nil {
				l.t.Fatal(err)
			}
			records = append(records, record{Key: string(r.Key), Value: string(r.Value)})
		}
	}
	return records
}

func defaultReaders(clients ...client) (readers []topicReader) {
	for _, c := range clients {
		readers = append(readers, topicReader{c.name, c.consume})
	}
	return readers
}

func (s script) reader(verb string, arguments ...string) topicReader {
	return topicReader{s.name, func(t *testing.T, address, topic string, count int) []record {
		return s.read(t, verb, address, topic, count, arguments...)
	}}
}

func committedScripts() []topicReader {
	return []topicReader{confluentScript().reader("consume", "isolation.level=read_committed"), kafkaJSScript().reader("group", "group=kafkajs")}
}

func uncommittedReaders() []topicReader {
	const level = "isolation.level=read_uncommitted"
	return append(defaultReaders(franzClient(), saramaClient(), consoleClient(java37), consoleClient(java43)),
		confluentScript().reader("consume", level),
		topicReader{"kcat", func(t *testing.T, address, topic string, _ int) []record {
			return fromTabSeparated(t, kcat(t, address, "-C", "-t", topic, "-o", "beginning", "-e", "-X", level, "-f", "%k\t%s\n", "-q").Run(t))
		}})
}

var policyViolation = regexp.MustCompile(`(?i)policy.?violation|configured policy`)

// refusedWriters send one record with default retries, and return the error that the application
// gets. The timeouts are below the clients' delivery timeouts.
func refusedWriters(address, topic string) map[string]func(*testing.T) string {
	program := func(t *testing.T, command harness.Command, input string, arguments ...string) string {
		command.Input, command.Timeout, command.Arguments = input+"\n", time.Minute, append(command.Arguments, arguments...)
		result := command.Try(t)
		if result.Status == 0 {
			t.Error("the producer has succeeded")
		}
		return strings.TrimSpace(result.Errors)
	}
	franz := func(t *testing.T, producer *kgo.Client) string {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		return fmt.Sprint(producer.ProduceSync(ctx, &kgo.Record{Topic: topic}).FirstErr())
	}
	writers := map[string]func(*testing.T) string{
		"kcat":     func(t *testing.T) string { return program(t, kcat(t, address), "v", "-P", "-t", topic) },
		"franz-go": func(t *testing.T) string { return franz(t, newFranz(t, address)) },
		"franz-go in a transaction": func(t *testing.T) string {
			producer := newFranz(t, address, kgo.TransactionalID("refused"))
			if err := producer.BeginTransaction(); err != nil {
				t.Fatal(err)
			}
			return franz(t, producer)
		},
		"sarama": func(t *testing.T) string {
			producer, err := sarama.NewSyncProducer([]string{address}, saramaConfig(sarama.DefaultVersion))
			if err != nil {
				t.Fatal(err)
			}
			defer producer.Close()
			_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: topic})
			return fmt.Sprint(err)
		},
		"kafka-go": func(t *testing.T) string {
			writer := kafka.Writer{Addr: kafka.TCP(address), Topic: topic, RequiredAcks: kafka.RequireAll, BatchSize: 1, Transport: &kafka.Transport{}}
			defer writer.Close()
			return fmt.Sprint(writer.WriteMessages(t.Context(), kafka.Message{}))
		},
	}
	for _, s := range []script{confluentScript(), kafkaPythonScript(), kafkaJSScript()} {
		writers[s.name] = func(t *testing.T) string {
			return program(t, s.command(t), `{"key": "k", "value": "v"}`, "produce", "bootstrap="+address, "topic="+topic)
		}
	}
	for _, version := range []string{java37, java43} {
		writers["java-"+version] = func(t *testing.T) string {
			return program(t, harness.Java(t, version, "Writer"), "k\tv", "bootstrap.servers="+address, "topic="+topic)
		}
	}
	return writers
}
