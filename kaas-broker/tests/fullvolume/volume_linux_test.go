package fullvolume

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/loopfs"
)

const mib = 1 << 20

// volume is the mount point of a file system that the test has made.
type volume string

func newVolume(t *testing.T, kind string, size int64) volume {
	t.Helper()
	return volume(loopfs.New(t, kind, size, 2048).Path)
}

func (v volume) data() string { return filepath.Join(string(v), "data") }

func (v volume) usage(t *testing.T) (free, total int64) {
	t.Helper()
	var s syscall.Statfs_t
	must.Succeed(t, syscall.Statfs(string(v), &s))
	return int64(s.Bavail) * s.Bsize, int64(s.Blocks) * s.Bsize
}

// fillTo writes another program's file, so that this share of the volume is used.
func (v volume) fillTo(t *testing.T, percent int64) {
	t.Helper()
	free, total := v.usage(t)
	must.Succeed(t, os.WriteFile(filepath.Join(string(v), "other"), make([]byte, max(free-total*(100-percent)/100, 0)), 0o600))
}

// takeBytes uses every free byte, as another program would.
func (v volume) takeBytes(t *testing.T) {
	t.Helper()
	file, err := os.OpenFile(filepath.Join(string(v), "other"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	must.Succeed(t, err)
	defer file.Close()
	for size := mib; size >= 1024; {
		if _, err := file.Write(make([]byte, size)); err != nil {
			size /= 4
			_ = file.Sync() // ext4 gives back what it has set aside for delayed writes
		}
	}
}

// takeInodes uses every free inode.
func (v volume) takeInodes(*testing.T) {
	for {
		file, err := os.CreateTemp(string(v), "other")
		if err != nil {
			return
		}
		file.Close()
	}
}
