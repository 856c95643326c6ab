package logtool

import (
	"bytes"
	"errors"
	"io"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// maxKeptBytes is the size of the largest file that ReadOnce keeps. Measuring a file on a file
	// server reads that much of it anyway.
	maxKeptBytes = 16 << 10
	// maxKeptFiles bounds the memory for a directory.
	maxKeptFiles = 64
)

// ReadOnce returns a view of a partition's directory that reads each small file from a file server
// only once. Inspect and Verify open a file up to four times, which costs four calls each time.
//
// The view is for one verification of a directory that does not change. It is not safe for concurrent
// use. Closing it closes dir.
func ReadOnce(dir vfs.Dir) vfs.Dir { return readOnceDir{dir, map[string]keptFile{}} }

type readOnceDir struct {
	vfs.Dir

	kept map[string]keptFile
}

func (d readOnceDir) Open(name string) (vfs.File, error) {
	if file, found := d.kept[name]; found {
		return file, nil
	}
	file, err := d.Dir.Open(name)
	isLocal := err == nil && vfs.CacheOf(file) == nil
	if err != nil || isLocal || len(d.kept) == maxKeptFiles {
		return file, err
	}
	file = vfs.Direct(file)
	size, err := file.Size()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	if size > maxKeptBytes {
		return measuredFile{file, size}, nil
	}
	data := make([]byte, size)
	_, err = io.ReadFull(io.NewSectionReader(file, 0, size), data)
	if err := errors.Join(err, file.Close()); err != nil {
		return nil, err
	}
	d.kept[name] = keptFile{measuredFile{file, size}, bytes.NewReader(data)}
	return d.kept[name], nil
}

// measuredFile reads from the server, and has been measured there.
type measuredFile struct {
	vfs.File

	size int64
}

func (f measuredFile) Size() (int64, error) { return f.size, nil }

// keptFile is the contents of a file that is closed already.
type keptFile struct {
	measuredFile

	contents *bytes.Reader
}

func (f keptFile) ReadAt(p []byte, position int64) (int, error) {
	return f.contents.ReadAt(p, position)
}

func (keptFile) Close() error { return nil }
