package volumes_test

import (
	"bytes"
	"context"
	"io/fs"
	"strings"
	"sync"
	"testing"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// machine is what a broker runs on: file systems at paths, which come and go.
type machine struct {
	cpu       evidence.CPUShortage
	cluster   vfs.FS
	data      vfs.FS
	probeFile string
	directory string // where the paths are real; empty: in memory

	mu      sync.Mutex
	mounted map[string]vfs.FS
	log     bytes.Buffer
}

func newMachine() *machine {
	return &machine{cluster: vfs.NewMem(0), data: vfs.NewMem(0), mounted: map[string]vfs.FS{}}
}

// mount replaces what is at a path; nil: there is no directory.
func (m *machine) mount(path string, filesystem vfs.FS) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.mounted[path] = filesystem
}

func (m *machine) open(v config.Volume) (vfs.FS, error) {
	if m.directory != "" {
		return vfs.OS(m.directory + v.Path)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if filesystem := m.mounted[v.Path]; filesystem != nil {
		return filesystem, nil
	}
	return nil, &fs.PathError{Op: "open", Path: v.Path, Err: fs.ErrNotExist}
}

// Write takes lines of the log.
func (m *machine) Write(line []byte) (int, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.log.Write(line)
}

// warnings counts the lines about a volume.
func (m *machine) warnings(volume string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	count := 0
	for line := range strings.Lines(m.log.String()) {
		if strings.Contains(line, `"warn"`) && strings.Contains(line, `"volume":"`+volume+`"`) {
			count++
		}
	}
	return count
}

// start runs a pool of the volumes a and b at /a and /b until the test ends; controller holds the
// claim of the cluster directory.
func (m *machine) start(t *testing.T, controller bool) (p *volumes.Pool, stop func()) {
	t.Helper()
	cluster, err := clusterdir.Open(t.Context(), m.cluster, clusterdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if controller {
		if _, err := cluster.Claim(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	o := storage.VolumeOptions{ClusterID: cluster.ClusterID(), ID: "default"}
	data, err := storage.OpenVolume(m.data, o)
	if err != nil {
		t.Fatal(err)
	}
	p = volumes.New(volumes.Options{
		Members: []config.Volume{{Name: "default"}, {Name: "a", Path: "/a"}, {Name: "b", Path: "/b"}},
		Default: data, Open: m.open, Volume: o, Cluster: cluster, Logger: zerolog.New(m), ProbeFile: m.probeFile, CPU: &m.cpu,
	})
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- p.Run(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		if err := p.Close(); err != nil {
			t.Error(err)
		}
		if err := cluster.Close(); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(stop)
	return p, stop
}

// usable returns an open volume.
func usable(t *testing.T, p *volumes.Pool, name string) *storage.Volume {
	t.Helper()
	v, err := p.Volume(name)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// content lists what is at the root of a file system.
func content(t *testing.T, filesystem vfs.FS) []vfs.Entry {
	t.Helper()
	root, err := filesystem.OpenDir(".")
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	entries, err := root.List()
	if err != nil {
		t.Fatal(err)
	}
	return entries
}
