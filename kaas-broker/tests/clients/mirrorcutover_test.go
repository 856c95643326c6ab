package clients

import (
	"fmt"
	"io"
	"net"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
)

// migration is an Apache Kafka, and the kaas that will replace it.
type migration struct {
	t              *testing.T
	source, target *harness.Broker
}

func newMigration(t *testing.T) migration {
	t.Helper()
	testtier.Soak(t)
	harness.NeedKaas(t)
	return migration{
		t:      t,
		source: harness.StartApache(t, harness.Options{KafkaVersion: java43, Overrides: inTransactions}),
		// Kafka 4 limits timestamps by default. The promoted topics keep that limit.
		target: harness.Start(t, harness.Options{Overrides: inTransactions, Decodes: []string{"compaction"}}),
	}
}

func (m migration) start() mirrorcli.Mirror {
	m.t.Helper()
	return mirrorcli.Create(m.t, m.source.Bootstrap(), m.target.Bootstrap())
}

// An exactly-once word count moves without its local state. It restores its counts from the
// mirrored changelog, and continues at its offsets.
func TestMirrorCutoverOfStreams(t *testing.T) {
	m := newMigration(t)
	w := newWordCount(t, m.source, "processing.guarantee=exactly_once_v2", "repartition.purge.interval.ms=200")
	w.start()
	w.write(200)
	w.judge()
	mirror := m.start()
	w.write(200)
	w.stop()
	w.write(200)
	mirror.Run("promote", "--all")
	m.source.Kill(t)

	w.streams = w.twin()
	w.broker, w.producer = m.target, newFranz(t, m.target.Bootstrap())
	w.command.Arguments = append(w.command.Arguments, "bootstrap.servers="+m.target.Bootstrap())
	w.start()
	w.write(200)
	w.judge()
	w.stop()
}

// A new worker finds its connectors and their positions on the target, and repeats no line.
func TestMirrorCutoverOfConnect(t *testing.T) {
	m := newMigration(t)
	in, out := &textFile{t: t, path: filepath.Join(t.TempDir(), "in"), prefix: "line"}, filepath.Join(t.TempDir(), "out")
	in.grow(100)
	createTopic(t, m.source.Bootstrap(), "lines", 1)
	worker := newConnectWorker(t, m.source.Bootstrap())
	worker.start()
	worker.connect("source", map[string]string{"connector.class": "FileStreamSource", "file": in.path, "topic": "lines"})
	worker.connect("sink", map[string]string{"connector.class": "FileStreamSink", "file": out, "topics": "lines"})
	mirror := m.start()
	in.grow(100)
	in.awaitCopy(out)
	worker.process.Terminate(t, time.Minute)
	before := len(in.awaitCopy(out))
	mirror.Run("promote", "--all")
	m.source.Kill(t)

	in.grow(100)
	newConnectWorker(t, m.target.Bootstrap()).start()
	if added := len(in.awaitCopy(out)) - before; added != 100 {
		t.Errorf("%d lines were copied after the cutover, want 100", added)
	}
}

// application is a producer and a consumer of one client library, with a topic of their own.
type application struct {
	t         *testing.T
	name      string // of the library, the topic and the group
	writer    sender
	sent      []record
	read      atomic.Int64 // the next offset
	committed atomic.Int64
}

// newApplications creates topics on the source, and starts producers with another bootstrap server.
func newApplications(t *testing.T, source, bootstrap string, names ...string) (apps []*application) {
	for _, p := range pairs(t) {
		if slices.Contains(names, p.name) {
			createTopic(t, source, p.name, 1)
			apps = append(apps, &application{t: t, name: p.name, writer: p.write(t, bootstrap, p.name)})
		}
	}
	return apps
}

func (a *application) send(count int) {
	a.t.Helper()
	for range count {
		r := record{Key: a.name, Value: fmt.Sprintf("%01000d", len(a.sent))}
		if err := a.writer.send(r); err != nil {
			a.t.Fatalf("%s: %v", a.name, err)
		}
		a.sent = append(a.sent, r)
	}
}

