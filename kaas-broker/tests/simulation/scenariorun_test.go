package simulation

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/bothacks"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	scenarioWidth = 6
	scenarioTick  = 100 * time.Millisecond
	// A partition must be served within healthyTime, if one broker is healthy for all of that time.
	healthyTime = 30 * time.Second
)

// scenarioResult is what the clients and an observer of the assignment have seen.
type scenarioResult struct {
	unserved    time.Duration // the mean of all clients
	longestWait time.Duration
	moves       int // of the topic's partitions
	elections   int
	blamed      bool // a broker was a standby for a fault
}

func (r scenarioResult) String() string {
	return fmt.Sprintf("unserved %.1f s, longest wait %.1f s, %d moves, %d elections, standbys %t",
		r.unserved.Seconds(), r.longestWait.Seconds(), r.moves, r.elections, r.blamed)
}

// scenarioRun plays a scenario with one value of kaas.fault.history.action.
type scenarioRun struct {
	*run
	scenario
	action string
	began  time.Time
	work   sync.WaitGroup

	active      []activeFault
	unhealthyAt map[int]time.Time // by node
	stopping    map[*process]bool
	seen        *assignment.Assignment
	layout      string // as last noted in the history

	mu      sync.Mutex
	waiting map[string]time.Time // since when, by client
	result  scenarioResult
}

type activeFault struct {
	episode int
	process *process
	toggle  fault
}

func (s scenario) play(t *testing.T, seed uint64, action string) scenarioResult {
	c := startCluster(t, testcluster.Options{
		Seed: seed, Brokers: 3, Volumes: volumes[1:2], SeparateClusterDir: s.separateClusterDir, Tolerated: s.shutdownErrors(),
		Settings: []string{"kaas.fault.history.action=" + action, "log.segment.bytes=20000", "log.retention.check.interval.ms=60000"},
	})
	defer c.End()
	r := &scenarioRun{
		run: &run{t: t, seed: seed, cluster: c, records: newLedger(t, steady, scenarioWidth)}, scenario: s, action: action,
		unhealthyAt: map[int]time.Time{}, stopping: map[*process]bool{}, waiting: map[string]time.Time{},
	}
	time.Sleep(10 * time.Second)
	r.create(steady, scenarioWidth)
	time.Sleep(10 * time.Second)
	r.began = time.Now()
	r.observeAssignment()
	working, endWork := context.WithCancel(context.Background())
	for partition := range int32(scenarioWidth) {
		r.work.Go(func() { r.produceTo(working, partition) })
	}
	for at := time.Duration(0); at < s.length || r.hasWaiting() && at < s.length+2*healthyTime; at += scenarioTick {
		r.operate(at)
		r.applyFaults(at)
		if at%time.Second == 0 {
			r.observeAssignment()
			r.checkServed()
		}
		time.Sleep(scenarioTick)
	}
	endWork()
	r.work.Wait()
	r.judge(r.records)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("with %s:\n%s", action, c.History())
		}
	})
	t.Logf("with %s: %v", action, r.result)
	return r.result
}

// operate begins the operations that are due, and restarts ended brokers as a supervisor would.
func (r *scenarioRun) operate(at time.Duration) {
	for _, o := range r.operations {
		switch {
		case o.at != at:
		case o.verb == "join":
			r.cluster.AddBroker()
		case o.verb == "drain":
			r.work.Go(func() { r.cluster.drain(o.node, true) })
		default:
			p := r.cluster.Process(o.node)
			r.stopping[p] = true
			r.work.Go(func() { _ = p.Stop() }) // the cluster checks the error
		}
	}
	for _, p := range r.cluster.Processes() {
		faulty := func(e episode) bool { return e.covers(at) && e.affects(p.Node) }
		if !p.Lives() || p.Broker() == nil || r.stopping[p] || slices.ContainsFunc(r.episodes, faulty) {
			r.unhealthyAt[p.Node] = time.Now()
		}
		down := func(e episode) bool { return e.kind == crashes && e.isOn(at) && e.affects(p.Node) }
		if !p.Lives() && at%time.Second == 0 && !slices.ContainsFunc(r.episodes, down) {
			r.cluster.StartBroker(p.Node)
		}
	}
}

