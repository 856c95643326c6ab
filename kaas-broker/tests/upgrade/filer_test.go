package upgrade

import (
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// buildFiler returns the program of rigs/filer, which needs Linux, root and FUSE.
func buildFiler(t *testing.T) string {
	t.Helper()
	filer := filepath.Join(t.TempDir(), "filer")
	harness.Command{
		Program: "go", Arguments: []string{"build", "-o", filer, "."}, Dir: filepath.Join(harness.Root(t), "rigs", "filer"),
		Env: []string{"GOWORK=off"}, Timeout: 20 * time.Minute,
	}.Run(t)
	return filer
}

// launchFiler mounts dir without delays until the test ends. The command ends with the filer's path.
func launchFiler(t *testing.T, dir string, command ...string) (point string, filer *harness.Process) {
	t.Helper()
	point, mounted := t.TempDir(), make(chan string, 1)
	t.Cleanup(func() { _ = exec.Command("umount", "--lazy", "--no-canonicalize", point).Run() })
	command = append(command, "-profile", "count", dir, point)
	filer = harness.Launch(t, harness.Command{Program: command[0], Arguments: command[1:]}, func(line string) { mounted <- line })
	select {
	case <-mounted:
	case <-time.After(timeout):
		t.Fatalf("the filer has not mounted %s", point)
	}
	return point, filer
}
