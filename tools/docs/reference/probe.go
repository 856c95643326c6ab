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

// probe compiles testdata/probe into the kaas-broker module and runs it.
func probe(ctx context.Context, root, scratch string) (facts, error) {
	module, sources := filepath.Join(root, "kaas-broker"), filepath.Join(root, "tools/docs/reference/testdata/probe")
	program, err := inventory.Build(ctx, module, "./reference", scratch, map[string]string{
		"config/probe.go":    filepath.Join(sources, "config.go"),
		"reference/main.go":  filepath.Join(sources, "main.go"),
		"reference/meter.go": filepath.Join(sources, "meter.go"),
	})
	if err != nil {
		return facts{}, err
	}
	out, err := inventory.Run(ctx, module, program)
	if err != nil {
		return facts{}, err
	}
	var f facts
	return f, json.Unmarshal([]byte(out), &f)
}
