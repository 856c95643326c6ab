//go:build !kaas_portable

package vfs

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"unsafe"

	"golang.org/x/sys/unix"
)

// attributeBlocks is the space that an empty file can have for its ACL, in units of 512 bytes.
const attributeBlocks = 8

// osCache is the kernel's cache of a file on a shared file system.
type osCache struct{ handle *descriptor }

// Cache is for CacheOf.
func (f *osFile) Cache() Cache {
	if f.handle.mount.Mount.Local() {
		return nil
	}
	f.cacheKnown.Store(true)
	return osCache{f.handle}
}

// unprotected reports whether reads may get stale pages of CephFS, because the file's user has not
// asked for its Cache. That is so behind a wrapper that lacks the method.
func (f *osFile) unprotected() bool {
	return f.handle.mount.Mount.Type == "ceph" && !f.cacheKnown.Load()
}

// freshSize is Size. It drops the pages of an unprotected file after the forced statx, which waits
// until CephFS has recovered from the eviction of a writer.
func (f *osFile) freshSize() (int64, error) {
	stat, err := f.handle.force("stat")
	if err == nil && f.unprotected() {
		err = f.handle.dropCachedPages("stat")
	}
	if err == nil {
		f.fresh.Store(true)
	}
	return int64(stat.Size), err
}

// refreshOnce covers the reads of an unprotected file that no call of Size precedes.
func (f *osFile) refreshOnce() (err error) {
	if f.unprotected() && !f.fresh.Load() {
		_, err = f.freshSize()
	}
	return err
}

// setFlags replaces the flags that fcntl can change. O_DIRECT is not given to open, because a FUSE
// client would pass it on to its server's disk, whose alignment is unknown.
func (d *descriptor) setFlags(operation string, flags int) error {
	return d.use(operation, "", func(fd int) error {
		_, err := unix.FcntlInt(uintptr(fd), unix.F_SETFL, flags)
		return err
	})
}

