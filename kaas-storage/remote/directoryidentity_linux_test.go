package remote_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestReplacedDirectoryIsRefused(t *testing.T) {
	list := func(store remote.Store) error {
		_, err := store.List(t.Context(), "a/", "", 9)
		return err
	}
	root, unmounted := filepath.Join(t.TempDir(), "cold"), filepath.Join(t.TempDir(), "cold")
	writer, reader := remote.NewDirectory(root, vfs.Modes{}), remote.NewDirectory(root, vfs.Modes{})
	expectRefusals := func() {
		t.Helper()
		for _, store := range []remote.Store{writer, reader} {
			_, err := get(t.Context(), store)
			for i, err := range []error{err, list(store), put(t.Context(), store), store.Delete(t.Context(), key)} {
				if err == nil || !strings.Contains(err.Error(), "mount it again") {
					t.Errorf("call %d: %v", i, err)
				}
			}
		}
	}
	must.Succeed(t, errors.Join(os.Mkdir(root, 0o700), put(t.Context(), writer), list(reader)))

	must.Succeed(t, errors.Join(os.Rename(root, unmounted), os.Mkdir(root, 0o700)))
	expectRefusals()
	if left, _ := os.ReadDir(root); len(left) > 0 {
		t.Errorf("the mount point has %v", left)
	}
	must.Succeed(t, put(t.Context(), remote.NewDirectory(root, vfs.Modes{}))) // another store, with the same key
	expectRefusals()

	// A new mount may have other device and inode numbers.
	must.Succeed(t, errors.Join(os.RemoveAll(root), os.CopyFS(root, os.DirFS(unmounted)), put(t.Context(), writer), list(reader)))
}
