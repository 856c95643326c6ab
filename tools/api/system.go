package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// run runs a program in dir and returns its standard output. The go command sees the module in dir
// as its users do, without the repository's workspace.
func run(ctx context.Context, dir, program string, args ...string) (string, error) {
	workspace := filepath.Join(dir, "go.work") // an installable program has its own
	if !exists(workspace) {
		workspace = "off"
	}
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "GOWORK="+workspace)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("run %s %s in %s: %w\n%s", filepath.Base(program), strings.Join(args, " "), dir, err, &stderr)
	}
	return string(out), nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// readLines returns the trimmed lines of a file, without empty lines and comments.
func readLines(path string) ([]string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var lines []string
	for line := range strings.Lines(strings.TrimPrefix(string(text), "\ufeff")) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}
	return lines, nil
}
