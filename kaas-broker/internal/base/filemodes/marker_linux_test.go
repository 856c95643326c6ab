package filemodes_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/filemodes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
)

func TestVolumeIsWalkedOnlyWhenItMayHavePrivateFiles(t *testing.T) {
	dir := t.TempDir()
	identity, deep := filepath.Join(dir, ".kaas-volume.json"), filepath.Join(dir, "__cluster", "cluster.json")
	expectWalk := func(when string, node int32, want bool) {
		t.Helper()
		must.Succeed(t, os.Chmod(deep, 0o600))
		if changed, err := filemodes.ShareVolume(t.Context(), dir, node); err != nil || (changed > 0) != want {
			t.Errorf("%s: changed %d, %v", when, changed, err)
		}
	}
	_, err := filemodes.ShareVolume(t.Context(), dir, 1)
	if entries, _ := os.ReadDir(dir); err != nil || len(entries) > 0 {
		t.Errorf("an empty mount point has %v: %v", entries, err)
	}
	must.Succeed(t, errors.Join(os.Mkdir(filepath.Dir(deep), 0o700), os.WriteFile(deep, nil, 0o600), os.WriteFile(identity, nil, 0o600),
		os.WriteFile(filepath.Join(dir, "foreign.key"), nil, 0o600)))
	expectWalk("the first start", 1, true)
	expectWalk("a restart", 1, false)
	expectWalk("another broker", 2, true)
	must.Succeed(t, errors.Join(filemodes.Unmark(dir, 1), filemodes.Unmark(dir, 1)))
	expectWalk("after a start without group access", 1, true)
	must.Succeed(t, os.Chmod(identity, 0o600))
	expectWalk("with a private file in the root", 1, true)

	must.Succeed(t, os.Chmod(identity, 0o600))
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	filemodes.ShareVolume(canceled, dir, 1)
	must.Succeed(t, os.Chmod(identity, 0o660))
	expectWalk("after an interrupted walk", 1, true)
}
