package restic_test

import (
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
)

// A signal to the process group can end restic before this process has noticed its own.
func TestOnlyAKilledResticMayLackMemory(t *testing.T) {
	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt) // or the child could inherit an ignored SIGINT
	defer stop()
	dir := t.TempDir()
	if err := os.Symlink("/bin/sh", filepath.Join(dir, "restic")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	for name, want := range map[string]string{"INT": "it was interrupted", "TERM": "it was interrupted", "KILL": "lack of memory"} {
		if err := (restic.Client{}).Run(ctx, nil, "-c", "kill -"+name+" $$"); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("SIG%s: got %v, want %q", name, err, want)
		}
	}
}
