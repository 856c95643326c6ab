package main

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	storage "github.com/kaas-rs/kaas/kaas-storage"
)

var names = []string{"orders", "audit"}

func TestJournal(t *testing.T) {
	dirs := []string{""}
	if runtime.GOOS == "linux" {
		dirs = append(dirs, t.TempDir())
	}
	for _, dir := range dirs {
		for _, line := range []string{"one", "two"} {
			if err := run(context.Background(), dir, names, strings.NewReader(line+"\n"), &strings.Builder{}); err != nil {
				t.Fatal(err)
			}
		}
		var out strings.Builder
		if err := run(context.Background(), dir, names, strings.NewReader("three\nfour\n"), &out); err != nil {
			t.Fatal(err)
		}
		if want := map[bool]string{true: "one", false: "three"}[dir != ""]; !strings.Contains(out.String(), "     0  ") || strings.Count(out.String(), want) != len(names) {
			t.Fatalf("printed %q", out.String())
		}
	}
}

// atEnd is an empty input that calls a function while the logs are still open.
type atEnd func()

func (f atEnd) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

func TestLinesGoThroughTheJournal(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has volumes on disk")
	}
	const line = "a journaled line"
	dir, copies := t.TempDir(), 0
	in := io.MultiReader(strings.NewReader(line+"\n"), atEnd(func() {
		files, _ := filepath.Glob(filepath.Join(dir, storage.JournalDir, "*", "*"))
		for _, file := range files {
			content, _ := os.ReadFile(file)
			copies += strings.Count(string(content), line)
		}
	}))
	if err := run(t.Context(), dir, names, in, io.Discard); err != nil || copies != len(names) {
		t.Errorf("the journal had the line %d times: %v", copies, err)
	}
}
