package integration_test

import (
	"fmt"
	"io/fs"
	"sync/atomic"
	"testing"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A volume that is missing is reported, and holds nothing up; it is used as soon as it is there.
func TestMissingVolume(t *testing.T) {
	t.Parallel()
	var mounted atomic.Bool
	bulk := vfs.NewMem(16 << 20)
	b := open(t, broker.Options{
		Config: load(t, "--health-addr", "off", "--data-dir", "/in-memory", "--log-dirs", "bulk=/vols/bulk", "--override", "kaas.storage.reserve.bytes=0"),
		Memory: vfs.NewMem(16 << 20),
		OpenVolume: func(v config.Volume) (vfs.FS, error) {
			if v.Path == "/vols/bulk" && mounted.Load() {
				return bulk, nil
			}
			return nil, fs.ErrNotExist
		},
	})
	serve(t, b)
	awaitReady(t, b)
	for ctx := within(t); len(b.Report().OfflineVolumes) == 0 && ctx.Err() == nil; { // until the first attempt to open it
		time.Sleep(time.Millisecond)
	}
	if r := b.Report(); r.Status != "degraded" || len(r.OfflineVolumes) != 1 || r.OfflineVolumes[0].Volume != "bulk" || r.OfflineVolumes[0].Path != "/vols/bulk" {
		t.Errorf("without the volume: %+v", r)
	}
	mounted.Store(true)
	testwait.Eventually(t, waitTimeout, func() error {
		if len(b.Report().OfflineVolumes) > 0 {
			return fmt.Errorf("with the volume: %+v", b.Report())
		}
		return nil
	})
	if r := b.Report(); r.Status != "ok" {
		t.Errorf("with the volume: %+v", r)
	}
}
