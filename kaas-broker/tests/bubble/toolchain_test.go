package bubble

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
)

func TestOnlyADownloadedToolchainIsCopied(t *testing.T) {
	cache, kept := t.TempDir(), t.TempDir()
	root := filepath.Join(cache, "toolchain")
	if err := os.CopyFS(root, fstest.MapFS{"bin/go": {Mode: 0o555}}); err != nil {
		t.Fatal(err)
	}
	t.Chdir(kept) // outside of any module
	t.Setenv("GOTOOLCHAIN", "local")
	t.Setenv("GOROOT", root)
	for _, c := range []struct{ cache, want string }{
		{t.TempDir(), root},
		{cache, filepath.Join(kept, "toolchain")},
		{cache, filepath.Join(kept, "toolchain")}, // the copy exists
	} {
		t.Setenv("GOMODCACHE", c.cache)
		got, err := toolchain(t.Context(), kept)
		if err != nil || got != c.want {
			t.Fatalf("GOROOT is %q (%v), want %q", got, err, c.want)
		}
		if info, err := os.Stat(filepath.Join(got, "bin", "go")); err != nil || info.Mode()&0o100 == 0 {
			t.Fatalf("%s has no executable go: %v", got, err)
		}
	}
}
