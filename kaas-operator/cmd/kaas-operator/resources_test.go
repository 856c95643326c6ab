package main

import (
	"strings"
	"testing"
)

func TestParseExport(t *testing.T) {
	for arguments, want := range map[string]exportRequest{
		"a.json":                {"a.json", true},
		"a.json --skip-secrets": {"a.json", false},
		"--skip-secrets a.json": {"a.json", false},
		"":                      {},
		"--skip-secrets":        {},
		"a.json b.json":         {},
		"a.json --skip-secret":  {},
	} {
		if got, ok := parseExport(strings.Fields(arguments)); ok != (want.file != "") || ok && got != want {
			t.Errorf("%q: %+v, %t", arguments, got, ok)
		}
	}
}
