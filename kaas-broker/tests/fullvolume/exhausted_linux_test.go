package fullvolume

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/launch"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// exhaustions are the ways in which another program leaves nothing.
var exhaustions = map[string]struct {
	kind    string
	take    func(volume, *testing.T)
	cluster bool
}{
	"bytes of tmpfs cluster": {"tmpfs", volume.takeBytes, true},
	"bytes of ext4 single":   {"ext4", volume.takeBytes, false},
	"inodes of tmpfs single": {"tmpfs", volume.takeInodes, false},
	"inodes of ext4 cluster": {"ext4", volume.takeInodes, true},
}

// withTwoTopics runs a test on a broker with the topics "kept" and "junk", on an exhausted volume.
func withTwoTopics(t *testing.T, stop bool, test func(t *testing.T, v volume, b *harness.Broker, c *client, flags []string)) {
	t.Parallel()
	for name, e := range exhaustions {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := newVolume(t, e.kind, 64*mib)
			o := options(v)
			if e.cluster {
				o.Flags = []string{"--node-id", "1", "--peer-listener", "0"}
			}
			b := harness.Start(t, o)
			c := newClient(t, b.Bootstrap())
			c.create("kept", 2)
			c.create("junk", 100)
			must.Succeed(t, errors.Join(c.write("kept", 10, 100), c.write("junk", 4, 64<<10)))
			if stop {
				b.Kill(t)
			}
			e.take(v, t)
			_ = os.Remove(filepath.Join(v.data(), ".kaas-reserve")) // as a broker does within a second
			e.take(v, t)
			test(t, v, b, c, o.Flags)
		})
	}
}

func (c *client) expectJunkGone(v volume) {
	c.t.Helper()
	harness.Eventually(c.t, timeout, func() error {
		requests, _ := filepath.Glob(filepath.Join(v.data(), "__cluster", "delete.*"))
		if _, err := os.Stat(filepath.Join(v.data(), "junk")); err == nil || len(requests) > 0 {
			return fmt.Errorf("its directory or one of %v is left", requests)
		}
		return nil
	})
	if topics := c.admin("topics", "list").Run(c.t); strings.Contains(topics, "junk") {
		c.t.Errorf("the topics are:\n%s", topics)
	}
	c.expectRecords("kept")
	c.expectWrites()
	c.expectGroup("kept")
}

func TestRunningOnAnExhaustedVolume(t *testing.T) {
	withTwoTopics(t, false, func(t *testing.T, v volume, _ *harness.Broker, c *client, _ []string) {
		c.writeUntilFull("kept")
		c.expectRecords("kept")
		kaas(t, "free-space", "--data-dir", v.data(), "--delete-topic", "junk").Run(t)
		c.expectJunkGone(v)
	})
}

func TestStartOnAnExhaustedVolume(t *testing.T) {
	withTwoTopics(t, true, func(t *testing.T, v volume, b *harness.Broker, c *client, flags []string) {
		health := harness.FreeAddress(t)
		logFile := filepath.Join(t.TempDir(), "broker.log")
		waiting, err := launch.Kaas{
			Binary: harness.Binary(t), Settings: []string{reserveKey + "=" + reserve, delayKey + "=0"},
			Flags: append(flags, "--data-dir", v.data(), "--health-addr", health, "--listeners", "PLAINTEXT://"+b.Bootstrap()),
		}.Start(logFile)
		must.Succeed(t, err)
		t.Cleanup(func() {
			_, _ = waiting.End(syscall.SIGKILL)
			if log := launch.Tail(logFile, mib); !strings.Contains(log, "kaas waits for free space") || t.Failed() {
				t.Errorf("the broker's log:\n%s", log)
			}
		})
		for path, want := range map[string]int{"/healthz": http.StatusOK, "/readyz": http.StatusServiceUnavailable} {
			harness.Eventually(t, timeout, func() error {
				status, body := get("http://" + health + path)
				if status != want {
					return fmt.Errorf("status %d: %s", status, body)
				}
				return contains(body, "kaas free-space")
			})
		}
		// As in a pod, whose other variables only the broker understands.
		inPod := func(command harness.Command) harness.Command {
			command.Env = []string{"KAAS_DATA_DIR=" + v.data(), "KAAS_ADVERTISED_LISTENERS=PLAINTEXT://kaas:19092+ordinal"}
			return command
		}
		must.Succeed(t, contains(inPod(c.admin("status", "--timeout", "300ms")).Try(t).Errors, "cannot start without free space"))

		before := inPod(kaas(t, "free-space")).Run(t)
		must.Succeed(t, contains(inPod(kaas(t, "free-space", "--delete-topic", "junk", "--dry-run")).Run(t), "Would delete topic junk"))
		if after := inPod(kaas(t, "free-space")).Run(t); after != before || !strings.Contains(before, "junk") {
			t.Errorf("before the dry run:\n%safter it:\n%s", before, after)
		}
		inPod(kaas(t, "free-space", "--delete-topic", "junk")).Run(t)
		c.expectJunkGone(v)
	})
}

// On ext4 the claim of the cluster directory needs a block, before any volume is opened.
func TestStartWithOnlyTheReserve(t *testing.T) {
	t.Parallel()
	v := newVolume(t, "ext4", 32*mib)
	b := harness.Start(t, options(v))
	c := newClient(t, b.Bootstrap())
	c.create("orders", 2)
	must.Succeed(t, c.write("orders", 100, 64<<10))
	b.Stop(t)
	v.takeBytes(t)
	b.Resume(t)
	c.expectWayOut("orders")
}

// Deleting records on one volume frees nothing on another.
func TestFreeSpaceBesideAnExhaustedClusterDirectory(t *testing.T) {
	t.Parallel()
	v, data := newVolume(t, "tmpfs", 8*mib), t.TempDir()
	b := harness.Start(t, harness.Options{Dir: data, Flags: []string{"--cluster-dir", v.data()}, Overrides: map[string]string{reserveKey: "0"}})
	c := newClient(t, b.Bootstrap())
	c.create("orders", 1)
	must.Succeed(t, c.write("orders", 1, 100))
	v.takeBytes(t)
	result := kaas(t, "free-space", "--data-dir", data, "--cluster-dir", v.data(), "--delete-topic", "orders").Try(t)
	must.Succeed(t, contains(result.Errors, "nothing was deleted"))
	c.expectRecords("orders")
}
