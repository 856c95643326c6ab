package fullvolume

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// The restore copies to a file system that is too small at first. The snapshot is then deleted from its
// own exhausted volume.
func TestSnapshotsOnExhaustedVolumes(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"tmpfs", "ext4"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			source, target := newVolume(t, kind, 64*mib), newVolume(t, kind, 64*mib)
			b := harness.Start(t, options(source))
			c := newClient(t, b.Bootstrap())
			c.create("orders", 2)
			must.Succeed(t, c.write("orders", 40, 256<<10))
			snapshot := strings.TrimSpace(c.admin("snapshots", "create", "nightly").Run(t))
			b.Kill(t)

			target.fillTo(t, 80)
			restore := kaas(t, "snapshots", "restore", snapshot, "--data-dir", target.data(), "--override", reserveKey+"="+reserve)
			result := restore.Try(t)
			must.Succeed(t, contains(result.Errors, "no space left on device; correct that, and run this command again"))
			must.Succeed(t, os.Remove(filepath.Join(string(target), "other")))
			restore.Run(t)
			c.bootstrap = harness.Start(t, options(target)).Bootstrap()
			c.expectRecords("orders")

			must.Succeed(t, contains(kaas(t, "free-space", "--data-dir", source.data(), "--delete-topic", "orders").Run(t), "Snapshots or cloned topics share the other 2"))
			source.takeBytes(t)
			must.Succeed(t, contains(kaas(t, "free-space", "--data-dir", source.data(), "--delete-snapshot", "nightly").Run(t), "and freed 2"))
			if free, _ := source.usage(t); free < 16*mib {
				t.Errorf("only %d bytes are free", free)
			}
		})
	}
}
