package main

import (
	"path"
	"slices"
	"strings"
	"testing"
)

func TestDependabotCoversEveryModule(t *testing.T) {
	root := shell{dir: "../.."}
	var file struct {
		Updates []struct {
			Ecosystem   string `yaml:"package-ecosystem"`
			Directories []string
			Groups      map[string]any
		}
	}
	must(t, (&repository{root: root.dir}).readYAML(".github/dependabot.yml", &file))
	var patterns []string
	for _, update := range file.Updates {
		if len(update.Groups) == 0 {
			t.Errorf("the updates of %s %v are not grouped", update.Ecosystem, update.Directories)
		}
		if update.Ecosystem == "gomod" {
			patterns = append(patterns, update.Directories...)
		}
	}
	for name := range strings.FieldsSeq(root.run(t, "git ls-files '*/go.mod'")) {
		dir := "/" + path.Dir(name)
		if !slices.ContainsFunc(patterns, func(pattern string) bool { matches, _ := path.Match(pattern, dir); return matches }) {
			t.Errorf("add %s to .github/dependabot.yml", dir)
		}
	}
}
