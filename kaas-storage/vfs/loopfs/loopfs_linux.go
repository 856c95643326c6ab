package loopfs

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
)

const (
	smallestXFS = 300 << 20 // that mkfs.xfs makes
	// FS_IOC_SHUTDOWN, and its flag that drops the file system's log instead of writing it.
	shutdownRequest = 0x8004587d
	noLogFlush      = 2
)

// Disk is a mounted file system, which the end of its test removes.
type Disk struct {
	// Path is the mount point.
	Path string

	t     testing.TB
	mount []string // arguments of mount(8)
}

// New mounts an empty file system of the kind "tmpfs", "ext4" or "xfs", with about size bytes free.
// inodes limits the files of tmpfs and ext4, unless it is 0.
func New(t testing.TB, kind string, size, inodes int64) *Disk {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("mounting a file system needs root")
	}
	dir := t.TempDir()
	d := &Disk{Path: filepath.Join(dir, "mount"), t: t}
	must.Succeed(d.t, os.Mkdir(d.Path, 0o755))
	if kind == "tmpfs" {
		d.mount = []string{"-t", kind, "-o", fmt.Sprintf("size=%d,nr_inodes=%d", size, inodes), "tmpfs", d.Path}
	} else {
		image := filepath.Join(dir, "image")
		d.format(kind, image, size, inodes)
		d.mount = []string{"-t", kind, "-o", "loop", image, d.Path} // unmounting detaches the device
	}
	if err := d.run("mount", d.mount...); err != nil {
		t.Skipf("%s cannot be mounted here: %v", kind, err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(d.Path, unix.MNT_DETACH); err != nil {
			t.Errorf("unmount %s: %v", d.Path, err)
		}
	})
	d.shrink(size)
	return d
}

func (d *Disk) format(kind, image string, size, inodes int64) {
	d.t.Helper()
	if _, err := exec.LookPath("mkfs." + kind); err != nil {
		d.t.Skip(err)
	}
	arguments := []string{"-q"}
	if size += size/8 + 8<<20; kind == "xfs" { // for the file system's own records
		size += smallestXFS
	} else {
		arguments = append(arguments, "-b", "4096", "-m", "0")
		if inodes > 0 {
			arguments = append(arguments, "-N", strconv.FormatInt(inodes, 10))
		}
	}
	must.Succeed(d.t, errors.Join(os.WriteFile(image, nil, 0o600), os.Truncate(image, size)))
	must.Succeed(d.t, d.run("mkfs."+kind, append(arguments, image)...))
}

// shrink gives the space above size to a hidden file.
func (d *Disk) shrink(size int64) {
	d.t.Helper()
	var stat unix.Statfs_t
	must.Succeed(d.t, unix.Statfs(d.Path, &stat))
	excess := int64(stat.Bavail)*int64(stat.Bsize) - size //nolint:unconvert // the types differ between platforms
	if excess <= 0 {
		return
	}
	ballast, err := os.Create(filepath.Join(d.Path, ".ballast"))
	must.Succeed(d.t, err)
	must.Succeed(d.t, errors.Join(unix.Fallocate(int(ballast.Fd()), 0, 0, excess), ballast.Sync(), ballast.Close()))
}

// PowerCut stops ext4 or xfs at once: what is not synced is lost, and every later call fails until
// Remount.
func (d *Disk) PowerCut() {
	d.t.Helper()
	root, err := os.Open(d.Path)
	must.Succeed(d.t, err)
	must.Succeed(d.t, errors.Join(unix.IoctlSetPointerInt(int(root.Fd()), shutdownRequest, noLogFlush), root.Close()))
}

// Remount mounts ext4 or xfs again, as after a reboot. All of its files must be closed.
func (d *Disk) Remount() {
	d.t.Helper()
	must.Succeed(d.t, unix.Unmount(d.Path, 0))
	must.Succeed(d.t, d.run("mount", d.mount...))
}

func (d *Disk) run(program string, arguments ...string) error {
	if output, err := exec.CommandContext(d.t.Context(), program, arguments...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", program, err, output)
	}
	return nil
}
