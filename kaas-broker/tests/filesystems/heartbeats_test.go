package filesystems

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// A machine holds the delegation of the heartbeats' directory only for moments, until the next
// heartbeat of another broker recalls it. This test pauses the brokers to lose a machine in such a
// moment. The others must serve their own partitions while their heartbeats wait for its lease.
func TestLostDelegationOfHeartbeatsOnNFS(t *testing.T) {
	rig := harness.FindRig(t)
	rig.NeedDirectoryDelegations(t)
	if rig.Clients(t) < 3 {
		t.Skip("needs three machines")
	}
	c := rig.StartCluster(t, 3, defaultOptions())
	l := startLoad(t, 6, c.Brokers...)
	lost, survivor := c.Follower(t), c.Controller(t)
	machine := slices.Index(c.Brokers, lost) + 1
	heartbeats := path.Join(lost.Dir(), "__cluster", "signs")
	for _, b := range c.Brokers {
		b.Pause(t)
	}
	delegations := func() string {
		return rig.OnServer(t, fmt.Sprintf(`grep "DELEG.*:$(stat -c %%i /srv%s) " /proc/locks || true`, heartbeats))
	}
	// The server withholds a directory's delegation for up to a minute after a recall.
	testwait.Until(t, timeout, "the delegation of the heartbeats", func() bool {
		rig.OnClient(t, machine, fmt.Sprintf("cd %s; mkdir visit; rmdir visit; ls", heartbeats))
		return strings.Contains(delegations(), "ACTIVE")
	})
	began := time.Now()
	lost.PowerOff(t)
	t.Cleanup(func() { rig.Do(t, "boot", fmt.Sprint("c", machine)) })
	for _, b := range c.Brokers {
		if b != lost {
			b.Unpause(t)
		}
	}
	testwait.Until(t, timeout, "a heartbeat to wait for the delegation", func() bool {
		return strings.Contains(delegations(), "BREAKING")
	})
	l.awaitAckBy(survivor, time.Now())
	rig.RequireLease(t, machine)
	l.awaitAcks(time.Now(), lost)
	l.logOutage(began, lost)
	c.Settle(t)
	l.expectNoLoss(survivor)
}

// Without delegations, nothing that the lost machine had waits for its lease.
func TestLostMachineWithoutDelegationsOnNFS(t *testing.T) {
	rig := harness.FindRig(t)
	rig.Need(t, harness.LinuxNFS4)
	rig.WithholdDelegations(t)
	loseMachine(t, rig, func(client int) { rig.RequireLease(t, client) })
}
