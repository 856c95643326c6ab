package main

import (
	"os/exec"
	"strings"
	"testing"
)

func TestTypeMayMoveBehindAnAlias(t *testing.T) {
	const (
		definition = "type Key struct{ Topic string }\nfunc (Key) IsSlot() bool { return false }\n"
		use        = "func Find([]Key) {}\n"
		alias      = "package lib\nimport \"example.com/lib/keys\"\ntype Key = keys.Key\n"
	)
	r := newRepository(t)
	r.write("kaas-lib/key.go", "package lib\n"+definition+use)
	r.commit()
	r.write("releases.txt", r.git("rev-parse", "HEAD"))
	apidiff, err := exec.Command("go", "tool", "-n", "apidiff").Output()
	if err != nil {
		t.Fatal(err)
	}
	r.apidiff = strings.TrimSpace(string(apidiff))

	everyUse := []string{"Find: changed", "Key: changed"}
	for _, test := range []struct {
		definition, use string
		want            []string
	}{
		{definition, use, nil},
		{definition, "func Find([]Key, int) {}\n", []string{"Find: changed"}},
		{strings.Replace(definition, "Topic string", "Topic int", 1), use, everyUse},
		{strings.Replace(definition, "Topic string", "Topic string; tags []string", 1), use, everyUse},
		{strings.Replace(definition, "(Key)", "(*Key)", 1), use, everyUse},
	} {
		r.write("kaas-lib/keys/keys.go", "package keys\n"+test.definition)
		r.write("kaas-lib/key.go", alias+test.use)
		r.expect("go", test.want...)
	}
}
