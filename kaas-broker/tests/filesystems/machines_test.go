package filesystems

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// The active controller's machine loses power under load, so the other broker must take over both the
// cluster directory and partitions. With directory delegations, and on CephFS, it waits for the server.
func TestLostMachineOnNFS(t *testing.T) {
	loseMachine(t, harness.FindRig(t), func(int) {})
}

// loseMachine calls served with the lost machine's number when all partitions take writes again.
func loseMachine(t *testing.T, rig *harness.Rig, served func(client int)) {
	t.Helper()
	c := rig.StartCluster(t, 2, defaultOptions())
	l := startLoad(t, 4, c.Brokers...)
	lost := c.Controller(t)
	machine := slices.Index(c.Brokers, lost)
	survivor := c.Brokers[1-machine]
	began := time.Now()
	lost.PowerOff(t)
	t.Cleanup(func() { rig.Do(t, "boot", fmt.Sprint("c", machine+1)) })
	l.awaitAcks(time.Now(), lost)
	served(machine + 1)
	l.logOutage(began, lost)
	l.expectNoLoss(survivor)
}

// Two single brokers take one directory from each other, after each failure of a machine. They have
// no heartbeats, so only the volume fences the old one, and a slow host causes no other takeover.
func TestTakeoversOnNFS(t *testing.T) {
	rig := harness.FindRig(t)
	options := defaultOptions()
	old := rig.Start(t, options)
	l := startLoad(t, 2, old)
	options.Dir = old.Dir()
	leader := rig.StartOn(t, 2, options)
	l.produceAt(leader)
	l.awaitAcks(time.Now(), old)
	retire(t, l, old)
	t.Log("taken from a running broker")

	type action func(*harness.Broker, testing.TB)
	for _, failure := range []struct {
		name       string
		begin, end action // without an end, the broker is gone
	}{
		{"frozen", (*harness.Broker).Freeze, (*harness.Broker).Thaw},
		{"disconnected", (*harness.Broker).Cut, (*harness.Broker).Join},
		{"killed", (*harness.Broker).Kill, nil},
		{"powered-off", (*harness.Broker).PowerOff, nil},
	} {
		old, leader = leader, old
		failure.begin(old, t)
		failed := time.Now()
		leader.Resume(t)
		l.awaitAcks(time.Now(), old)
		t.Logf("taken from a %s broker after %.0f s, including a broker's start", failure.name, time.Since(failed).Seconds())
		if failure.end != nil {
			failure.end(old, t)
			retire(t, l, old)
		}
	}

	rig.Do(t, "nfs", "stop")
	rig.Do(t, "nfs", "start")
	l.awaitAcks(time.Now(), nil)
	t.Log("the file server has restarted")
	rig.Do(t, "crash", "server")
	rig.Do(t, "boot", "server")
	l.awaitAcks(time.Now(), nil)
	t.Log("the file server has lost power")

	// The other machine boots with an empty cache, so it reads what the server has.
	leader.Kill(t)
	old.Resume(t)
	l.expectNoLoss(old)
}

// retire ends a replaced broker after it has answered its producers' pending requests. If CephFS
// has evicted its mount, the liveness probe must fail.
func retire(t *testing.T, l *load, b *harness.Broker) {
	t.Helper()
	l.awaitResults(b)
	if !b.Evicted(t) {
		b.Kill(t)
		if b.StuckInGrace(t) {
			b.Remount(t)
		}
		return
	}
	testwait.Until(t, timeout, "the evicted broker's liveness probe to fail", func() bool { return !b.Live(t) })
	t.Log("the mount was evicted, and its broker fails its liveness probe")
	b.Kill(t)
	b.Remount(t)
}
