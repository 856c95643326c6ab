package stores

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/office"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestRebuildTellsARunningBrokerFromACrashedOne(t *testing.T) {
	for _, running := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			disk := vfs.NewMem(0)
			root, err := disk.OpenDir(".")
			if err != nil {
				t.Fatal(err)
			}
			defer root.Close()
			write := func(name, content string) {
				if err := vfs.WriteFileAtomic(root, name, []byte(content)); err != nil {
					t.Error(err)
				}
			}
			write(".kaas-volume.json", `{"clusterId":"one"}`)
			write(probePrefix+"1", "first")
			if running {
				time.AfterFunc(office.ProbeInterval, func() { write(probePrefix+"1", "second") })
			}
			rebuilt := false
			o := Options{Config: &config.Config{ClusterDir: t.TempDir()}, Rebuild: func(string) { rebuilt = true }}
			if err := rebuildIdentity(t.Context(), o, disk, disk, config.ClusterName); (err != nil) != running || rebuilt == running {
				t.Errorf("running: %v, rebuilt: %v, error: %v", running, rebuilt, err)
			}
		})
	}
}
