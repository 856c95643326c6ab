package slot_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestLayoutWithoutAChecksumGetsOne(t *testing.T) {
	const name = "coordinator.json"
	dir, err := vfs.NewMem(0).OpenDir(".")
	must.Succeed(t, err)
	_, err = slot.EnsureSlots(dir, 4, 0)
	must.Succeed(t, err)
	must.Succeed(t, vfs.WriteFileAtomic(dir, name, []byte(`{"version":1,"slots":4}`)))
	_, err = slot.EnsureSlots(dir, 4, 0)
	must.Succeed(t, err)
	text, err := vfs.ReadFile(dir, name, 1<<10)
	must.Succeed(t, err)
	must.Succeed(t, vfs.WriteFileAtomic(dir, name, bytes.Replace(text, []byte(`"slots":4`), []byte(`"slots":2`), 1)))
	if count, err := slot.EnsureSlots(dir, 4, 0); !errors.Is(err, slot.ErrCorrupt) {
		t.Errorf("%d slots, %v", count, err)
	}
}
