package enginetest_test

import (
	"errors"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestTakeOfAMovedPartitionIsErrMoving(t *testing.T) {
	memory := vfs.NewMem(64 << 20)
	b := newBench(t, memory, storage.Options{RetentionInterval: -1})
	other, err := openOther(memory)
	must.Succeed(t, err)
	p := b.take()
	must.Succeed(t, move(memory, p, storage.MoveOptions{Volume: other}))
	p.Abandon()
	_, err = b.engine.Take(t.Context(), b.dir(), storage.TakeOptions{Label: "p", Config: b.config})
	if !errors.Is(err, storage.ErrMoving) { //nolint:staticcheck // the deprecated name must keep working
		t.Errorf("got %v, want ErrMoving", err)
	}
}
