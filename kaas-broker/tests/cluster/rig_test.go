package cluster

import (
	"context"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// TestClusterOnNFS plays a run with brokers in virtual machines of their own, which share the
// rig's file server. It has fewer clients than other runs: the machines are emulated.
func TestClusterOnNFS(t *testing.T) {
	rig := harness.FindRig(t)
	c := rig.StartCluster(t, rig.Clients(t), harness.Options{Overrides: map[string]string{"group.initial.rebalance.delay.ms": "0"}})
	l := &faultRun{t: t, cluster: c, settle: func() { c.Settle(t) }}
	l.playOnRig(append([]fault{
		{name: "kill -9 of a follower", happen: func() { l.loseProcess(c.Follower(t)) }},
		{name: "kill -9 of the controller", happen: func() { l.loseProcess(c.Controller(t)) }},
		{name: "a follower's machine is frozen", happen: func() { l.loseTime(c.Follower(t)) }},
		{name: "the controller's machine is frozen", happen: func() { l.loseTime(c.Controller(t)) }},
		{name: "a follower's network is cut", happen: func() { l.loseNetwork(c.Follower(t)) }},
		{name: "the controller's network is cut", happen: func() { l.loseNetwork(c.Controller(t)) }},
		{name: "a follower's machine loses power", happen: func() { l.losePower(c.Follower(t)) }},
		{name: "the controller's machine loses power", happen: func() { l.losePower(c.Controller(t)) }},
	}, l.serverFaults(rig)...))
}

// TestBrokerOnNFS has the faults of TestClusterOnNFS happen to a single broker, which has no
// successor.
func TestBrokerOnNFS(t *testing.T) {
	rig := harness.FindRig(t)
	b := rig.Start(t, harness.Options{Overrides: map[string]string{"group.initial.rebalance.delay.ms": "0"}})
	l := &faultRun{t: t, cluster: &harness.Cluster{Brokers: []*harness.Broker{b}}, settle: func() {}}
	l.playOnRig(append([]fault{
		{name: "kill -9", happen: func() { l.loseProcess(b) }},
		{name: "the machine is frozen", happen: func() { l.loseTime(b) }},
		{name: "the network is cut", happen: func() { l.loseNetwork(b) }},
		{name: "the machine loses power", happen: func() { l.losePower(b) }},
	}, l.serverFaults(rig)...))
}

func (l *faultRun) serverFaults(rig *harness.Rig) []fault {
	return []fault{
		{name: "the file server is restarted", happen: func() {
			rig.Do(l.t, "nfs", "stop")
			rig.Do(l.t, "nfs", "start")
		}},
		{name: "the file server loses power", happen: func() {
			rig.Do(l.t, "crash", "server")
			rig.Do(l.t, "boot", "server")
		}},
	}
}

// playOnRig has a producer, a reader and a group work while the faults happen, then checks the
// responses that they got.
func (l *faultRun) playOnRig(faults []fault) {
	l.records, l.ledger = "records", newLedger(l.t, "records")
	newAdministrator(l).create(l.records, partitions)
	producing, endProducing := context.WithCancel(l.t.Context())
	working, endWorking := context.WithCancel(l.t.Context())
	defer func() {
		endProducing()
		endWorking()
		l.producers.Wait()
		l.others.Wait()
	}()
	producer := l.produce(producing, "producer", l.records, l.ledger, 100*time.Millisecond)
	l.watch(working, l.records, l.ledger)
	readers := l.consume(working, l.records)
	for _, f := range chosen(faults) {
		l.t.Logf("%s …", f.name)
		l.strike(f)
	}
	endProducing()
	l.producers.Wait()
	l.settle()
	readers.finish(ends(l.t, l.cluster.Bootstrap(), l.records))
	endWorking()
	l.others.Wait()
	l.check(l.records, l.ledger, nil, producer)
	l.t.Logf("%d records acknowledged, %d errors reached applications", l.ledger.Acks(), l.errors.Load())
}

// loseProcess kills a broker, which starts again when the others have all that it led.
func (l *faultRun) loseProcess(b *harness.Broker) {
	l.t.Helper()
	b.Kill(l.t)
	l.settle()
	b.Resume(l.t)
}

// loseTime freezes a broker's machine, for which no time passes.
func (l *faultRun) loseTime(b *harness.Broker) {
	l.t.Helper()
	b.Freeze(l.t)
	b.OutlastLease(l.t)
	l.settle()
	b.Thaw(l.t)
	l.restartIfEvicted(b)
}

// loseNetwork disconnects a broker from the file server and the other brokers, but not from its
// clients.
func (l *faultRun) loseNetwork(b *harness.Broker) {
	l.t.Helper()
	b.Cut(l.t)
	b.OutlastLease(l.t)
	l.settle()
	b.Join(l.t)
	l.restartIfEvicted(b)
}

// restartIfEvicted gives a broker a new mount, if the file server refuses its old one.
func (l *faultRun) restartIfEvicted(b *harness.Broker) {
	l.t.Helper()
	switch {
	case b.Evicted(l.t):
		l.await("the evicted broker fails its liveness probe", func() bool { return !b.Live(l.t) })
		l.t.Log("the mount was evicted, and its broker fails its liveness probe")
	case b.StuckInGrace(l.t):
		l.t.Log("no program can open a file on the mount")
	default:
		return
	}
	b.Kill(l.t)
	b.Remount(l.t)
	b.Resume(l.t)
}

// losePower ends a broker with its machine.
func (l *faultRun) losePower(b *harness.Broker) {
	l.t.Helper()
	b.PowerOff(l.t)
	l.settle()
	b.Resume(l.t)
}
