package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// shell is a directory and an environment in which a test runs commands.
type shell struct {
	dir string
	env []string
}

func (s shell) run(t *testing.T, script string) string {
	t.Helper()
	output, err := execute(t.Context(), s.dir, s.env, "bash", "-euo", "pipefail", "-c", script)
	must(t, err)
	return output
}

func (s shell) write(t *testing.T, name, content string) {
	t.Helper()
	name = filepath.Join(s.dir, name)
	must(t, os.MkdirAll(filepath.Dir(name), 0o777))
	must(t, os.WriteFile(name, []byte(content), 0o666))
}

func (s shell) read(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(s.dir, name))
	must(t, err)
	return string(content)
}

// useOwnGitIdentity lets a test commit on a machine where git has no user.
func useOwnGitIdentity(t *testing.T) {
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	for _, role := range []string{"AUTHOR", "COMMITTER"} {
		t.Setenv("GIT_"+role+"_NAME", "test")
		t.Setenv("GIT_"+role+"_EMAIL", "test@example.com")
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in:\n%s", part, text)
		}
	}
}
