//go:build darwin || (linux && kaas_portable)

package vfs

import (
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// The portable backend serves local APFS volumes on macOS. It has neither O_PATH nor mountinfo.
const (
	pathOnly      = 0
	mountinfoPath = ""
)

// osMount is always local, so no cache is stale.
type osMount struct {
	Description

	modes     Modes
	reclaimer Reclaimer
	readOnly  bool
	counter   atomic.Pointer[CallCounter]
	openat    func(dirfd int, path string, flags int, mode uint32) (int, error)
}

func (d *descriptor) findMount(ClaimCheck, string) (*osMount, error) {
	var stat unix.Statfs_t
	if err := d.use("open", "", func(fd int) error { return unix.Fstatfs(fd, &stat) }); err != nil {
		return nil, err
	}
	mount := Mount{Type: typeName(&stat)}
	if !mount.Local() {
		return nil, pathError("open", d.path, "", fmt.Errorf("%w for %s; use a local APFS volume", ErrUnsupported, mount.Name()))
	}
	return &osMount{Description: Description{Mount: mount, Check: CheckStatx}, openat: unix.Openat}, nil
}

func (m *osMount) describe() Description { return m.Description }

func fragmentSize(*unix.Statfs_t) uint64 { return 0 }

// unlink looks first, because macOS answers EPERM for a directory.
func unlink(dir int, name string) error {
	var stat unix.Stat_t
	if unix.Fstatat(dir, name, &stat, unix.AT_SYMLINK_NOFOLLOW) == nil && stat.Mode&unix.S_IFMT == unix.S_IFDIR {
		return unix.EISDIR
	}
	return unix.Unlinkat(dir, name, 0)
}

func (d *descriptor) openFileAt(operation, name string, flags int, mode uint32) (*descriptor, error) {
	return d.openAt(operation, name, flags, mode)
}

func (d *descriptor) stat(operation, name string) (stat unix.Stat_t, err error) {
	err = d.use(operation, name, func(fd int) error {
		if name == "" {
			return unix.Fstat(fd, &stat)
		}
		return unix.Fstatat(fd, name, &stat, unix.AT_SYMLINK_NOFOLLOW)
	})
	return stat, err
}

func (d *descriptor) entry(operation, name string) (Entry, error) {
	stat, err := d.stat(operation, name)
	if err != nil {
		return Entry{}, err
	}
	return newEntry(name, uint32(stat.Mode), stat.Size, time.Unix(stat.Mtim.Unix())), nil
}

func (f *osFile) Sync() error {
	f.handle.count(OpSync)
	return f.handle.use("sync", "", fullSync)
}

func (f *osFile) refreshOnce() error { return nil }

func (f *osFile) freshSize() (int64, error) {
	stat, err := f.handle.stat("stat", "")
	return stat.Size, err
}

// Extend gains nothing on a copy-on-write file system.
func (f *osFile) Extend(_, _ int64) error {
	return pathError("extend", f.handle.path, "", ErrNoPreallocation)
}

func (f *osFile) Preallocate(_, _ int64) error {
	return pathError("preallocate", f.handle.path, "", ErrNoPreallocation)
}