// ReadDirect implements Cache. It reads whole pages, as some file systems require.
func (c osCache) ReadDirect(p []byte, off int64) (int, error) {
	c.handle.count(OpReadAt)
	if off < 0 {
		return 0, pathError("read", c.handle.path, "", unix.EINVAL)
	}
	err := c.handle.setFlags("read", unix.O_DIRECT)
	if errors.Is(err, unix.EINVAL) { // no direct reads: storage trials show whether this is enough
		err = c.handle.dropCachedPages("read")
	}
	if err != nil {
		return 0, err
	}
	skip := int(off % int64(os.Getpagesize()))
	pages := alignedPages(skip + len(p))
	read := c.pread
	if c.handle.mount.Mount.fuse() {
		read = c.preadPastCachedSize
	}
	n, err := read(pages, off-int64(skip))
	if err != nil {
		return 0, err
	}
	if n = copy(p, pages[min(skip, n):n]); n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// alignedPages returns at least size bytes that begin and end at a page boundary.
func alignedPages(size int) []byte {
	page := os.Getpagesize()
	size = (size + page - 1) / page * page
	buffer := make([]byte, size+page)
	address := uintptr(unsafe.Pointer(unsafe.SliceData(buffer))) //nolint:gosec // only to align
	return buffer[page-int(address%uintptr(page)):][:size]
}

func (c osCache) pread(pages []byte, off int64) (n int, err error) {
	err = c.handle.use("read", "", func(fd int) (err error) {
		n, err = unix.Pread(fd, pages, off)
		return err
	})
	return max(n, 0), err
}

// preadPastCachedSize is pread for FUSE. With its write-back cache the kernel keeps the first size
// that it saw, and limits even a direct read by it: one that begins at that size returns nothing,
// and an earlier one ends with the request that passes it, at a page boundary. So a short read shows
// the server's end only inside a page, or within the first page of a read.
func (c osCache) preadPastCachedSize(pages []byte, off int64) (int, error) {
	page := os.Getpagesize()
	for at := 0; ; {
		n, err := c.pread(pages[at:], off+int64(at))
		if err != nil {
			return 0, err
		}
		if n == 0 {
			if again, err := c.explainEmptyRead(off + int64(at)); !again {
				return at, err
			}
			continue
		}
		end := at + n
		stale := c.raiseSize(off + int64(end))
		if end == len(pages) || end%page != 0 || n == page {
			return end, nil
		}
		if stale != nil {
			return 0, stale
		}
		at = end - page
	}
}

// explainEmptyRead reports whether a read that returned nothing must be repeated. Without an error,
// the server has no byte at off.
func (c osCache) explainEmptyRead(off int64) (again bool, err error) {
	if c.hasSizeBy(unix.AT_STATX_DONT_SYNC, off+1) {
		return false, nil // the kernel has asked the server
	}
	stat, err := c.handle.force("read")
	switch {
	case err != nil || int64(stat.Size) > off:
		return err == nil, err
	case off > 0:
		return false, pathError("read", c.handle.path, "", ErrStaleSize)
	}
	// The kernel keeps neither the number of blocks nor the result of SEEK_DATA, which is optional.
	hasData := stat.Blocks > attributeBlocks || c.handle.use("seek", "", func(fd int) error {
		_, err := unix.Seek(fd, 0, unix.SEEK_DATA)
		return err
	}) == nil
	if !hasData && stat.Blocks == 0 {
		return false, nil
	}
	if err = c.raiseSize(1); hasData {
		return err == nil, err
	}
	return err == nil, nil
}

// raiseSize makes the kernel accept that the file has at least size bytes, which the server has
// shown. Of the calls that change a kept size, only fallocate cannot change or remove a byte. It
// sets the modification time, so with OSOptions.ReadOnly the open for it fails.
//
// The fallocate is for a byte that exists, so it needs no fence and can be repeated. An empty file
// that has blocks gains one zero byte, which every reader takes for the end.
func (c osCache) raiseSize(size int64) error {
	if c.hasSize(size) {
		return nil
	}
	err := c.handle.use("read", "", func(fd int) error {
		writable, err := c.handle.mount.open(unix.AT_FDCWD, "/proc/self/fd/"+strconv.Itoa(fd), unix.O_WRONLY|unix.O_CLOEXEC, 0)
		if err != nil {
			return err
		}
		defer unix.Close(writable)
		return unix.Fallocate(writable, 0, size-1, 1)
	})
	if !c.hasSize(size) {
		// Not wrapped: it must not read as "deleted" or "full".
		return pathError("read", c.handle.path, "", fmt.Errorf("%w (fallocate: %v)", ErrStaleSize, errors.Unwrap(err))) //nolint:errorlint // see above
	}
	// The page at the old size ends in zeros. Drop checks the result before kaas relies on it.
	_ = c.handle.dropCachedPages("read")
	return nil
}

// hasSize asks the server only if the cached size is lower.
func (c osCache) hasSize(size int64) bool {
	return c.hasSizeBy(unix.AT_STATX_DONT_SYNC, size) || c.hasSizeBy(unix.AT_STATX_FORCE_SYNC, size)
}

func (c osCache) hasSizeBy(flag int, size int64) bool {
	stat, err := c.handle.stat("stat", "", unix.AT_EMPTY_PATH|flag)
	return err == nil && int64(stat.Size) >= size
}

// Drop implements Cache. POSIX_FADV_DONTNEED succeeds even if it keeps pages that a program has
// mapped or spliced, so mincore checks the result.
func (c osCache) Drop(size int64) bool {
	return c.hasSize(size) && c.handle.dropCachedPages("drop") == nil && c.noPages(size) && c.handle.setFlags("drop", 0) == nil
}

// noPages reports whether the page cache is known to have none of the first size bytes.
func (c osCache) noPages(size int64) bool {
	if size == 0 {
		return true
	}
	resident := make([]byte, (size-1)/int64(os.Getpagesize())+1)
	err := c.handle.use("drop", "", func(fd int) error {
		mapped, err := unix.Mmap(fd, 0, int(size), unix.PROT_NONE, unix.MAP_PRIVATE)
		if err != nil {
			return err
		}
		//nolint:gosec // package unix has no Mincore for Linux
		_, _, failed := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&mapped[0])), uintptr(size), uintptr(unsafe.Pointer(&resident[0])))
		if err := unix.Munmap(mapped); failed == 0 {
			return err
		}
		return failed
	})
	return err == nil && !slices.ContainsFunc(resident, func(state byte) bool { return state&1 != 0 })
}
