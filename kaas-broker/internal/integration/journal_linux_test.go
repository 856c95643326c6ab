package integration_test

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// crashWithBoundSlots runs a broker until its slots use a journal in clusterDir, and ends it so that
// it writes nothing more.
func crashWithBoundSlots(t *testing.T, o broker.Options, clusterDir string) {
	t.Helper()
	var crashed atomic.Bool
	o.WrapFS = func(inner vfs.FS) vfs.FS {
		return faultfs.NewFault(inner, func(op vfs.Op) error {
			if crashed.Load() && op.Kind < vfs.OpCloseDir && !op.After {
				return syscall.EIO
			}
			return nil
		})
	}
	r := runOn(t, o)
	r.create("orders", "default")
	r.commit("orders", 7)
	r.until("the slots use a journal", func() bool {
		journals, _ := filepath.Glob(filepath.Join(clusterDir, storage.JournalDir, "*", "open"))
		return len(journals) > 0
	})
	crashed.Store(true)
	_ = r.stop() // the handovers fail
}

func TestSlotsFindTheirJournalWhereverTheClusterDirIs(t *testing.T) {
	t.Parallel()
	options := func(t *testing.T, data string, more ...string) broker.Options {
		t.Helper()
		return broker.Options{Config: load(t, append(more, "--health-addr", "off", "--data-dir", data, "--override", "kaas.storage.reserve.bytes=0")...)}
	}
	for name, relocate := range map[string]func(t *testing.T, data, elsewhere string) broker.Options{
		"on its own volume": func(t *testing.T, data, elsewhere string) broker.Options {
			return options(t, data, "--cluster-dir", elsewhere)
		},
		"behind a link": func(t *testing.T, data, elsewhere string) broker.Options {
			if err := os.Symlink(elsewhere, filepath.Join(data, "__cluster")); err != nil {
				t.Fatal(err)
			}
			return options(t, data)
		},
	} {
		t.Run(name, func(t *testing.T) {
			data, elsewhere := t.TempDir(), filepath.Join(t.TempDir(), "control")
			crashWithBoundSlots(t, options(t, data), filepath.Join(data, "__cluster"))
			if err := os.Rename(filepath.Join(data, "__cluster"), elsewhere); err != nil {
				t.Fatal(err)
			}
			if offset := runOn(t, relocate(t, data, elsewhere)).committed("orders"); offset != 7 {
				t.Errorf("committed offset %d, want 7", offset)
			}
		})
	}
}

// The slots' journal is the only one here, so a repair that looks in the data directory's root fails.
func TestRepairReadsTheSlotsJournal(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	o := broker.Options{Config: load(t, "--health-addr", "off", "--data-dir", data, "--override", "kaas.storage.reserve.bytes=0")}
	crashWithBoundSlots(t, o, filepath.Join(data, "__cluster"))
	for _, name := range []string{storage.JournalDir, "orders"} {
		if err := os.RemoveAll(filepath.Join(data, name)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := repairIn(t, o); err != nil {
		t.Error(err)
	}
}