func (r *scenarioRun) applyFaults(at time.Duration) {
	r.active = slices.DeleteFunc(r.active, func(f activeFault) bool {
		over := !r.episodes[f.episode].isOn(at)
		if over {
			f.toggle(false)
		}
		return over
	})
	for i, e := range r.episodes {
		for _, p := range r.cluster.Processes() {
			applied := slices.ContainsFunc(r.active, func(f activeFault) bool { return f.episode == i && f.process == p })
			if e.isOn(at) && slices.Contains(e.nodes, p.Node) && !applied {
				toggle := e.fault(r.cluster, p)
				toggle(true)
				r.active = append(r.active, activeFault{i, p, toggle})
			}
		}
	}
}

// observeAssignment counts moves and elections, and notes each change in the history.
func (r *scenarioRun) observeAssignment() {
	a, err := r.cluster.Assignment()
	if err != nil { // the controller may replace the file during a read
		return
	}
	if r.seen == nil {
		r.seen = a
	}
	layout := fmt.Sprint("controller ", a.Controller, ";")
	for i, p := range a.Topics()[0].Partitions {
		layout += fmt.Sprintf(" %.1s%d", p.Location().Volume, p.Assigned)
		if p.Assigned != r.seen.Topics()[0].Partitions[i].Assigned {
			r.result.moves++
		}
	}
	for _, b := range a.Brokers {
		layout += fmt.Sprintf("; %d %s %s", b.ID, b.State, b.Standby)
		r.result.blamed = r.result.blamed || b.Standby != "" && b.Standby != assignment.Drained
	}
	if a.Epoch != r.seen.Epoch {
		r.result.elections++
	}
	if layout != r.layout {
		r.cluster.Notef("at %v: %s", time.Since(r.began), layout)
	}
	r.seen, r.layout = a, layout
}

func (r *scenarioRun) checkServed() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.cluster.Processes() {
		for client, since := range r.waiting {
			if time.Since(since) > healthyTime && time.Since(r.unhealthyAt[p.Node]) > healthyTime {
				r.t.Errorf("with %s, at %v: %s has waited for %v, although broker %d is healthy",
					r.action, time.Since(r.began), client, time.Since(since).Round(time.Second), p.Node)
				delete(r.waiting, client)
			}
		}
	}
}

func (r *scenarioRun) hasWaiting() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.waiting) > 0
}

// produceTo has a client of its own, because a request for several partitions waits for all. Its
// short timeouts keep the client's own delays small beside those of the cluster.
func (r *scenarioRun) produceTo(working context.Context, partition int32) {
	client := r.client(firstProducer, kgo.MetadataMaxAge(time.Minute), kgo.MetadataMinAge(time.Second), kgo.ProducerLinger(0),
		kgo.ProduceRequestTimeout(4*time.Second), kgo.RequestTimeoutOverhead(time.Second), kgo.DisableClientMetrics(),
		kgo.RetryBackoffFn(func(int) time.Duration { return time.Second / 2 }),
		kgo.Dialer(bothacks.Dialer(withDialTimeout(r.cluster.Client(firstProducer), time.Second/2))))
	defer client.Close()
	name := fmt.Sprint("the producer of partition ", partition)
	for stamp := (ledger.Stamp{Producer: firstProducer}); working.Err() == nil; stamp.Number++ {
		record := &kgo.Record{Topic: steady, Partition: partition, Value: []byte(stamp.String())}
		r.measure(name, func() {
			if err := client.ProduceSync(context.Background(), record).FirstErr(); err != nil {
				r.t.Errorf("%s: %v was not taken: %v", name, stamp, err)
			} else {
				r.records.Acknowledge(partition, record.Offset, stamp)
			}
		})
		time.Sleep(2 * time.Second)
	}
}

type dialer = func(ctx context.Context, network, address string) (net.Conn, error)

func withDialTimeout(dial dialer, timeout time.Duration) dialer {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return dial(ctx, network, address)
	}
}

// measure counts all the time that an operation takes as unserved.
func (r *scenarioRun) measure(client string, operation func()) {
	began := time.Now()
	r.mu.Lock()
	r.waiting[client] = began
	r.mu.Unlock()
	operation()
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.waiting, client)
	r.result.unserved += time.Since(began) / scenarioWidth
	r.result.longestWait = max(r.result.longestWait, time.Since(began))
}
