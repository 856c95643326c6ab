package logdir

import (
	"errors"
	"hash/crc32"
	"math"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// FileBlock is a file system's smallest allocation, so filling a file's last block takes no space.
const FileBlock = 4 << 10

// Castagnoli is the table of CRC-32C, the checksum of batches, manifests and transaction indexes.
var Castagnoli = crc32.MakeTable(crc32.Castagnoli)

// OpenDirect opens a file that another machine may have written, for reads from the server. A cached
// size that is too small would hide acknowledged records.
func OpenDirect(dir vfs.Dir, name string) (vfs.File, error) {
	file, err := dir.Open(name)
	if err != nil {
		return nil, err
	}
	return vfs.Direct(file), nil
}

// OpenSized is OpenDirect for a segment's file, and also returns its size.
func OpenSized(dir vfs.Dir, name SegmentName) (vfs.File, int64, error) {
	file, err := OpenDirect(dir, name.String())
	if err != nil {
		return nil, 0, &StorageError{Op: "open segment", Path: dir.Path() + "/" + name.String(), Err: err}
	}
	size, err := file.Size()
	if err != nil {
		_ = file.Close()
		return nil, 0, &StorageError{Op: "measure segment", Path: dir.Path() + "/" + name.String(), Err: err}
	}
	return file, size, nil
}

// SizeOf returns the size that a file has on the server.
func SizeOf(dir vfs.Dir, name SegmentName) (int64, error) {
	file, err := OpenDirect(dir, name.String())
	if err != nil {
		return 0, err
	}
	size, err := file.Size()
	return size, errors.Join(err, file.Close())
}

// StatAtLeast describes a file. Attributes that show at least the given size may come from a cache,
// because they are no older than the last write that counts. Any other size comes from the server.
func StatAtLeast(dir vfs.Dir, name SegmentName, bytes int64) (vfs.Entry, error) {
	if bytes != math.MaxInt64 {
		stat, err := dir.Stat(name.String())
		if err == nil && stat.Size >= bytes {
			return stat, nil
		}
		if err != nil && !IsGone(err) {
			return stat, err
		}
	}
	size, err := SizeOf(dir, name)
	if err != nil {
		return vfs.Entry{}, err
	}
	stat, err := dir.Stat(name.String())
	stat.Size = size
	return stat, err
}

// Truncate returns errors.ErrUnsupported if the file system cannot shorten a file.
func Truncate(dir vfs.Dir, name string, size int64) error {
	file, err := dir.OpenWrite(name)
	if err != nil {
		return err
	}
	err = errors.ErrUnsupported
	if extender, can := file.(vfs.Extender); can {
		err = extender.Truncate(size)
	}
	return errors.Join(err, file.Close())
}

// RemoveNames unlinks files that no later leader reads. A file that is already gone is no error.
func RemoveNames(dir vfs.Dir, names []string) error {
	for _, name := range names {
		if err := dir.Remove(name); err != nil && !IsGone(err) {
			return &StorageError{Op: "remove", Path: dir.Path() + "/" + name, Err: err}
		}
	}
	return nil
}
