package vfs

import (
	"errors"
	"io"
	"os"
	"sync/atomic"
)

// Cache is what the client of a shared file system keeps of one open file: its size and its pages.
// Both can be older than another machine's sync, even after a new open and a forced statx.
type Cache interface {
	// ReadDirect is File.ReadAt from the server. It never returns io.EOF before the server's file
	// ends, but ErrStaleSize if the client cannot read that far. A file that another machine has
	// truncated may keep its old length. Afterwards only ReadDirect may read the file, until Drop
	// succeeds.
	ReadDirect(p []byte, off int64) (int, error)
	// Drop empties the cache, and reports whether File.ReadAt and sendfile now get the server's first
	// size bytes.
	Drop(size int64) bool
}

// CacheOf returns the result of the file's method Cache() Cache. It is nil without that method, and
// where all writers share the reader's cache. A File that wraps another one should pass the method on.
// Otherwise it reads through the cache, and OS only drops the pages of CephFS, at the first read and
// at each File.Size.
func CacheOf(file File) Cache {
	if cached, has := file.(interface{ Cache() Cache }); has {
		return cached.Cache()
	}
	return nil
}

// Direct returns a read-only view of file that bypasses its Cache, or file itself if it has none.
// Use it for whatever decides where a log ends or which file is current. List the directory before
// opening the file: only that refreshes the caches of GlusterFS's client, which lie below the kernel.
//
// Each call of the view's Size reads the file's end until a short read, and ReadAt ends at the latest
// result. Closing the view closes file.
func Direct(file File) File {
	if cache := CacheOf(file); cache != nil {
		return &directFile{File: file, cache: cache}
	}
	return file
}

const (
	// endBytes is how much is read before the cached size, so that one call reads a small file whole.
	endBytes = 16 << 10
	// The first read reaches nearBytes past the cached size, and each later one farBytes.
	nearBytes, farBytes = 4 << 10, 4 << 20
)

type directFile struct {
	File

	cache Cache
	end   atomic.Pointer[fileEnd]
}

// fileEnd is the last bytes of a file.
type fileEnd struct {
	from int64
	data []byte
}

func (e *fileEnd) size() int64 { return e.from + int64(len(e.data)) }

func (f *directFile) OSFile() *os.File { return nil }

func (f *directFile) Size() (int64, error) {
	for range 2 { // a truncation between the two calls is no error
		reported, err := f.File.Size()
		if err != nil {
			return 0, err
		}
		end, err := f.readEnd(reported)
		if err != nil {
			return 0, err
		}
		if end.size() >= reported && (len(end.data) > 0 || end.from == 0) {
			f.end.Store(end)
			return end.size(), nil
		}
	}
	return 0, pathError("read", "", f.Name(), errors.New("the file ends before the size that the file system reports"))
}

// readEnd reads from shortly before a size on, until a short read.
func (f *directFile) readEnd(size int64) (*fileEnd, error) {
	for ahead := int64(nearBytes); ; ahead = farBytes {
		from := max(size-endBytes, 0)
		data := make([]byte, size+ahead-from)
		n, err := f.cache.ReadDirect(data, from)
		if errors.Is(err, io.EOF) {
			return &fileEnd{from, data[:n]}, nil
		}
		if err != nil {
			return nil, err
		}
		if ahead == farBytes { // a FUSE client reads past its cached size only from below it
			size = from + int64(n)
		}
	}
}

func (f *directFile) ReadAt(p []byte, off int64) (n int, err error) {
	if f.end.Load() == nil {
		if _, err := f.Size(); err != nil {
			return 0, err
		}
	}
	end := f.end.Load()
	if off < end.from {
		if n, err = f.cache.ReadDirect(p[:min(int64(len(p)), end.from-off)], off); err != nil {
			return n, err
		}
	}
	if at := off + int64(n); n < len(p) && at < end.size() {
		n += copy(p[n:], end.data[at-end.from:])
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}
