package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/mountpoints"
)

func TestOfflineCommandsFillNoBareMountPoint(t *testing.T) {
	data, tables := t.TempDir(), t.TempDir()
	bare, err := filepath.EvalSymlinks(t.TempDir())
	must.Succeed(t, err)
	mounts := mountpoints.Table{Mounted: tables + "/mounts", Fstab: tables + "/fstab"}
	must.Succeed(t, os.WriteFile(mounts.Mounted, []byte("/dev/vda / ext4 rw\n"), 0o600))
	must.Succeed(t, os.WriteFile(mounts.Fstab, []byte("filer:/ "+bare+" nfs4 hard\n"), 0o600))
	for _, line := range []string{
		"init --data-dir BARE/kaas",
		"move-cluster-dir DATA/__cluster BARE/control",
		"repair-volumes --data-dir DATA --cluster-dir BARE --rebuild-cluster-dir",
		"repair-volumes --data-dir DATA --log-dirs bulk=BARE --lost-volume bulk",
	} {
		var output strings.Builder
		code := cli.Run(strings.Fields(strings.NewReplacer("BARE", bare, "DATA", data).Replace(line)), cli.Process{
			Stdout: &output, Stderr: &output, Mounts: mounts,
			ActAsBroker: func(*config.Config) (zerolog.Logger, error) { return zerolog.Nop(), nil },
		})
		entries, err := os.ReadDir(bare)
		if code != 1 || !strings.Contains(output.String(), "nothing is mounted at "+bare) || err != nil || len(entries) > 0 {
			t.Errorf("%s: exit code %d, the mount point has %v: %s", line, code, entries, &output)
		}
	}
}
