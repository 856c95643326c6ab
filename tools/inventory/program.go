// Package inventory reads what a tree of kaas offers, for the API guard and for the tools of the
// manual: Go declarations, the schemas of the chart and the CRDs, and the output of its programs.
package inventory

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// workspaceOf returns the go.work at the root of the tree whose product has dir, or "off". In that
// workspace the go command reuses what `make build` has compiled.
func workspaceOf(dir string) string {
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		workspace := filepath.Join(filepath.Dir(dir), "go.work")
		if _, err := os.Stat(workspace); err == nil && strings.HasPrefix(filepath.Base(dir), "kaas-") {
			return workspace
		}
	}
	return "off"
}

// Run runs a program in dir and returns its standard output.
func Run(ctx context.Context, dir, program string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "GOWORK="+workspaceOf(dir))
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("run %s %s in %s: %w\n%s", filepath.Base(program), strings.Join(args, " "), dir, err, &stderr)
	}
	return string(out), nil
}

// Build compiles the program in dir into the directory scratch, and returns its path. An overlay
// adds files to the module: each key is a path below dir, and its value the file with the content.
// So a probe can read internal packages without being part of the product.
func Build(ctx context.Context, dir, pkg, scratch string, added map[string]string) (string, error) {
	replace := map[string]string{}
	for name, source := range added {
		replace[filepath.Join(dir, name)] = source
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay, program := filepath.Join(scratch, "overlay.json"), filepath.Join(scratch, filepath.Base(filepath.Join(dir, pkg)))
	if err := os.WriteFile(overlay, text, 0o600); err != nil {
		return "", err
	}
	_, err = Run(ctx, dir, "go", "build", "-overlay", overlay, "-ldflags=-s -w", "-o", program, pkg)
	return program, err
}
