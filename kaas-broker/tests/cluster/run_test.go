package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/stalls"
	"github.com/kaas-rs/kaas/kaas-controller/active"
)

const partitions = 6

// waitTimeout is how long a client, or the cluster, may take for one thing. No fault lasts as long.
var waitTimeout = harness.ScaleTimeout(2 * time.Minute)

// enough is how many records show that a client goes on.
var enough = int64(24 / harness.ScaleTimeout(1))

// faultRun is one round of all faults, with topics and clients of its own.
type faultRun struct {
	t         *testing.T
	cluster   *harness.Cluster
	settle    func() // waits until what runs of the cluster leads everything
	random    *rand.Rand
	records   string // the topic of most producers
	ledger    *timedLedger
	workers   []*worker
	producers sync.WaitGroup
	others    sync.WaitGroup
	// planned says that the present fault is a planned move, in which no error may reach an
	// application.
	planned atomic.Bool
	errors  atomic.Int64
	// storage is the volumes among which partitions move all the time; nil: they stay.
	storage *storage
	moves   int
	// schedule replaces the usual faults, if it is set.
	schedule []fault
	// onlyAcksAll is for clusters with the last release, which answers acks=1 before the sync.
	onlyAcksAll bool
}

// worker is one client, or several that do one work.
type worker struct {
	id       int
	name     string
	progress atomic.Int64 // records acknowledged, read or copied
	sent     int          // by a producer; final when it has ended
	failed   atomic.Bool
}

func (l *faultRun) add(name string) *worker {
	w := &worker{id: len(l.workers), name: name}
	l.workers = append(l.workers, w)
	return w
}

// reached takes in an error that a client library gave to its application.
func (l *faultRun) reached(who string, err error) {
	l.errors.Add(1)
	// Franz-go 1.22.3 gives up the search for a coordinator when the two brokers that it asks first
	// do not listen, and knows each broker twice: by its id and as a bootstrap server. That any
	// broker is down for a moment is enough.
	dialing := (*net.OpError)(nil)
	isDown := errors.As(err, &dialing) && dialing.Op == "dial"
	if l.planned.Load() && !isDown {
		l.t.Errorf("%s: an error reached the application in a planned move: %v", who, err)
		return
	}
	l.t.Logf("%s: %v", who, err)
}

// goOn waits until each client has got through to its brokers again.
func (l *faultRun) goOn() {
	l.t.Helper()
	for _, w := range l.workers {
		target := w.progress.Load() + enough
		l.awaitProgress(w)
		l.await(w.name+" goes on", func() bool { return w.progress.Load() >= target })
	}
}

// awaitProgress wants a listed problem if a client does nothing for a minute.
func (l *faultRun) awaitProgress(w *worker) {
	l.t.Helper()
	judge := stalls.Judge{Listed: func() bool { return l.cluster.Problems() != nil }, Errorf: l.t.Errorf}
	defer judge.Watch(w.name)()
	before := w.progress.Load()
	l.await(w.name+" makes progress", func() bool { return w.progress.Load() > before })
}

func (l *faultRun) await(what string, holds func() bool) {
	l.t.Helper()
	testwait.Until(l.t, waitTimeout, what, func() bool {
		held := holds()
		if !held && l.t.Failed() {
			l.t.FailNow() // the rest would say nothing more
		}
		return held
	})
}

// play has all clients work while the faults happen, then checks the responses that they got.
func (l *faultRun) play(number int) {
	l.records = fmt.Sprintf("records-%d", number)
	orders, copies := fmt.Sprintf("orders-%d", number), fmt.Sprintf("copies-%d", number)
	admin := newAdministrator(l)
	for _, topic := range []string{l.records, orders, copies} {
		admin.create(topic, partitions)
	}
	l.ledger = newLedger(l.t, l.records)
	ordersLedger := newLedger(l.t, orders)

	producing, endProducing := context.WithCancel(l.t.Context())
	working, endWorking := context.WithCancel(l.t.Context())
	defer func() {
		endProducing()
		endWorking()
		l.producers.Wait()
		l.others.Wait()
	}()
	once := []*worker{
		l.produce(producing, "idempotent 1", l.records, l.ledger, time.Millisecond),
		l.produce(producing, "idempotent 2", l.records, l.ledger, time.Millisecond),
	}
	retrying := l.produce(producing, "not idempotent", l.records, l.ledger, time.Millisecond, kgo.DisableIdempotentWrite())
	l.produceSarama(producing, l.ledger)
	ordering := l.produce(producing, "orders", orders, ordersLedger, 5*time.Millisecond)
	l.watch(working, l.records, l.ledger)
	readers := l.consume(working, l.records)
	l.transform(working, orders, copies)
	l.others.Go(func() { admin.work(producing) })
	var moving *mover
	if l.storage != nil {
		moving = l.move(producing, l.records)
	}
	l.goOn()

	for _, f := range l.faults() {
		l.strike(f)
	}

	endProducing()
	l.producers.Wait()
	l.cluster.Settle(l.t)
	readers.finish(ends(l.t, l.cluster.Bootstrap(), l.records))
	l.judgeCopies(orders, copies)
	endWorking()
	l.others.Wait()
	if moving != nil {
		l.moves = moving.moves
		l.t.Logf("%d partitions have moved to another volume", l.moves)
	}
	l.check(l.records, l.ledger, retrying, once...)
	l.check(orders, ordersLedger, nil, ordering)
	admin.judge()
	// Repeated freezes stay a problem for the whole window.
	harness.Eventually(l.t, active.EvidenceWindow+waitTimeout, l.cluster.Problems)
	for _, topic := range []string{l.records, orders, copies} {
		admin.delete(topic)
	}
	l.t.Logf("%d records acknowledged, %d topics changed, %d errors reached applications", l.ledger.Acks(), admin.changes, l.errors.Load())
}

// strike has one fault happen and waits until all clients go on.
func (l *faultRun) strike(f fault) {
	l.t.Helper()
	l.settle()
	l.goOn()
	l.planned.Store(f.planned)
	l.ledger.mark()
	began := time.Now()
	f.happen()
	l.goOn()
	median, longest := l.ledger.outages()
	l.planned.Store(false)
	l.t.Logf("%-40s %6.1f s; partitions took no record for %v, at most %v", f.name, time.Since(began).Seconds(), median, longest)
}

// seeded is what decides by chance: the same with the same KAAS_SEED.
func seeded(t *testing.T) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(harness.Seed(t), 0))
}

// TestClusterOutlivesItsBrokers plays one run, or repeats it for as long as KAAS_CLUSTER_TIME says.
func TestClusterOutlivesItsBrokers(t *testing.T) {
	random := seeded(t)
	length := time.Duration(0)
	if text := os.Getenv("KAAS_CLUSTER_TIME"); text != "" {
		var err error
		if length, err = time.ParseDuration(text); err != nil {
			t.Fatalf("KAAS_CLUSTER_TIME: %v", err)
		}
	}
	c := harness.StartCluster(t, 3, harness.Options{Overrides: map[string]string{
		"group.initial.rebalance.delay.ms": "0", "log.segment.bytes": "1000000",
	}})
	began := time.Now()
	for number := 0; number == 0 || time.Since(began) < length; number++ {
		passed := t.Run(fmt.Sprintf("lap %d", number), func(t *testing.T) {
			(&faultRun{t: t, cluster: c, settle: func() { c.Settle(t) }, random: random}).play(number)
		})
		if !passed {
			break
		}
	}
}
