package clients

import (
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
)

// An exactly-once word count moves to kaas without its local state. It returns to the state that it
// has left on Kafka, whose checkpoint is right only if the changelog has kept its offsets.
func TestMirrorPushOfStreams(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	for _, version := range []string{java43, java37} {
		t.Run(version, func(t *testing.T) {
			kafka := harness.StartApache(t, harness.Options{KafkaVersion: version, Overrides: inTransactions})
			kaas := harness.Start(t, harness.Options{Overrides: inTransactions, Decodes: []string{"compaction", "timestamp-lookup"}})
			w := newWordCount(t, kafka, "processing.guarantee=exactly_once_v2", "repartition.purge.interval.ms=200",
				"num.stream.threads=1", "producer.transaction.timeout.ms=60000")
			w.startPatiently()
			w.write(200)
			w.judge()
			w.stop()
			w.write(100)
			mirrorcli.Create(t, kafka.Bootstrap(), kaas.Bootstrap()).Run("promote", "--all")

			onKafka := w.streams
			w.streams = w.twin()
			w.broker, w.producer = kaas, newFranz(t, kaas.Bootstrap())
			w.command.Arguments = append(w.command.Arguments, "bootstrap.servers="+kaas.Bootstrap())
			w.startPatiently()
			w.write(200)
			w.judge()
			w.write(200) // it stops in the middle of these
			w.stop()
			w.write(100)
			awaitEmptyGroup(t, kafka.Bootstrap(), w.topic)
			t.Log(pushCommand(t, kaas.Bootstrap(), kafka.Bootstrap()).Run(t))
			kaas.Kill(t)

			w.streams = onKafka
			w.startPatiently()
			w.write(200)
			w.judge()
			w.stop()
		})
	}
}

// awaitEmptyGroup waits for the session timeout of a stopped Kafka Streams application, which does
// not leave its group.
func awaitEmptyGroup(t *testing.T, address, group string) {
	t.Helper()
	client, request := newFranz(t, address), kmsg.NewPtrDescribeGroupsRequest()
	request.Groups = []string{group}
	testwait.Until(t, 2*time.Minute, "the group is empty", func() bool {
		response, err := request.RequestWith(t.Context(), client)
		return err == nil && response.Groups[0].State == "Empty"
	})
}

// startPatiently allows for a machine that also runs Apache Kafka.
func (s *streams) startPatiently() {
	s.t.Helper()
	s.state = ""
	s.process = harness.Launch(s.t, s.command, s.hears)
	testwait.Until(s.t, 2*mirrorcli.Timeout, "the application runs", func() bool {
		s.mutex.Lock()
		defer s.mutex.Unlock()
		return s.state == "RUNNING"
	})
}

// Workers of Connect 4.3.1 move to kaas and back, as docs/migrate/connect.md says. Each finds the
// connectors and their positions, so no line is lost or repeated in the topic or in the sink's
// file.
func TestMirrorPushOfConnect(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	kafka := harness.StartApache(t, harness.Options{KafkaVersion: java43, Overrides: inTransactions}).Bootstrap()
	kaas := harness.Start(t, harness.Options{Overrides: inTransactions, Decodes: []string{"compaction", "timestamp-lookup"}})
	in, out := &textFile{t: t, path: filepath.Join(t.TempDir(), "in"), prefix: "line"}, filepath.Join(t.TempDir(), "out")
	work := func(address string, connectors map[string]map[string]string) {
		in.grow(100) // while no worker runs
		worker := newConnectWorker(t, address, "exactly.once.source.support=enabled", "consumer.isolation.level=read_committed",
			"session.timeout.ms=30000", "consumer.session.timeout.ms=30000")
		worker.command = shellTool(t, java43, "connect-distributed", worker.command.Arguments...)
		worker.process = harness.Launch(t, worker.command, nil)
		harness.Eventually(t, 4*mirrorcli.Timeout, func() error {
			_, err := worker.ask(http.MethodGet, "/connectors", nil)
			return err
		})
		for name, config := range connectors {
			worker.connect(name, config)
		}
		worker.awaitRunning("source")
		in.awaitCopy(out)
		in.grow(100)
		in.awaitCopy(out)
		worker.process.Terminate(t, time.Minute)
		if got := in.awaitCopy(out); len(got) != len(in.lines) {
			t.Fatalf("the sink has written %d lines, want %d", len(got), len(in.lines))
		}
	}
	createTopic(t, kafka, "lines", 1)
	work(kafka, map[string]map[string]string{
		"source": {"connector.class": "FileStreamSource", "file": in.path, "topic": "lines", "exactly.once.support": "required"},
		"sink":   {"connector.class": "FileStreamSink", "file": out, "topics": "lines"},
	})
	mirrorcli.Create(t, kafka, kaas.Bootstrap()).Run("promote", "connect-configs", "connect-offsets", "connect-status", "lines")
	work(kaas.Bootstrap(), nil)
	t.Log(pushCommand(t, kaas.Bootstrap(), kafka, "--topics", "connect-.*|lines").Run(t))
	kaas.Kill(t)
	work(kafka, nil)
}

func pushCommand(t *testing.T, kaas, kafka string, flags ...string) harness.Command {
	return harness.Command{Program: harness.Binary(t), Timeout: 5 * time.Minute, Arguments: append([]string{
		"mirror", "push", "-b", kaas, "--target-config", mirrorcli.Properties(t, "bootstrap.servers="+kafka),
	}, flags...)}
}
