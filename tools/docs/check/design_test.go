package main

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestDesigns(t *testing.T) {
	sources := map[string]string{
		"a/log.go":          "package a\n\ntype Log struct{ size int }\n\nfunc (l *Log) Append() {}\n\ntype Ring[T any] struct{}\n\nfunc (r *Ring[T]) Push() {}\n",
		"a/inner/inner.go":  "package inner\n\nconst Limit = 1\n\ntype Store interface{ Get() }\n",
		"a/tests/nested.go": "package nested\n\nfunc Hidden() {}\n",
		"b/b.go":            "package b\n\nfunc Call() {}\n",
	}
	for _, c := range []struct {
		name, text string
		missing    []string
	}{
		{"everything exists", "`Log`, `Log.Append`, `Log.size`, `Ring.Push`, `a.Log`, `inner.Limit`, `inner.Store.Get`, `b.Call`, `log.go`, `inner/inner.go`, `inner/`", nil},
		{"prose", "`acks` of `/healthz`, `.index` and `leader.<epoch>`", nil},
		{"a member that is gone", "`Log.Close` and `Log.Append`", []string{"Log.Close"}},
		{"a file that is gone", "`gone.go`, `inner/gone.go`", []string{"gone.go", "inner/gone.go"}},
		{"a package's name is left out", "`Limit`, `Call`", []string{"Limit", "Call"}},
		{"modules of tests are not looked at", "`nested.Hidden`", []string{"nested.Hidden"}},
		{"code blocks are not looked at", "```go\nx := `Gone`\n```\n`Log`", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			tree, names := fstest.MapFS{"a/DESIGN.md": {Data: []byte(c.text)}}, []string{"a/DESIGN.md"}
			for name, text := range sources {
				tree[name], names = &fstest.MapFile{Data: []byte(text)}, append(names, name)
			}
			found := &checker{files: map[string]string{}, paths: map[string]bool{}, pages: map[string]*page{}}
			if err := found.read(tree, names); err != nil {
				t.Fatal(err)
			}
			found.checkDesigns()
			if !slices.EqualFunc(found.problems, c.missing, strings.Contains) {
				t.Errorf("reported %q, want %q", found.problems, c.missing)
			}
		})
	}
}
