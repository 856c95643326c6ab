package main

import (
	"context"
	_ "embed"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/tools/inventory"
)

//go:embed testdata/probe/main.go
var probeSource []byte

// candidate matches the string literals that may be a setting or a variable of the broker.
var candidate = regexp.MustCompile(`^([a-z][a-z0-9]*(\.[a-z0-9]+)*|KAAS_[A-Z0-9_]*[A-Z0-9])$`)

// probeBroker adds the settings, their variables, and the metrics of the broker in a tree. The
// probe needs an internal package, so an overlay compiles it as part of kaas-broker.
func (g guard) probeBroker(ctx context.Context, tree string, literals []string, found names) error {
	module := filepath.Join(tree, "kaas-broker")
	if !exists(module) {
		return nil
	}
	source := filepath.Join(g.scratch, "probe.go")
	if err := os.WriteFile(source, probeSource, 0o644); err != nil {
		return err
	}
	probe, err := inventory.Build(ctx, module, "./apiprobe", g.scratch, map[string]string{"apiprobe/main.go": source})
	if err != nil {
		return err
	}
	out, err := inventory.Run(ctx, g.scratch, probe, slices.DeleteFunc(literals, func(s string) bool { return !candidate.MatchString(s) })...)
	for line := range strings.Lines(out) {
		found.add(strings.Fields(line)...)
	}
	return err
}
