package bubble

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// toolchain returns a GOROOT whose runtime an overlay may replace. Go refuses that in the module
// cache, which holds the toolchains that it has downloaded, so such a one is copied into dir.
func toolchain(ctx context.Context, dir string) (string, error) {
	output, err := exec.CommandContext(ctx, "go", "env", "GOROOT", "GOMODCACHE").Output()
	if err != nil {
		return "", fmt.Errorf("go env: %w", err)
	}
	root, cache, _ := strings.Cut(strings.TrimSpace(string(output)), "\n")
	if relative, _ := filepath.Rel(cache, root); !filepath.IsLocal(relative) {
		return root, nil
	}
	copied := filepath.Join(dir, filepath.Base(root))
	return copied, copyOnce(root, copied)
}

// copyOnce publishes the copy with a rename, because the tests of several packages run at once.
func copyOnce(from, to string) error {
	if _, err := os.Stat(to); err == nil {
		return nil
	}
	partial, err := os.MkdirTemp(filepath.Dir(to), "new")
	if err != nil {
		return err
	}
	defer os.RemoveAll(partial)
	if err := os.CopyFS(partial, os.DirFS(from)); err != nil {
		return fmt.Errorf("copy the toolchain: %w", err)
	}
	if err := os.Rename(partial, to); !os.IsExist(err) {
		return err
	}
	return nil
}
