package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// execute runs a program in dir with further environment variables, and returns its trimmed
// standard output. The error includes its standard error.
func execute(ctx context.Context, dir string, env []string, program string, args ...string) (string, error) {
	command := exec.CommandContext(ctx, program, args...)
	command.Dir = dir
	command.Env = append(os.Environ(), env...)
	var stderr bytes.Buffer
	command.Stderr = &stderr
	stdout, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s in %s: %w\n%s%s", program, strings.Join(args, " "), dir, err, stdout, &stderr)
	}
	return strings.TrimSpace(string(stdout)), nil
}
