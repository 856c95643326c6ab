package filesystems

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// A dead client's delegations hold a takeover up until its lease ends.
func TestDeadLeaderOnNFS(t *testing.T) {
	rig := harness.FindRig(t)
	first := rig.Start(t, defaultOptions())
	l := startLoad(t, 2, first)
	states := rig.Do(t, "exec", "server", "--", "sh", "-c", "cat /proc/fs/nfsd/clients/*/states")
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
	name := fmt.Sprintf("soft%d", port)
	server := func(script string) string { return rig.Do(t, "exec", "server", "--", "sh", "-c", script) }
	rig.Do(t, "spawn", "server", name, "--", "relay", fmt.Sprintf(":%d", port), "/tmp/"+name)
	rig.Do(t, "exec", "c3", "--", "sh", "-c", fmt.Sprintf(
		"umount -l /data; mkdir /%[1]s && agent nfsmount 10.77.0.1:/ /%[1]s vers=4.1,port=%[2]d,softerr,timeo=20,retrans=1,clientaddr=10.77.0.13", name, port))
	t.Cleanup(func() {
		// The mount cannot be removed while its relay is gone.
		rig.Do(t, "crash", "c3")
		rig.Do(t, "boot", "c3")
	})
	options.Dir = "/" + name + "/" + name
	first := rig.StartOn(t, 3, options)
	l := newLoad(t, 1, first)
	producer := &rawProducer{address: first.Bootstrap()}
	defer producer.close()
	produce := func(value string) bool {
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		defer cancel()
		offset, err := producer.produce(ctx, value)
		t.Logf("%s: offset %d, %v", value, offset, err)
		l.note(ack{broker: first, offset: offset, value: value})
		return offset >= 0
	}
	attempts := 0
	await(t, "the first record", func() bool { attempts++; return produce(fmt.Sprint("before the takeover ", attempts)) })

	server("touch /tmp/" + name) // from now on the old leader cannot notice a takeover
	options.Dir = "/data/" + name
	second := rig.StartOn(t, 2, options)
	l.produceAt(second)
	l.awaitAcks(time.Time{}, first)

	server("touch /tmp/" + name + ".cut")
	produce("after the takeover")
	if found := server("grep -rl 'after the takeover' /srv/data/" + name + " || true"); found == "" {
		t.Error("the old leader's write did not reach the server, so its claim check was not tested")
	}
	return l, second
}
