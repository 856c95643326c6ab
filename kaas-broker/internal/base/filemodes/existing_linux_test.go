package filemodes_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/filemodes"
)

func TestOnlyOwnFilesAreShared(t *testing.T) {
	const topic = "orders/0b0e5a2c-6f0e-4c53-9d6b-0d4f1b8d7a11"
	want := map[string]fs.FileMode{
		topic + "/0/manifest.00000001":     0o660,
		".kaas-volume.json":                0o660,
		"__cluster.journal/a/00000001":     0o660,
		"__cluster/peer.00000001.key":      0o640,
		"__cluster/users.00000001.json":    0o640,
		".kaas-snapshots/a/inventory.json": 0o600,
		"server.key":                       0o600,
		"tls/server.key":                   0o600,
		".snapshot/" + topic + "/file":     0o600,
	}
	dir := t.TempDir()
	for name := range want {
		name = filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(
		os.Chmod(filepath.Join(dir, "orders"), 0o700|fs.ModeSetgid),
		os.Symlink("../server.key", filepath.Join(dir, "__cluster", "link")),
	); err != nil {
		t.Fatal(err)
	}
	want["orders"], want["tls"] = fs.ModeDir|fs.ModeSetgid|0o770, fs.ModeDir|0o700
	want[".kaas-snapshots"], want[".kaas-snapshots/a"] = fs.ModeDir|0o770, fs.ModeDir|0o700

	if changed, err := filemodes.ShareVolume(t.Context(), dir, 1); err != nil || changed == 0 {
		t.Fatalf("changed %d: %v", changed, err)
	}
	for name, mode := range want {
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		if info.Mode() != mode {
			t.Errorf("%s has mode %v, want %v", name, info.Mode(), mode)
		}
	}
	if changed, err := filemodes.ShareVolume(t.Context(), dir, 1); err != nil || changed != 0 {
		t.Errorf("the second time changed %d: %v", changed, err)
	}
}
