package exactlyonce

import (
	"context"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
	"github.com/kaas-rs/kaas/kaas-broker/tests/simulation"
)

// brokers is a world of several brokers in memory.
type brokers struct {
	t        verdict
	cluster  *simulation.Cluster
	connect  func(ctx context.Context, network, address string) (net.Conn, error)
	troubles sync.WaitGroup
}

const clusterSize = 3

// TestExactlyOnceOverBrokers is TestExactlyOnce with several brokers, of which each leads some
// partitions, groups and transactional ids. Package bubble says which seeds it plays.
//
//testtier:race
func TestExactlyOnceOverBrokers(t *testing.T) {
	testtier.Nightly(t)
	bubble.Play(t, 10, playOverBrokers)
}

func playOverBrokers(t *testing.T, seed uint64) {
	began := time.Now()
	w := &brokers{t: t, cluster: simulation.New(t, seed, clusterSize)}
	w.connect = w.cluster.Client(1)
	r := newRun(t, "", w, seed, 12)
	r.lateRequests = true
	r.play()
	w.cluster.End()
	if t.Failed() {
		t.Logf("seed %d\n%s", seed, w.cluster.History())
	}
	t.Logf("seed %d: %v, %v, %v of virtual time", seed, r.ledger, w.cluster.JournalUse(), time.Since(began))
}

func (w *brokers) bootstrap() []string { return w.cluster.Bootstrap() }

func (w *brokers) dial(ctx context.Context, address string) (net.Conn, error) {
	return w.connect(ctx, "tcp", address)
}

func (w *brokers) createTopic(name string, partitions int32) { createTopic(w.t, w, name, partitions) }

// disturb begins a trouble, which may meet the next ones.
func (w *brokers) disturb(random *rand.Rand) string {
	t := simulation.NewTrouble(random, clusterSize, 8*time.Second)
	w.troubles.Go(func() { w.cluster.Happen(t) })
	return t.String()
}

func (w *brokers) heal() {
	w.troubles.Wait()
	w.cluster.Revive()
}

// TestMistakesOverBrokersAreFound shows that seeds fail without a rule that only several brokers
// need. It takes long.
func TestMistakesOverBrokersAreFound(t *testing.T) {
	bubble.Finds(t, 300, map[string]bubble.Change{
		"markers without identity": {
			File: "../../../kaas-storage/append.go",
			Old:  "if m.Marker.HasIdentity && m.Marker.Identity <= last.Identity {",
			New:  "if false {",
		},
		"a late EndTxn is served": {
			File: "../../../kaas-coordinator/late_requests.go",
			Old:  "if decides && !s.admit(from) {",
			New:  "if false {",
		},
		"a batch does not add its partition": {
			File: "../../../kaas-coordinator/txn/v2.go",
			Old:  "t.Add(p, partitions, groups, at)",
			New:  "t.Add(p, nil, groups, at)",
		},
		"offsets do not add their group": {
			File: "../../../kaas-coordinator/txn/v2.go",
			Old:  "t.Add(p, partitions, groups, at)",
			New:  "t.Add(p, partitions, nil, at)",
		},
	}, playOverBrokers)
}

// failingPower is a cluster whose only trouble is that brokers lose their page cache.
type failingPower struct{ *brokers }

func (w failingPower) disturb(random *rand.Rand) string {
	t := simulation.Trouble{Kind: simulation.PowerOff, Node: 1 + random.IntN(clusterSize), For: time.Second}
	w.cluster.Happen(t)
	return t.String()
}

// Records, markers and the coordinator's state of open transactions come back from journals.
//
//testtier:race
func TestExactlyOnceThroughTheJournal(t *testing.T) { bubble.Play(t, 1, playWithFailingPower) }

func playWithFailingPower(t *testing.T, seed uint64) {
	w := failingPower{&brokers{t: t, cluster: simulation.New(t, 2*seed, clusterSize)}} // even: see simulation.New
	w.connect = w.cluster.Client(1)
	r := newRun(t, "", w, seed, 25)
	r.play()
	w.cluster.End()
	use := w.cluster.JournalUse()
	if use.TopicWrites == 0 || use.SlotWrites == 0 || use.Replays == 0 {
		t.Errorf("the run does not exercise the journal: %v", use)
	}
	if t.Failed() {
		t.Logf("seed %d\n%s", seed, w.cluster.History())
	}
	t.Logf("seed %d: %v, %v", seed, r.ledger, use)
}
