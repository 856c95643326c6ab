package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// facts are what testdata/probe prints about the broker.
type facts struct {
	BrokerKeys, TopicKeys, GroupKeys []setting
	ForeignKeys                      []string
	Command                          command
	APIs                             []api
	Metrics                          []instrument
}

// probe compiles testdata/probe into the kaas-broker module and runs it. The overlay gives it
// internal packages and unexported tables, without a line or a dependency in the product.
func probe(ctx context.Context, root, scratch string) (facts, error) {
	module, sources := filepath.Join(root, "kaas-broker"), filepath.Join(root, "tools/docs/reference/testdata/probe")
	overlay, err := json.Marshal(map[string]map[string]string{"Replace": {
		filepath.Join(module, "config/probe.go"):    filepath.Join(sources, "config.go"),
		filepath.Join(module, "reference/main.go"):  filepath.Join(sources, "main.go"),
		filepath.Join(module, "reference/meter.go"): filepath.Join(sources, "meter.go"),
	}})
	if err != nil {
		return facts{}, err
	}
	file := filepath.Join(scratch, "overlay.json")
	if err := os.WriteFile(file, overlay, 0o600); err != nil {
		return facts{}, err
	}
	out, err := output(ctx, module, "go", "run", "-overlay", file, "./reference")
	if err != nil {
		return facts{}, err
	}
	var f facts
	return f, json.Unmarshal(out, &f)
}

// output runs a program in dir. The go command uses only a go.work in dir itself.
func output(ctx context.Context, dir, program string, args ...string) ([]byte, error) {
	workspace := filepath.Join(dir, "go.work")
	if _, err := os.Stat(workspace); err != nil {
		workspace = "off"
	}
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	cmd.Env = append(cmd.Environ(), "GOWORK="+workspace)
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("run %s in %s: %w\n%s", cmd, dir, err, &stderr)
	}
	return out, nil
}
