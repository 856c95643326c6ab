package fullvolume

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/loopfs"
)

// The last broker of a cluster serves all partitions that two have accepted, to producers and to
// consumers that are many segments behind.
func TestAcceptedPartitionsFitTheFileLimit(t *testing.T) {
	// Not parallel: a process that another test starts meanwhile would keep the script open for writing.
	limited := filepath.Join(t.TempDir(), "kaas")
	must.Succeed(t, os.WriteFile(limited, fmt.Appendf(nil, "#!/bin/sh\nulimit -n 1024\nexec '%s' \"$@\"\n", harness.Binary(t)), 0o700))
	t.Parallel()
	cluster := harness.StartCluster(t, 2, harness.Options{Binary: limited, Dir: loopfs.New(t, "tmpfs", 256*mib, 0).Path})
	c := newClient(t, cluster.Bootstrap())
	accepted := 0
	for step := 512; step > 0; step /= 2 {
		result := c.admin("topics", "create", "wide", "--partitions", fmt.Sprint(accepted+step), "--dry-run").Try(t)
		if result.Status == 0 {
			accepted += step
		} else {
			must.Succeed(t, contains(result.Errors, "ulimit -n"))
		}
	}
	c.create("wide", accepted, "segment.bytes=10000")
	must.Succeed(t, c.write("wide", 10, 5000))
	last := cluster.Controller(t)
	cluster.Follower(t).Kill(t)
	for range 2 {
		cluster.Settle(t)
		must.Succeed(t, c.write("wide", 10, 5000))
		c.expectRecords("wide")
		must.Succeed(t, c.write("wide", 1, 5000))
		last.Kill(t)
		last.Resume(t)
	}
	if strings.Contains(last.Log(), "too many open files") {
		t.Error("the broker has run out of file descriptors")
	}
}
