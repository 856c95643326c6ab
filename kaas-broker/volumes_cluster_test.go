package broker_test

import (
	"testing"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// All brokers of a new cluster use its volumes soon, but for one on whose machine a volume is not
// mounted.
func TestClusterOpensItsVolumes(t *testing.T) {
	var unmounted vfs.FS
	prepare := func(f *fixture) {
		withBulk(f)
		unmounted = vfs.NewMem(1 << 20)
		f.adjust = func(p *testcluster.Process, o *broker.Options) {
			if p.Node == 3 {
				o.OpenVolume = func(config.Volume) (vfs.FS, error) { return unmounted, nil }
			}
		}
	}
	playStarted(t, 3, prepare, func(f *fixture) {
		t := f.t
		time.Sleep(20 * time.Second)
		for i, n := range f.nodes {
			if offline := n.Report().OfflineVolumes; (len(offline) > 0) != (i == 2) {
				t.Errorf("broker %d: away are %+v", n.id(), offline)
			}
		}
		root, err := unmounted.OpenDir(".")
		if err != nil {
			t.Fatal(err)
		}
		defer root.Close()
		if entries, err := root.List(); err != nil || len(entries) > 0 {
			t.Errorf("%v in the directory where nothing is mounted, error %v", entries, err)
		}
	})
}
