package storagecheck

import (
	"errors"
	"io"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A holder that fails removes its directory, under a taker that is about to write there.
func TestHoldersErrorIsNotHiddenByItsCleanup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := vfs.NewMem(0)
		after := func(delay time.Duration, err error) func() error {
			return func() error {
				time.Sleep(delay)
				return err
			}
		}
		holder := failing(vfs.OpList, "", after(time.Second, syscall.EIO))(server)
		taker := failing(vfs.OpCreate, "", after(2*time.Second, syscall.ENOENT))(server)
		err := runBoth(t.Context(), testOptions(), sideOf(holder, "a", vfs.Mount{}), sideOf(taker, "a", vfs.Mount{}), io.Discard, io.Discard)
		if !errors.Is(err, syscall.EIO) {
			t.Errorf("got %v, want the holder's error", err)
		}
	})
}