// consume starts a group member that skips no record and repeats no committed one. It may repeat
// others: the target refuses its commits until it has joined the group there.
func (a *application) consume(bootstrap string) {
	settings := []string{"topic=" + a.name, "group.id=" + a.name, "bootstrap.servers=" + bootstrap}
	hear := func(line string) {
		var offset int64
		if _, err := fmt.Sscanf(line, "record reader 0 %d", &offset); err == nil {
			if want := a.read.Swap(offset + 1); offset > want || offset < a.committed.Load() {
				a.t.Errorf("%s has read offset %d, want %d", a.name, offset, want)
			}
		}
	}
	if a.name != "librdkafka" {
		harness.Launch(a.t, harness.Java(a.t, java43, "Members", settings...), hear).Say(a.t, "start", "reader")
		return
	}
	command := python("confluent_member.py")(a.t)
	command.Arguments = slices.Concat(command.Arguments, []string{"reader"}, settings)
	harness.Launch(a.t, command, hear)
}

func (a *application) awaitCommit(address string) {
	a.t.Helper()
	client := newFranz(a.t, address)
	defer client.Close()
	harness.Eventually(a.t, mirrorcli.Timeout, func() error {
		offsets, err := committedOffsets(a.t.Context(), client, a.name, a.name)
		if want := int64(len(a.sent)); err == nil && (offsets[0] != want || a.read.Load() != want) {
			return fmt.Errorf("%s has read %d and committed %d of %d records", a.name, a.read.Load(), offsets[0], want)
		}
		return err
	})
	a.committed.Store(int64(len(a.sent)))
}

// finish checks that the topic has each record once and in order.
func (a *application) finish(address string) {
	a.t.Helper()
	if err := a.writer.finish(); err != nil {
		a.t.Errorf("%s: %v", a.name, err)
	}
	compare(a.t, franzConsume(a.t, address, a.name, int(endOffset(a.t, address, a.name, 0))), a.sent)
}

// Clients that can bootstrap again move without a restart, when their bootstrap name leads to kaas
// and the source refuses connections.
func TestMirrorCutoverOfRunningClients(t *testing.T) {
	m := newMigration(t)
	var current atomic.Pointer[harness.Broker]
	current.Store(m.source)
	bootstrap := forward(t, &current)
	apps := newApplications(t, m.source.Bootstrap(), bootstrap, "java-"+java43, "librdkafka")
	for _, a := range apps {
		a.consume(bootstrap)
		a.send(100)
		a.awaitCommit(m.source.Bootstrap())
	}
	m.start().Run("promote", "--all")
	current.Store(m.target)
	m.source.Kill(t)
	for _, a := range apps {
		a.send(100)
	}
	for _, a := range apps {
		a.awaitCommit(m.target.Bootstrap())
		a.finish(m.target.Bootstrap())
	}
}

// Producers that start during a promotion retry with several batches in flight. None of those may
// overtake an earlier one when the topic becomes writable.
func TestMirrorPromotionKeepsProducersInOrder(t *testing.T) {
	testtier.Soak(t)
	harness.NeedKaas(t)
	source, target := harness.Start(t, harness.Options{}).Bootstrap(), harness.Start(t, harness.Options{}).Bootstrap()
	apps := newApplications(t, source, target, "java-"+java37, "java-"+java43, "librdkafka", "franz-go")
	mirror := mirrorcli.Create(t, source, target)
	promotion := harness.Launch(t, mirror.Command("promote", "--all"), nil)
	mirror.AwaitTopic(apps[0].name, "promoting")
	for deadline := time.Now().Add(mirrorcli.Timeout); !promotion.Left() && time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		for _, a := range apps {
			a.send(1)
		}
	}
	promotion.Wait(t, time.Second)
	promotion.Succeeded(t)
	for _, a := range apps {
		a.finish(target)
	}
}

// forward stands in for a DNS name: it returns an address that leads to the current broker.
func forward(t *testing.T, current *atomic.Pointer[harness.Broker]) string {
	listener, err := net.Listen("tcp", harness.FreeAddress(t))
	if err != nil {
		t.Fatal(err)
	}
	var relays sync.WaitGroup
	t.Cleanup(func() {
		listener.Close()
		relays.Wait()
	})
	relay := func(to, from net.Conn) {
		io.Copy(to, from)
		to.Close()
	}
	relays.Go(func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			broker, err := net.Dial("tcp", current.Load().Bootstrap())
			if err != nil {
				client.Close()
				continue
			}
			relays.Go(func() { relay(broker, client) })
			relays.Go(func() { relay(client, broker) })
		}
	})
	return listener.Addr().String()
}
