//go:build linux

package stores_test

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/mountpoints"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// machine has the directories share and control, which pass for NFS mounts, and bare and local, which
// do not. Its fstab lists listed, on which nothing is mounted.
type machine struct {
	t    *testing.T
	root string
}

func newMachine(t *testing.T) machine {
	t.Helper()
	root, err := filepath.EvalSymlinks(t.TempDir())
	must.Succeed(t, err)
	for _, name := range []string{"share", "control", "bare", "local", "listed"} {
		must.Succeed(t, os.Mkdir(filepath.Join(root, name), 0o700))
	}
	must.Succeed(t, os.WriteFile(root+"/mounts", []byte("/dev/vda / ext4 rw 0 0\n"), 0o600))
	must.Succeed(t, os.WriteFile(root+"/fstab", []byte("filer:/ "+root+"/listed nfs4 hard 0 0\n"), 0o600))
	return machine{t, root}
}

type describedFS struct {
	vfs.FS
	description vfs.Description
}

func (d describedFS) Description() vfs.Description { return d.description }

// options reads flags in which @ stands for the machine's root.
func (m machine) options(flags string) stores.Options {
	m.t.Helper()
	c, err := config.Load(config.Input{Args: strings.Fields(strings.ReplaceAll(flags, "@", m.root+"/") + " --override kaas.storage.reserve.bytes=0")})
	must.Succeed(m.t, err)
	open := func(path string) (vfs.FS, error) {
		disk, err := vfs.OSWith(path, vfs.OSOptions{})
		if err != nil {
			return nil, err
		}
		mount := vfs.Mount{Type: "ext4", Point: "/"}
		if strings.HasPrefix(path, m.root+"/share") || strings.HasPrefix(path, m.root+"/control") {
			mount = vfs.Mount{Type: "nfs4", Point: path, Options: "vers=4.1,hard"}
		}
		return describedFS{disk, vfs.Description{Mount: mount, Check: vfs.CheckStatx}}, nil
	}
	return stores.Options{Config: c, OpenFS: open, Mounts: mountpoints.Table{Mounted: m.root + "/mounts", Fstab: m.root + "/fstab", Recorded: m.root + "/recorded"}}
}

func (m machine) start(o stores.Options) error {
	s, err := stores.Open(m.t.Context(), o)
	if err != nil {
		return err
	}
	return s.Close()
}

func (m machine) files() (names []string) {
	m.t.Helper()
	must.Succeed(m.t, filepath.WalkDir(m.root, func(path string, _ fs.DirEntry, err error) error {
		names = append(names, path)
		return err
	}))
	return names
}

// refused starts twice, because the first start must leave nothing that lets the second one pass.
func (m machine) refused(o stores.Options, want error, parts ...string) {
	m.t.Helper()
	before := m.files()
	for range 2 {
		err := m.start(o)
		if !errors.Is(err, want) {
			m.t.Fatalf("error %v, want %v", err, want)
		}
		for _, part := range parts {
			if !strings.Contains(err.Error(), strings.ReplaceAll(part, "@", m.root+"/")) {
				m.t.Errorf("%q is not in: %v", part, err)
			}
		}
	}
	if after := m.files(); !slices.Equal(before, after) {
		m.t.Errorf("the refused start has changed the files to %q", after)
	}
}

func TestFirstStartsThatNeedNoInit(t *testing.T) {
	for _, flags := range []string{
		"--data-dir @share --node-id 2",
		"--data-dir @share/a/b --cluster-dir @control/kaas --node-id 0",
		"--data-dir @local",
		"--data-dir @local/data --cluster-dir @bare",
	} {
		m := newMachine(t)
		if err := m.start(m.options(flags)); err != nil {
			t.Errorf("%s: %v", flags, err)
		}
	}
}

func TestNoClusterIsCreatedOnAMissingMount(t *testing.T) {
	for flags, want := range map[string]string{
		"--data-dir @bare --node-id 2":                        "data directory @bare is empty, and is not on a shared file system",
		"--data-dir @bare --node-id 0":                        "kaas init --data-dir @bare",
		"--data-dir @bare/kaas --node-id 1":                   "data directory @bare/kaas is missing",
		"--data-dir @gone/share/kaas --node-id 1":             "data directory @gone/share/kaas is missing",
		"--data-dir @bare --cluster-dir @local --node-id 1":   "kaas init --data-dir @bare --cluster-dir @local",
		"--data-dir @bare --cluster-dir @control --node-id 1": "data directory @bare is empty",
		"--data-dir @share --cluster-dir @bare/a --node-id 1": "cluster directory @bare/a is missing",
	} {
		t.Run(flags, func(t *testing.T) {
			m := newMachine(t)
			o := m.options(flags)
			m.refused(o, stores.ErrNotMounted, want, "kaas init")
			for range 2 {
				_, err := stores.Init(o)
				must.Succeed(t, err)
				must.Succeed(t, m.start(o))
			}
		})
	}
}

