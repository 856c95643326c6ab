package command

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

func TestRestartWithoutTheShare(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	share := filepath.Join(t.TempDir(), "share")
	dir := initialized(t, filepath.Join(share, "kaas"))
	start(t, "--data-dir", dir, "--node-id", "2").stop(t)
	launch(t, "init", "--data-dir", dir).exits(t, exitOK, "already in use")

	must.Succeed(t, os.Rename(share, share+".unmounted"))
	must.Succeed(t, os.Mkdir(share, 0o700))
	launch(t, single(dir, "--node-id", "2")...).exits(t, exitFailed, "is missing", "not mounted", "kaas init --data-dir "+dir)
	requireEmpty(t, share)
}

func TestSingleBrokerRemembersItsMount(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	point, home := t.TempDir(), t.TempDir()
	if err := syscall.Mount("tmpfs", point, "tmpfs", 0, "size=64m"); err != nil {
		t.Skipf("cannot mount a file system: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(point, syscall.MNT_DETACH) })
	binary, err := os.Executable()
	must.Succeed(t, err)
	dir := filepath.Join(point, "kaas")
	restart := func() *process {
		command := exec.Command(binary, single(dir)...)
		command.Env = []string{"HOME=" + home}
		return launchCommand(t, command)
	}
	serving(t, restart()).stop(t)

	must.Succeed(t, syscall.Unmount(point, syscall.MNT_DETACH))
	record := filepath.Join(home, ".local/state/kaas/mounts")
	restart().exits(t, exitFailed, "nothing is mounted at "+point, record)
	requireEmpty(t, point)
	must.Succeed(t, os.Remove(record))
	serving(t, restart()).stop(t)
}

func requireEmpty(t *testing.T, dir string) {
	t.Helper()
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		t.Errorf("the mount point has %v, error %v", entries, err)
	}
}
