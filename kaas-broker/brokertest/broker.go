package brokertest

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Broker is a broker that runs in this process, alone or in a [Cluster].
type Broker struct {
	*node

	t        reporter
	cluster  *Cluster // nil for a single broker
	borrowed bool     // from For
}

// node is the state that a Broker shares with the results of its For.
type node struct {
	id         int32
	settings   settings
	address    string
	memory     *vfs.Mem
	rules      rules
	files      fileHooks
	log        *testLog
	running    atomic.Pointer[run] // nil while it is stopped
	clusterID  string
	topicNames sync.Map // by topic id
}

// Start runs a broker on a free port of 127.0.0.1 until the test ends. It fails the test when that
// is not possible.
func Start(t testing.TB, options ...Option) *Broker {
	t.Helper()
	return start(t, options)
}

func start(t reporter, options []Option) *Broker {
	t.Helper()
	s := newSettings(t, options)
	b := &Broker{t: t, node: &node{settings: s, memory: vfs.NewMem(s.memory), log: newTestLog(t, s.verbose)}}
	t.Cleanup(b.cleanUp)
	b.startAnywhere()
	return b
}

func (b *Broker) cleanUp() {
	b.Stop()
	b.log.finish()
}

// ID is the broker's node id.
func (b *Broker) ID() int32 { return b.id }

// Addr is the broker's host:port. It stays the same over restarts.
func (b *Broker) Addr() string { return b.address }

// Bootstrap returns Addr as a list of bootstrap servers.
func (b *Broker) Bootstrap() []string { return []string{b.address} }

// ClusterID is the id that clients see; it stays the same over restarts.
func (b *Broker) ClusterID() string { return b.clusterID }

// CreateTopic creates a topic and waits until it can be used. config holds settings such as
// "cleanup.policy" under Kafka's names and may be nil. It fails the test when the topic cannot be
// created, for example because it exists.
func (b *Broker) CreateTopic(name string, partitions int32, config map[string]string) {
	b.t.Helper()
	if b.cluster != nil {
		b.cluster.CreateTopic(name, partitions, config)
		return
	}
	r := b.running.Load()
	if r == nil {
		b.t.Fatalf("create topic %s: the broker is stopped", name)
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if err := r.broker.CreateTopic(ctx, name, partitions, config); err != nil {
		b.t.Fatalf("%v", err)
	}
}

// Stop shuts the broker down gracefully: in a cluster it hands its partitions over, then it answers
// the requests in flight and closes its connections. Its files stay. Stopping a stopped broker does
// nothing.
func (b *Broker) Stop() {
	b.t.Helper()
	r := b.running.Swap(nil)
	if r == nil {
		return
	}
	r.stop()
	if err := <-r.ended; err != nil {
		b.t.Errorf("broker: %v", err)
	}
}

// Kill ends the broker as kill -9 does. Its connections and file calls stop at once: it answers no
// request in flight, hands no partition over and notifies no other broker. What it has written
// stays. Kill does not wait for the failover; [Cluster.Leader] does. Killing a stopped broker does
// nothing.
func (b *Broker) Kill() {
	b.t.Helper()
	kill(b)
}

// kill cuts all of these brokers off before it waits for any.
func kill(brokers ...*Broker) {
	for _, b := range brokers {
		b.t.Helper()
		if r := b.running.Swap(nil); r != nil {
			if err := r.cutOff(); err != nil {
				b.t.Errorf("broker %d: %v", b.id, err)
			}
			defer r.reap(b.cluster != nil)
		}
	}
}

// Start runs a stopped or killed broker again, on the same address and files. In a cluster it
// returns when the broker is ready and all others list it.
func (b *Broker) Start() {
	b.t.Helper()
	if b.running.Load() != nil {
		b.t.Fatalf("start broker: it runs")
	}
	if err := b.start(); err != nil {
		b.t.Fatalf("start broker: %v", err)
	}
	if b.cluster != nil {
		b.cluster.awaitJoined(b)
	}
}

// Restart is Stop and Start.
func (b *Broker) Restart() {
	b.t.Helper()
	b.Stop()
	b.Start()
}
