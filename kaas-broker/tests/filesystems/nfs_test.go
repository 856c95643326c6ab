package filesystems

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// A dead client's delegations hold a takeover up until its lease ends.
func TestDeadLeaderOnNFS(t *testing.T) {
	rig := harness.FindRig(t)
	rig.Need(t, harness.LinuxNFS4)
	first := rig.Start(t, defaultOptions())
	l := startLoad(t, 2, first)
	states := rig.OnServer(t, "cat /proc/fs/nfsd/clients/*/states")
	for line := range strings.Lines(states) {
		switch {
		case !strings.Contains(line, "type: deleg"):
		case strings.Contains(line, "access: w"), strings.Contains(line, "access: rw"):
			t.Errorf("the leader holds a write delegation: %s", line)
		default:
			t.Logf("the leader holds a read delegation: %s", line)
		}
	}
	began := time.Now()
	first.PowerOff(t)
	t.Cleanup(func() { rig.Do(t, "boot", "c1") })
	options := defaultOptions()
	options.Dir = first.Dir()
	second := rig.StartOn(t, 2, options)
	l.produceAt(second)
	l.awaitAcks(began, first)
	l.logOutage(began, first)
	l.expectNoLoss(second)
}

// With softerr or softreval, a statx that times out returns cached attributes. The old leader's
// write reaches the server after a takeover, and then the server becomes unreachable.
func TestSoftRevalidationOnNFS(t *testing.T) {
	rig := harness.FindRig(t)
	rig.Need(t, harness.LinuxNFS4, harness.Ganesha)
	// The takeover would wait for the old leader's delegations until its lease ends. That client then
	// hangs in the recovery of its state, and makes no check that could time out.
	rig.WithholdDelegations(t)
	// While an earlier mount of the server is in use, Linux shares its connection and bypasses the relay.
	rig.Do(t, "crash", "c1")
	rig.Do(t, "boot", "c1")
	t.Run("default", func(t *testing.T) {
		l, b := timeOutAfterWrite(t, rig, defaultOptions(), 2050)
		l.expectNoLoss(b)
	})
	t.Run("control with statx", func(t *testing.T) {
		l, b := timeOutAfterWrite(t, rig, withCheck("statx"), 2051)
		l.expectLoss(b)
	})
}

// timeOutAfterWrite mounts the old leader's volume through the rig's relay at this port.
func timeOutAfterWrite(t *testing.T, rig *harness.Rig, options harness.Options, port int) (*load, *harness.Broker) {
	const late = "late-record" // the relay holds the write that contains this
	name := fmt.Sprintf("soft%d", port)
	rig.Do(t, "spawn", "server", name, "--", "relay", fmt.Sprintf(":%d", port), late, "/tmp/"+name)
	// A client that may ask for delegations also lists its claim, and a listing does not hide a timeout.
	rig.Do(t, "exec", "c1", "--", "sh", "-c", fmt.Sprintf("[ ! -e %[1]s ] || echo N >%[1]s", harness.DelegationsParameter))
	rig.Do(t, "exec", "c1", "--", "sh", "-c", fmt.Sprintf(
		"umount -l /data; mkdir /%[1]s && agent nfsmount 10.77.0.1:/ /%[1]s vers=4.1,port=%[2]d,softerr,timeo=20,retrans=1,clientaddr=10.77.0.11", name, port))
	options.Dir = "/" + name + "/" + name
	options.Flags = []string{"--override", fmt.Sprint("kaas.fsync.max.latency.ms=", timeout.Milliseconds())}
	old := rig.StartOn(t, 1, options)
	t.Cleanup(func() { // the mount cannot be removed without its relay
		old.PowerOff(t)
		rig.Do(t, "boot", "c1")
	})
	l := newLoad(t, 1, old)
	producer := &rawProducer{address: old.Bootstrap()}
	defer producer.close()
	var s ledger.Stamp // the load's own producers count from 1
	produce := func(text string) bool {
		s.Number++
		offset, err := producer.produce(t.Context(), s.String()+" "+text)
		t.Logf("%v %s: offset %d, error %v", s, text, offset, err)
		l.note(ack{broker: old, offset: offset, stamp: s})
		return offset >= 0
	}
	testwait.Until(t, timeout, "the first record", func() bool { return produce("record") })
	var inFlight sync.WaitGroup
	inFlight.Go(func() { produce(late) })
	testwait.Until(t, timeout, "the relay to hold the write", func() bool { return strings.Contains(rig.OnServer(t, "ls /tmp"), name) })

	options.Dir = "/data/" + name
	next := rig.StartOn(t, 2, options)
	l.produceAt(next)
	l.awaitAcks(time.Time{}, old)
	rig.OnServer(t, "rm /tmp/"+name)
	inFlight.Wait()
	return l, next
}
