package broker_test

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

const (
	sourceProperties = "bootstrap.servers=10.1.1.1:9092\n"
	mirrorName       = "old"
)

// mirrored is a cluster and a source with the topics in and out, of one partition and three records
// each.
type mirrored struct {
	*fixture

	at             *node // gets the requests
	source         *node
	there          *kgo.Client
	holdFetch      atomic.Bool                         // the source leaves fetches unanswered
	editAnswer     atomic.Pointer[func(kmsg.Response)] // changes the source's responses
	sourceSettings []string
	limitAPI       func(*protocol.API) // applies when the source starts
}

// playMirrored runs a single broker, or a cluster of more.
func playMirrored(t *testing.T, brokers int, play func(m *mirrored), overrides ...string) {
	t.Helper()
	new(mirrored).play(t, brokers, play, overrides...)
}

func (m *mirrored) play(t *testing.T, brokers int, play func(m *mirrored), overrides ...string) {
	t.Helper()
	playCluster(t, brokers, func(f *fixture) {
		f.options.Single, f.overrides = brokers == 1, append(overrides, "kaas.mirror.allowed.networks=10.1.1.0/24")
	}, func(f *fixture) {
		m.fixture, m.at = f, f.nodes[brokers-1]
		m.startSource()
		defer m.source.process.Terminate()
		m.there = f.client(m.source, kgo.RecordPartitioner(kgo.ManualPartitioner()))
		defer m.there.Close()
		for _, topic := range []string{"in", "out"} {
			m.createThere(topic, nil)
			m.write(topic, 3)
		}
		play(m)
	})
}

// startSource starts an empty source, always at the same address.
func (m *mirrored) startSource() {
	source := testcluster.New(m.t, testcluster.Options{
		Brokers: 1, Single: true, Beside: m.Cluster, Settings: append([]string{"log.retention.hours=1"}, m.sourceSettings...),
		Adjust: func(_ *testcluster.Process, o *broker.Options) { o.WrapAPI = m.intercept },
	})
	p := source.StartBroker(1)
	must.Succeed(m.t, p.AwaitOpen(m.t.Context()))
	m.source = &node{Broker: p.Broker(), process: p, parts: broker.PartsOf(p.Broker())}
}

func (m *mirrored) intercept(served protocol.API) protocol.API {
	if m.limitAPI != nil {
		m.limitAPI(&served)
	}
	start := served.Start
	served.Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
		finish := start(ctx, r)
		return func(ctx context.Context) (protocol.Reply, error) {
			reply, err := finish(ctx)
			for served.Key == kmsg.Fetch.Int16() && m.holdFetch.Load() && ctx.Err() == nil {
				time.Sleep(time.Second)
			}
			if edit := m.editAnswer.Load(); edit != nil {
				(*edit)(reply.Message)
			}
			return reply, err
		}
	}
	return served
}

func (m *mirrored) edit(answer func(kmsg.Response)) { m.editAnswer.Store(&answer) }

func (m *mirrored) createThere(topic string, settings map[string]string) {
	m.t.Helper()
	must.Succeed(m.t, m.source.CreateTopic(m.t.Context(), topic, 1, settings))
}

// write produces on the source.
func (m *mirrored) write(topic string, records int) {
	m.t.Helper()
	for range records {
		must.Succeed(m.t, m.there.ProduceSync(m.t.Context(), &kgo.Record{Topic: topic}).FirstErr())
	}
}

func (m *mirrored) writeHere(topic string) (*kgo.Record, error) {
	client := m.client(m.at)
	defer client.Close()
	return client.ProduceSync(m.t.Context(), &kgo.Record{Topic: topic}).First()
}

func (m *mirrored) expectNextOffset(topic string, want int64) {
	m.t.Helper()
	if record, err := m.writeHere(topic); err != nil || record.Offset != want {
		m.t.Fatalf("wrote to %s at offset %d with error %v, want offset %d", topic, record.Offset, err, want)
	}
}

// commit sets the offset of the group app in the topic in.
func (m *mirrored) commit(at *node, position int64) {
	m.t.Helper()
	client := m.client(at)
	defer client.Close()
	var offsets kadm.Offsets
	offsets.AddOffset("in", 0, position, -1)
	must.Succeed(m.t, kadm.NewClient(client).CommitAllOffsets(m.t.Context(), "app", offsets))
}

func (m *mirrored) expectCommitted(want int64) {
	m.t.Helper()
	client := m.client(m.at)
	defer client.Close()
	offsets, err := kadm.NewClient(client).FetchOffsets(m.t.Context(), "app")
	if got := offsets["in"][0].At; err != nil || got != want {
		m.t.Fatalf("the group has offset %d and error %v, want offset %d", got, err, want)
	}
}

// change sets keys, given as names and values in turn.
func (m *mirrored) change(pairs ...string) error {
	keys := map[string]string{}
	for pair := range slices.Chunk(pairs, 2) {
		keys[pair[0]] = pair[1]
	}
	_, err := operate(m.fixture, m.at, adminapi.OpChangeMirror, adminapi.MirrorChange{Name: mirrorName, Keys: keys})
	return err
}

func (m *mirrored) tryCreate(pairs ...string) error {
	return m.change(append([]string{adminapi.KeyCreate, "true", adminapi.KeySource, sourceProperties}, pairs...)...)
}

func (m *mirrored) create(pairs ...string) {
	m.t.Helper()
	must.Succeed(m.t, m.tryCreate(pairs...))
	m.awaitTopic("in", adminapi.StateMirroring, "")
	m.awaitTopic("out", adminapi.StateMirroring, "")
}

func (m *mirrored) status() (adminapi.MirrorStatus, error) {
	all, err := operate(m.fixture, m.at, adminapi.OpDescribeMirrors, adminapi.MirrorQuery{Name: mirrorName})
	if err != nil {
		return adminapi.MirrorStatus{}, err
	}
	return all[0], nil
}

func (m *mirrored) await(holds func(adminapi.MirrorStatus) bool) adminapi.MirrorStatus {
	m.t.Helper()
	for began := time.Now(); ; time.Sleep(250 * time.Millisecond) {
		status, err := m.status()
		if err == nil && holds(status) {
			return status
		}
		if time.Since(began) > 90*time.Second {
			m.t.Fatalf("still %+v, error %v", status, err)
		}
	}
}

func (m *mirrored) awaitTopic(name string, state adminapi.MirrorState, note string) (found adminapi.MirrorTopic) {
	m.t.Helper()
	m.await(func(s adminapi.MirrorStatus) bool {
		return slices.ContainsFunc(s.Topics, func(t adminapi.MirrorTopic) bool {
			found = t
			return t.Name == name && t.State == state && strings.Contains(t.Note, note)
		})
	})
	return found
}

func (m *mirrored) awaitGroup(state adminapi.GroupState) {
	m.t.Helper()
	m.await(func(s adminapi.MirrorStatus) bool { return len(s.Groups) == 1 && s.Groups[0].State == state })
}

func (m *mirrored) topicHere(name string) *catalog.Topic {
	topic, _ := m.at.parts.Catalog.Snapshot().ByName(name)
	return topic
}

func (m *mirrored) deleteTopic(at *node, name string) {
	m.t.Helper()
	topic, _ := at.parts.Catalog.Snapshot().ByName(name)
	must.Succeed(m.t, at.parts.Cluster.Topics().DeleteTopics(m.t.Context(), []uuid.UUID{topic.ID})[0])
}
