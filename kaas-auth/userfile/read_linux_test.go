package userfile_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
)

func TestReadStopsAtTheLimit(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte("1234"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, read := range []func(string, int) ([]byte, error){userfile.Read, userfile.ReadPromptly} {
		if data, err := read(path, 4); string(data) != "1234" || err != nil {
			t.Errorf("at the limit: %q, %v", data, err)
		}
		if _, err := read(path, 3); !errors.Is(err, userfile.ErrTooLarge) {
			t.Errorf("past the limit: %v", err)
		}
		if _, err := read("/dev/zero", 1<<20); err == nil || !strings.Contains(err.Error(), "/dev/zero: larger than the limit of 1 MiB") {
			t.Errorf("endless: %v", err)
		}
	}
}

func TestPipeWithoutWriter(t *testing.T) {
	path := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	if data, err := userfile.ReadPromptly(path, 4); len(data) != 0 || err != nil {
		t.Errorf("ReadPromptly: %q, %v", data, err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := userfile.Await(ctx, func() ([]byte, error) { return userfile.Read(path, 4) }); !errors.Is(err, context.Canceled) {
		t.Errorf("Await: %v", err)
	}
	if err := os.WriteFile(path, nil, 0o600); err != nil { // ends the abandoned read
		t.Fatal(err)
	}
}
