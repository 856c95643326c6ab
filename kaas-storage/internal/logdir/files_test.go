package logdir_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// mounted is a directory with one file of ten bytes, on a mount of the given type.
type mounted struct {
	vfs.Dir

	kind string
	file measured
}

func (m *mounted) Description() vfs.Description {
	return vfs.Description{Mount: vfs.Mount{Type: m.kind}}
}
func (m *mounted) Stat(string) (vfs.Entry, error) { return vfs.Entry{Size: 10}, nil }
func (m *mounted) Open(string) (vfs.File, error)  { return &m.file, nil }

// measured counts the calls of Size.
type measured struct {
	vfs.File

	sizes int
}

func (m *measured) Close() error { return nil }

func (m *measured) Size() (int64, error) {
	m.sizes++
	return 10, nil
}

func TestStatAtLeastMeasuresTheFileWherePagesCanBeStale(t *testing.T) {
	for kind, want := range map[string]int{"nfs4": 0, "ceph": 1} {
		dir := &mounted{kind: kind}
		stat, err := logdir.StatAtLeast(dir, logdir.SegmentName{Suffix: logdir.LogSuffix}, 5)
		if err != nil || stat.Size != 10 || dir.file.sizes != want {
			t.Errorf("%s: size %d after %d calls of Size, want 10 after %d: %v", kind, stat.Size, dir.file.sizes, want, err)
		}
	}
}
