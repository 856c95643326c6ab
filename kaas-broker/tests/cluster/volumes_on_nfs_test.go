package cluster

import (
	"context"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// TestVolumesOnNFS has the partitions of a topic on two exports. They move from one to the other,
// and one export is offline for a while, under a producer, a reader and a group.
func TestVolumesOnNFS(t *testing.T) {
	rig := harness.FindRig(t)
	rig.Need(t, harness.LinuxNFS4)
	const brokers = 2 // On two cores, three emulated brokers miss their heartbeats under this load.
	export := rig.AddExport(t, "bulk", brokers)
	c := rig.StartCluster(t, brokers, harness.Options{
		Flags: []string{"--log-dirs", "bulk=" + export}, Overrides: map[string]string{"group.initial.rebalance.delay.ms": "0"},
	})
	l := &faultRun{t: t, cluster: c, settle: func() { c.Settle(t) }, storage: &storage{paths: []string{c.Brokers[0].Dir(), export}}}
	l.playOnRig([]fault{
		{name: "every partition moves to the second export", happen: func() { l.moveAll(export) }},
		{name: "every partition moves back", happen: func() { l.moveAll(l.storage.paths[0]) }},
		{name: "half of them move again", happen: func() { l.moveTo(export, []int32{0, 2, 4}) }},
		{name: "the second export is withdrawn", happen: func() {
			rig.Withdraw(t, "bulk")
			l.partitionsGoOn([]int32{1, 3, 5})
			rig.Restore(t, "bulk", brokers)
		}},
	})
}

func (l *faultRun) moveAll(path string) { l.moveTo(path, []int32{0, 1, 2, 3, 4, 5}) }

// moveTo asks until the partitions lie in that log directory.
func (l *faultRun) moveTo(path string, moving []int32) {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), waitTimeout)
	defer cancel()
	m := l.newMover()
	l.await("the partitions are in "+path, func() bool {
		m.look(ctx, l.records)
		there := true
		for _, partition := range moving {
			if m.homes[partition] != path {
				there = false
				m.ask(ctx, l.records, partition, path)
			}
		}
		// More frequent requests would take the processor from the moves.
		time.Sleep(harness.ScaleTimeout(500 * time.Millisecond))
		return there
	})
}

// partitionsGoOn waits until each of the partitions has taken more records.
func (l *faultRun) partitionsGoOn(healthy []int32) {
	l.t.Helper()
	for _, partition := range healthy {
		target := l.ledger.count(partition) + 10
		l.await("a partition on the other export goes on", func() bool { return l.ledger.count(partition) >= target })
	}
}
