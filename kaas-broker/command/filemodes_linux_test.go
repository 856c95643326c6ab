package command

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

const (
	groupAccess = "--override=kaas.storage.group.access=true"
	sharedLine  = "the group has access"
)

// checkModes compares the modes of all that is below dir.
func checkModes(t *testing.T, dir string, dirs, files, keys fs.FileMode) {
	t.Helper()
	seen := 0
	err := filepath.Walk(dir, func(name string, info fs.FileInfo, err error) error {
		if err != nil || name == dir {
			return err
		}
		want := files
		if info.IsDir() {
			want = dirs
		} else if strings.HasPrefix(info.Name(), "peer.") || strings.HasPrefix(info.Name(), "users.") {
			want = keys
			seen++
		}
		if got := info.Mode().Perm(); got != want {
			t.Errorf("%s has mode %04o, want %04o", name, got, want)
		}
		return nil
	})
	if err != nil || seen < 2 {
		t.Fatalf("saw %d files with keys: %v", seen, err)
	}
}

func TestGroupAccess(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	dir := initialized(t, t.TempDir())
	member := []string{"--data-dir", dir, "--node-id", "1", "--peer-listener", "127.0.0.1:0"}
	private := start(t, member...)
	produce(t, newClient(t, private.address), "orders", "one")
	private.stop(t)
	checkModes(t, dir, 0o700, 0o600, 0o600)

	shared := start(t, append(member, groupAccess)...)
	shared.await(t, sharedLine)
	produce(t, newClient(t, shared.address), "payments", "two")
	shared.stop(t)
	checkModes(t, dir, 0o770, 0o660, 0o640)

	marker := filepath.Join(dir, fmt.Sprint(".kaas-shared.1.", os.Geteuid()))
	if _, err := os.Stat(marker); err != nil {
		t.Errorf("the next start would walk the volume again: %v", err)
	}
	private = start(t, member...)
	produce(t, newClient(t, private.address), "orders", "three")
	private.stop(t)
	if _, err := os.Stat(marker); err == nil {
		t.Error("the new private files would never be shared")
	}
}

func TestAnotherUserOfTheGroup(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("only root can start processes of other users")
	}
	home := t.TempDir()
	dir, binary := filepath.Join(home, "data"), filepath.Join(home, "kaas")
	self, err := os.ReadFile("/proc/self/exe")
	if err != nil {
		t.Fatal(err)
	}
	// No other test may fork while the file is open for writing: exec would fail with ETXTBSY.
	syscall.ForkLock.RLock()
	err = os.WriteFile(binary, self, 0o755)
	syscall.ForkLock.RUnlock()
	for _, err := range []error{
		err, os.Mkdir(dir, 0o777),
		os.Chmod(filepath.Dir(home), 0o755), os.Chmod(home, 0o755), os.Chmod(binary, 0o755), os.Chmod(dir, 0o777),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if !isReachable(home) {
		t.Skip("other users cannot reach the temporary directory")
	}
	as := func(uid, gid uint32, more ...string) *process {
		command := exec.Command(binary, slices.Concat(freePorts(nil), []string{"--data-dir", dir, "--node-id", "1", "--peer-listener", "127.0.0.1:0"}, more)...)
		command.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uid, Gid: gid}}
		return launchCommand(t, command)
	}
	initialize := exec.Command(binary, "init", "--data-dir", dir)
	initialize.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 61001, Gid: 61000}}
	launchCommand(t, initialize).exits(t, exitOK)
	first := serving(t, as(61001, 61000))
	produce(t, newClient(t, first.address), "orders", "one")
	first.stop(t)

	as(61002, 61000, groupAccess).exits(t, exitFailed, "run kaas as uid 61001", "kaas.storage.group.access")
	first = serving(t, as(61001, 61000, groupAccess))
	first.await(t, sharedLine)
	produce(t, newClient(t, first.address), "orders", "two")
	first.kill(t)

	as(61002, 61009, groupAccess).exits(t, exitFailed, "a member of gid 61000")
	second := serving(t, as(61002, 61000, groupAccess))
	produce(t, newClient(t, second.address), "orders", "three")
	if got := contents(t, second.address, "orders"); !slices.Equal(got, []string{"one", "two", "three"}) {
		t.Errorf("the second user's broker has %q", got)
	}
	second.stop(t)
}

// isReachable reports whether every user may enter dir.
func isReachable(dir string) bool {
	info, err := os.Stat(dir)
	return err == nil && info.Mode()&0o001 != 0 && (dir == "/" || isReachable(filepath.Dir(dir)))
}
