package broker_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// testPartitions is the size of the topic orders.
const testPartitions = 6

// maxNode is the highest node id that a test uses.
const maxNode = 5

// fixture is a testcluster.Cluster whose brokers a test can look into. They start one after the
// other, so that broker 1 is the first controller.
type fixture struct {
	*testcluster.Cluster
	t     *testing.T
	nodes []*node // in the order of their starts, also those that have ended

	// These take effect when the cluster is created.
	options testcluster.Options

	// These take effect whenever a broker starts.
	overrides []string // settings, each as KEY=VALUE
	flags     []string
	adjust    func(*testcluster.Process, *broker.Options) // may be nil

	starting *node
	faults   [maxNode + 1]atomic.Pointer[vfs.Hook] // by node, see disturb
	cuts     map[[2]string]func()                  // by the addresses of both ends, see cut
	blocked  sync.WaitGroup                        // ends before the brokers stop
}

// node is one process of a broker.
type node struct {
	*broker.Broker
	process *testcluster.Process
	parts   broker.Parts
	term    atomic.Pointer[broker.Term]  // its latest as controller
	served  map[int16]protocol.StartFunc // by API key
}

func (n *node) id() int32 { return n.parts.Config.BrokerID }

func (n *node) member() *cluster.Member { return n.parts.Cluster.(*cluster.Member) }

// playCluster runs a test on a cluster that has settled and has the topic orders. prepare, which
// may be nil, runs before the cluster is created.
func playCluster(t *testing.T, brokers int, prepare, play func(f *fixture)) {
	t.Helper()
	playStarted(t, brokers, prepare, func(f *fixture) {
		time.Sleep(5 * time.Second)
		must.Succeed(f.t, f.nodes[0].CreateTopic(f.t.Context(), "orders", testPartitions, nil))
		time.Sleep(20 * time.Second)
		play(f)
	})
}

// playStarted is playCluster without a topic, and begins as soon as the last broker is open.
func playStarted(t *testing.T, brokers int, prepare, play func(f *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t, cuts: map[[2]string]func(){}}
		f.options.Settings = []string{"kaas.storage.reserve.bytes=65536"}
		f.options.Adjust = f.configure
		if prepare != nil {
			prepare(f)
		}
		f.Cluster = testcluster.New(t, f.options)
		defer f.End()
		defer f.blocked.Wait()
		for range brokers {
			f.start()
		}
		play(f)
	})
}

// start starts a broker with the next node id, and waits until it is open.
func (f *fixture) start() *node {
	f.t.Helper()
	return f.open(func() *testcluster.Process {
		f.AddBroker()
		return f.Process(f.Size())
	})
}

// startAgain is start with the node id of an earlier broker. The address is new.
func (f *fixture) startAgain(earlier *node) *node {
	f.t.Helper()
	return f.open(func() *testcluster.Process { return f.StartElsewhere(earlier.process.Node) })
}

func (f *fixture) open(start func() *testcluster.Process) *node {
	f.t.Helper()
	n := &node{served: map[int16]protocol.StartFunc{}}
	f.starting = n
	n.process = start()
	must.Succeed(f.t, n.process.AwaitOpen(f.t.Context()))
	n.Broker = n.process.Broker()
	n.parts = broker.PartsOf(n.Broker)
	if n.parts.Policies.Current().Generation == 0 {
		f.t.Errorf("broker %d serves clients before it knows their rights", n.id())
	}
	f.nodes = append(f.nodes, n)
	return n
}

// configure runs in the process that is starting, while the test waits for it.
func (f *fixture) configure(p *testcluster.Process, o *broker.Options) {
	flags := f.Flags(p.Node, p.IP)
	for _, override := range f.overrides {
		flags = append(flags, "--override", override)
	}
	var err error
	o.Config, err = config.Load(config.Input{Args: append(flags, f.flags...)})
	if err != nil {
		f.t.Error(err) // broker.Open then fails too, which ends the test
		return
	}
	n := f.starting
	o.Elected = func(_ context.Context, term declare.Term) { n.term.Store(term.(*broker.Term)) }
	o.WrapAPI = func(api protocol.API) protocol.API {
		n.served[api.Key] = api.Start
		return api
	}
	f.followFaults(p)
	if f.adjust != nil {
		f.adjust(p, o)
	}
}