func TestOtherFilesAreNoEvidenceOfAMount(t *testing.T) {
	m := newMachine(t)
	must.Succeed(t, os.Mkdir(m.root+"/bare/lost+found", 0o700))
	must.Succeed(t, os.WriteFile(m.root+"/bare/NOT-MOUNTED", nil, 0o600))
	m.refused(m.options("--data-dir @bare --node-id 2"), stores.ErrNotMounted, "has no data of kaas")

	must.Succeed(t, m.start(m.options("--data-dir @share --cluster-dir @control --node-id 1")))
	m.refused(m.options("--data-dir @bare --cluster-dir @control --node-id 2"), stores.ErrNotMounted)
	for _, cluster := range []string{"@bare", "@bare/kaas", "@local"} {
		m.refused(m.options("--data-dir @share --node-id 2 --cluster-dir "+cluster), clusterdir.ErrMissing)
	}
}

func TestMountOfFstabIsRequired(t *testing.T) {
	for _, flags := range []string{"--data-dir @listed", "--data-dir @listed/kaas", "--data-dir @local --cluster-dir @listed/kaas"} {
		m := newMachine(t)
		o := m.options(flags)
		m.refused(o, stores.ErrNotMounted, "nothing is mounted at @listed")
		before := m.files()
		if _, err := stores.Init(o); !errors.Is(err, stores.ErrNotMounted) || !slices.Equal(before, m.files()) {
			t.Errorf("%s: Init returns %v, and leaves %q", flags, err, m.files())
		}
	}
}

// Files that were written before the share was first mounted stay below its mount point.
func TestFilesBelowAMountPointDoNotReplaceTheMount(t *testing.T) {
	for name, prepare := range map[string]func(machine, stores.Options) error{
		"a mark": func(_ machine, o stores.Options) error {
			_, err := stores.Init(o)
			return err
		},
		"a cluster": machine.start,
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			o := m.options("--data-dir @listed/kaas")
			before := o
			before.Mounts.Fstab = ""
			must.Succeed(t, prepare(m, before))
			m.refused(o, stores.ErrNotMounted, "nothing is mounted at @listed")
		})
	}
}

// In a container, the host's bare mount point is a mounted file system.
func TestNoClusterIsCreatedWhereAShareWasMounted(t *testing.T) {
	m := newMachine(t)
	o := m.options("--data-dir @bare")
	mount := func(kind string) {
		must.Succeed(t, os.WriteFile(o.Mounts.Mounted, []byte("/dev/vda / ext4 rw 0 0\nhost "+m.root+"/bare "+kind+" rw 0 0\n"), 0o600))
	}
	mount("nfs4")
	must.Succeed(t, o.Mounts.Record(o.Config.DataDir))
	mount("ext4")
	m.refused(o, stores.ErrNotMounted, "an earlier start found it on nfs4", "kaas init")
	_, err := stores.Init(o)
	must.Succeed(t, err)
	must.Succeed(t, m.start(o))
}

func TestPlatformDecidesInPlaceOfInit(t *testing.T) {
	m := newMachine(t)
	o := m.options("--data-dir @local --node-id 0")
	running := errors.New("another cluster runs")
	o.MayCreateCluster = func(context.Context) error { return running }
	m.refused(o, running)

	o.MayCreateCluster = func(context.Context) error { // the platform sees a cluster that is created meanwhile
		first := m.options("--data-dir @local --node-id 1")
		first.MayCreateCluster = func(context.Context) error { return nil }
		must.Succeed(t, m.start(first))
		return running
	}
	must.Succeed(t, m.start(o))
}

func TestNewVolumeNeedsItsMount(t *testing.T) {
	for flags, refused := range map[string]bool{
		"--data-dir @share --node-id 1 --log-dirs bulk=@control": false,
		"--data-dir @share --node-id 1 --log-dirs bulk=@bare":    true,
		"--data-dir @share --log-dirs bulk=@bare":                false,
		"--data-dir @share --log-dirs bulk=@listed":              true,
	} {
		t.Run(flags, func(t *testing.T) {
			m := newMachine(t)
			s, err := stores.Open(t.Context(), m.options(flags))
			must.Succeed(t, err)
			defer s.Close()
			if strings.Contains(flags, "--node-id") {
				must.Succeed(t, s.Claim.Take(t.Context())) // only the active controller writes an identity file
			}
			before := m.files()
			_, _, err = s.Volumes.OpenAll(t.Context())
			if errors.Is(err, stores.ErrNotMounted) != refused || (err != nil) != refused || refused && !slices.Equal(before, m.files()) {
				t.Errorf("error %v, files %q", err, m.files())
			}
		})
	}
}
