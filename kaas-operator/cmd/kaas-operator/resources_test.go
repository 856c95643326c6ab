package main

import (
	"path/filepath"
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

// The manual fills the variable from kubectl, which prints nothing when it fails.
func TestExportRefusesEmptyTeams(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("KUBECONFIG", filepath.Join(dir, "missing"))
	t.Setenv("POD_NAMESPACE", "kafka")
	t.Setenv("KAAS_TEAMS", "")
	if err := (exportRequest{file: filepath.Join(dir, "resources.json")}).run(); err == nil || !strings.Contains(err.Error(), "KAAS_TEAMS is empty") {
		t.Errorf("the export ends with %v", err)
	}
}
