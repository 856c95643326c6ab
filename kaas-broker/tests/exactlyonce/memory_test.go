package exactlyonce

import (
	"context"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// brokerOptions let sessions and transactions end soon.
var brokerOptions = map[string]string{
	"group.initial.rebalance.delay.ms": "0", "group.min.session.timeout.ms": "1000",
	"transaction.abort.timed.out.transaction.cleanup.interval.ms": "1000",
}

// memory is a world of a single broker in a test cluster.
type memory struct {
	t          verdict
	seed       uint64
	cluster    *testcluster.Cluster
	leader     atomic.Pointer[testcluster.Process] // the latest one that is open
	deliveries sync.Map                            // the coordinator.Delivery of each process
	slowDisks  sync.WaitGroup
	background sync.WaitGroup

	mu     sync.Mutex
	random *rand.Rand
	faulty bool
}

func newMemory(t verdict, seed uint64, m mistake) *memory {
	w := &memory{t: t, seed: seed, random: rand.New(rand.NewPCG(seed, 1)), faulty: true}
	settings := []string{"log.segment.bytes=10000"}
	for key, value := range brokerOptions {
		settings = append(settings, key+"="+value)
	}
	adjust := func(p *testcluster.Process, o *broker.Options) {
		o.WrapAPI = m.api
		o.WrapDelivery = func(d coordinator.Delivery) coordinator.Delivery {
			if m.delivery != nil {
				d = m.delivery(d)
			}
			w.deliveries.Store(p, d)
			return courier{w, p}
		}
	}
	w.cluster = testcluster.New(t, testcluster.Options{Seed: seed, Brokers: 1, Single: true, Settings: settings, Adjust: adjust})
	w.start()
	return w
}

func (w *memory) start() {
	p := w.cluster.StartBroker(1)
	if err := p.AwaitOpen(context.Background()); err != nil {
		w.t.Fatalf("seed %d: start: %v", w.seed, err)
	}
	w.leader.Store(p)
}

// road is what becomes of a marker on its way.
func (w *memory) road() (late time.Duration, lost bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.faulty {
		return 0, false
	}
	switch w.random.IntN(8) {
	case 0:
		return 0, true
	case 1:
		return time.Duration(w.random.Int64N(int64(12 * time.Second))), false
	}
	return 0, false
}

func (w *memory) bootstrap() []string { return w.cluster.Bootstrap() }

func (w *memory) dial(ctx context.Context, _ string) (net.Conn, error) {
	return w.cluster.Client(1)(ctx, "tcp", w.leader.Load().Address())
}

func (w *memory) createTopic(name string, partitions int32) { createTopic(w.t, w, name, partitions) }

// disturb does one bad thing to the broker and says what.
func (w *memory) disturb(random *rand.Rand) string {
	old := w.leader.Load()
	upTo := func(d time.Duration) time.Duration { return time.Duration(random.Int64N(int64(d))) }
	slow := old.Mount(testcluster.Data).Slow(500 * time.Millisecond)
	switch random.IntN(6) {
	case 0:
		old.Kill()
		time.Sleep(upTo(time.Second))
		w.start()
		return "kill"
	case 1:
		testcluster.During(upTo(2*time.Second), slow) // leaves more that is not yet durable
		old.PowerOff()
		w.cluster.CrashServer(testcluster.Data)
		time.Sleep(upTo(time.Second))
		w.start()
		return "power cut"
	case 2:
		old.Freeze(true)
		time.Sleep(upTo(3 * time.Second))
		w.start()
		time.Sleep(upTo(8 * time.Second))
		old.Freeze(false)
		return "zombie"
	case 3:
		w.start()
		return "takeover"
	case 4:
		testcluster.During(upTo(5*time.Second), old.Freeze)
		return "freeze"
	default:
		w.slowDisks.Wait() // their delays would add up
		d := upTo(8 * time.Second)
		w.slowDisks.Go(func() { testcluster.During(d, slow) })
		return "slow disk"
	}
}

// heal ends all faults that may still be under way.
func (w *memory) heal() {
	w.slowDisks.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.faulty = false
}

// end stops everything.
func (w *memory) end() {
	w.cluster.End()
	w.background.Wait()
	for _, p := range w.cluster.AllProcesses() {
		w.checkOpacity(p.Broker())
	}
}

// checkOpacity complains of records that a broker looked into, or encoded anew, whether it was killed
// or not. The coordinator's are the broker's own, and each connection has a batch validated.
func (w *memory) checkOpacity(b *broker.Broker) {
	report := b.Report()
	for _, counts := range []map[string]int64{report.RecordDecodes, report.BatchReencodes} {
		for site, count := range counts {
			if site != string(batch.SiteCoordinator) && site != string(batch.SiteValidation) {
				w.t.Errorf("seed %d: the broker looked into %d batches at %s", w.seed, count, site)
			}
		}
	}
}
