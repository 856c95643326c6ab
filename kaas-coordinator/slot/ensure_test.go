package slot_test

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// With another number of slots, every group would look for its offsets in the wrong one.
func TestMountThatFailsBrieflyKeepsItsSlotCount(t *testing.T) {
	for failing := 1; failing <= 4; failing++ {
		disk := vfs.NewMem(0)
		healthy, err := disk.OpenDir(".")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := slot.EnsureSlots(healthy, 4, 0); err != nil {
			t.Fatal(err)
		}
		flaky, err := faultfs.NewFault(disk, faultfs.FailNth(1+failing, nil, syscall.ENOENT)).OpenDir(".")
		if err != nil {
			t.Fatal(err)
		}
		if count, err := slot.EnsureSlots(flaky, 16, 0); err == nil && count != 4 {
			t.Errorf("call %d fails with ENOENT: %d slots, want 4 or an error", failing, count)
		}
	}
}

func TestWrongDigitInTheSlotCount(t *testing.T) {
	for name, text := range map[string]string{
		"with a checksum":    strings.Replace(string(jsonsum.Add([]byte(`{"version":1,"slots":16}`))), "16", "17", 1),
		"without a checksum": `{"version":1,"slots":12}`,
	} {
		dir, err := vfs.NewMem(0).OpenDir(".")
		must.Succeed(t, err)
		_, err = slot.EnsureSlots(dir, 16, 0)
		must.Succeed(t, err)
		must.Succeed(t, vfs.WriteFileAtomic(dir, "coordinator.json", []byte(text)))
		if count, err := slot.EnsureSlots(dir, 16, 0); !errors.Is(err, slot.ErrCorrupt) {
			t.Errorf("%s: %d slots, %v", name, count, err)
		}
	}
}
