package main

import (
	"context"
	"encoding/json"
	"path/filepath"

	"github.com/kaas-rs/kaas/tools/inventory"
)

// facts are what testdata/probe prints about the broker.
type facts struct {
	BrokerKeys, TopicKeys, GroupKeys []setting
	ForeignKeys                      []string
	Command                          command
	APIs                             []api
	Metrics                          []instrument
}

// probe compiles testdata/probe into the kaas-broker module and runs it. It is two programs,
// because a file added to package config would recompile the whole broker.
func probe(ctx context.Context, root, scratch string) (facts, error) {
	module, sources := filepath.Join(root, "kaas-broker"), filepath.Join(root, "tools/docs/reference/testdata/probe")
	var f facts
	for _, files := range [][]string{
		{"reference/describe.go", "reference/main.go", "reference/meter.go"},
		{"reference/describe.go", "reference/keys.go", "config/probe.go"},
	} {
		added := map[string]string{}
		for _, file := range files {
			added[file] = filepath.Join(sources, filepath.Base(file))
		}
		program, err := inventory.Build(ctx, module, "./reference", scratch, added)
		if err != nil {
			return facts{}, err
		}
		out, err := inventory.Run(ctx, module, program)
		if err != nil {
			return facts{}, err
		}
		if err := json.Unmarshal([]byte(out), &f); err != nil {
			return facts{}, err
		}
	}
	return f, nil
}
