package harness

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
)

// Root is the folder of the repository.
func Root(t testing.TB) string {
	t.Helper()
	root, err := findRoot()
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// findRoot searches upwards from the working directory, because -trimpath removes the paths of
// source files. It searches once, so tests may change the directory afterwards.
var findRoot = sync.OnceValues(func() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "versions.yaml")); err == nil {
			return dir, nil
		}
	}
	return "", errors.New("the working directory is outside of the repository")
})

// RigFile is a path in the repository's folder rigs. The test fails when nothing is there.
func RigFile(t testing.TB, path string) string {
	t.Helper()
	full := filepath.Join(Root(t), "rigs", path)
	if _, err := os.Stat(full); err != nil {
		t.Fatal(err)
	}
	return full
}

// Suite is a path in the folder where `make client-suites` installs the clients of other languages.
// Without it the test is skipped, or fails when KAAS_REQUIRE_CLIENTS is 1.
func Suite(t testing.TB, path string) string {
	t.Helper()
	full := filepath.Join(Root(t), ".cache", "clients", path)
	if _, err := os.Stat(full); err != nil {
		Missing(t, "run `make client-suites` first: "+err.Error())
	}
	return full
}

// Missing ends a test that lacks a program.
func Missing(t testing.TB, message string) {
	t.Helper()
	if os.Getenv("KAAS_REQUIRE_CLIENTS") == "1" {
		t.Fatal(message)
	}
	t.Skip(message)
}
