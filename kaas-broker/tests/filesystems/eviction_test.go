package filesystems

import (
	"fmt"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

const (
	sessionTimeout = "fs set kaas session_timeout"
	revokeTimeout  = "config set mds mds_cap_revoke_eviction_timeout"
)

func configureCeph(t *testing.T, rig *harness.Rig, session, revoke int) {
	t.Helper()
	rig.OnServer(t, fmt.Sprintf("fileserver ceph %s %d; fileserver ceph %s %d", sessionTimeout, session, revokeTimeout, revoke))
}

// readSegments reads the topic's segments on a machine, as a backup program would.
func readSegments(t *testing.T, rig *harness.Rig, machine int, dir string) {
	t.Helper()
	rig.OnClient(t, machine, "cat "+dir+"/"+topic+"/*/*/*.log >/dev/null")
}

// A frozen CephFS client blocks its files until the MDS evicts it. The test logs how long that
// takes with Ceph's defaults and with each documented setting. The evicted leader then wakes up to
// its producers' requests.
func TestCephEvictionOnNFSRig(t *testing.T) {
	rig := harness.FindRig(t)
	rig.Need(t, harness.CephFS)
	t.Cleanup(func() { configureCeph(t, rig, 60, 0) })
	options := defaultOptions()
	leader := rig.Start(t, options)
	options.Dir = leader.Dir()
	l := startLoad(t, 2, leader)
	for _, c := range []struct{ session, revoke, successor int }{{60, 0, 2}, {30, 0, 1}, {60, 10, 2}} {
		configureCeph(t, rig, c.session, c.revoke)
		l.awaitAcks(time.Now(), nil)
		old := leader
		old.Freeze(t)
		began := time.Now()
		// A takeover waits for the same read. Timing it alone leaves out the start of a broker.
		readSegments(t, rig, c.successor, options.Dir)
		t.Logf("%s %d, %s %d: the segments were blocked for %.0f s", sessionTimeout, c.session, revokeTimeout, c.revoke, time.Since(began).Seconds())
		leader = rig.StartOn(t, c.successor, options)
		l.produceAt(leader)
		l.awaitAcks(time.Now(), old)
		old.Thaw(t)
		if !old.Evicted(t) {
			t.Error("the frozen machine was not evicted")
		}
		retire(t, l, old)
	}
	l.expectNoLoss(leader)
}

// A read right after an eviction can get the size that the evicted client last reported. The rest
// of that page is then cached as zeros, which a takeover must not mistake for the end of the log.
// The reader keeps that page mapped, so it cannot be dropped. With one partition there is no journal
// that would reveal the missing records.
func TestReaderDuringCephEvictionOnNFSRig(t *testing.T) {
	rig := harness.FindRig(t)
	rig.Need(t, harness.CephFS)
	t.Cleanup(func() { configureCeph(t, rig, 60, 0) })
	configureCeph(t, rig, 60, 10)
	options := defaultOptions()
	old := rig.Start(t, options)
	options.Dir = old.Dir()
	l := startLoad(t, 1, old)
	// Unlike a commit's fdatasync, fsync reports the size. The next records are in the same page.
	rig.OnClient(t, 1, "sync "+options.Dir+"/"+topic+"/*/*/*.log")
	for range 3 {
		l.awaitAcks(time.Now(), nil)
	}
	old.Freeze(t)
	readSegments(t, rig, 2, options.Dir)
	pinner := path.Base(options.Dir)
	rig.Do(t, "spawn", "-u", "c2", pinner, "--", "sh", "-c", "probe pin -for 10m "+options.Dir+"/"+topic+"/*/*/*.log")
	testwait.Until(t, timeout, "the segment to be mapped", func() bool { return strings.Contains(rig.Do(t, "logs", "c2", pinner), "pinned") })
	t.Log(rig.Do(t, "logs", "c2", pinner))
	leader := rig.StartOn(t, 2, options)
	l.produceAt(leader)
	l.awaitAcks(time.Now(), old)
	old.Thaw(t)
	retire(t, l, old)
	l.expectNoLoss(leader)
}
