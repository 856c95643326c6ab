package filesystems

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// fileSystem is a running file system of rigs/fs-rig.
type fileSystem struct {
	name, dir string
	// mounts are the numbers of the mounts that work. CephFS evicts a frozen client for good.
	mounts []int
	used   int // directories so far
}

// chosen returns those of the names that KAAS_FILE_SYSTEMS lists, and skips the test if none is.
func chosen(t *testing.T, names ...string) []string {
	t.Helper()
	harness.NeedKaas(t)
	listed := strings.Fields(strings.ReplaceAll(os.Getenv("KAAS_FILE_SYSTEMS"), ",", " "))
	for _, name := range listed {
		if _, err := os.Stat(rigPath(t, "fs", name+".sh")); err != nil {
			t.Fatalf("KAAS_FILE_SYSTEMS: rigs/fs-rig has no file system %q", name)
		}
	}
	found := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !slices.Contains(listed, name) })
	if len(found) == 0 {
		t.Skipf("run make test SUITE=file-systems with one of %v in FILE_SYSTEMS", names)
	}
	return found
}

func rigPath(t *testing.T, parts ...string) string {
	return filepath.Join(harness.Root(t), "rigs", "fs-rig", filepath.Join(parts...))
}

// statusNotInstalled is the exit status of up.sh for a file system that it cannot install.
const statusNotInstalled = 77

func startFileSystem(t *testing.T, name string, mounts int, env ...string) *fileSystem {
	t.Helper()
	// Not t.TempDir: its path is too long for the servers' Unix sockets.
	dir, err := os.MkdirTemp("", "fs") //nolint:usetesting // see above
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if output, err := exec.Command(rigPath(t, "down.sh"), dir).CombinedOutput(); err != nil {
			t.Errorf("down.sh: %v\n%s", err, output)
		}
	})
	up := harness.Command{Program: rigPath(t, "up.sh"), Arguments: []string{name, dir, strconv.Itoa(mounts)}, Env: env, Timeout: 20 * time.Minute}
	if result := up.Try(t); result.Status == statusNotInstalled {
		_ = os.Remove(dir) // down.sh leaves a directory that up.sh has not used
		harness.Missing(t, result.Errors)
	} else if result.Status != 0 {
		t.Fatalf("%s: status %d\n%s\n%s", up, result.Status, result.Output, result.Errors)
	}
	f := &fileSystem{name: name, dir: dir}
	for i := range mounts {
		f.mounts = append(f.mounts, i+1)
	}
	return f
}

func (f *fileSystem) root(mount int) string { return filepath.Join(f.dir, strconv.Itoa(mount)) }

// newDirectory returns the paths of a new directory on the first count mounts.
func (f *fileSystem) newDirectory(count int) []string {
	f.used++
	var paths []string
	for _, mount := range f.mounts[:count] {
		paths = append(paths, filepath.Join(f.root(mount), "kaas"+strconv.Itoa(f.used)))
	}
	return paths
}

// mountOf returns the number of a broker's mount.
func mountOf(b *harness.Broker) int {
	mount, _ := strconv.Atoi(filepath.Base(filepath.Dir(b.Dir())))
	return mount
}

func (f *fileSystem) state(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(f.dir, "state", name))
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(text))
}

// signalMount signals the process group of a mount's client.
func (f *fileSystem) signalMount(t *testing.T, mount int, signal syscall.Signal) {
	t.Helper()
	pid, err := strconv.Atoi(f.state(t, "client"+strconv.Itoa(mount)+".pid"))
	if err == nil {
		err = syscall.Kill(-pid, signal)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// dropIfDead reports whether a mount cannot be written to, and then does not use it again.
func (f *fileSystem) dropIfDead(mount int) bool {
	if os.Mkdir(filepath.Join(f.root(mount), "alive"+strconv.Itoa(f.used)), 0o700) == nil {
		return false
	}
	f.mounts = slices.DeleteFunc(f.mounts, func(m int) bool { return m == mount })
	return true
}

// withCheck returns options that force a claim check, also a weak one. "" leaves the choice to kaas.
func withCheck(check string) harness.Options {
	if check == "" {
		return harness.Options{}
	}
	return harness.Options{Overrides: map[string]string{"kaas.storage.claim.check": check, "kaas.storage.allow.unsafe": "true"}}
}

func defaultOptions() harness.Options { return withCheck(os.Getenv("KAAS_CLAIM_CHECK")) }
