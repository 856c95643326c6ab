package segment

import (
	"bytes"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// smallBytes is the size up to which one read of a whole log costs less than opening its indexes.
const smallBytes = 128 << 10

// Prefetch returns when a range of the file is in the page cache. It leaves errors to the read that
// needs those bytes.
func (h *File) Prefetch(position, size int64) {
	file, err := h.Acquire()
	if err != nil {
		return
	}
	defer h.Release()
	if h.direct.Load() {
		return // nothing would keep the bytes
	}
	if descriptor := file.OSFile(); descriptor == nil || !populate(descriptor, position, size) {
		_, _ = file.ReadAt(make([]byte, size), position)
	}
}

// Small reports whether the log is better read whole than searched by its indexes.
func (s *Segment) Small() bool { return s.Committed.Load() <= smallBytes }

// InMemory reads a small log with one call, and returns a file that serves those bytes without
// another. They are in buffer.
func (s *Segment) InMemory(file vfs.File, buffer []byte) vfs.File {
	data := buffer[:min(s.Committed.Load(), int64(len(buffer)))]
	n, _ := file.ReadAt(data, 0) // a read of the rest repeats the error
	return bufferedFile{file, bytes.NewReader(data[:n])}
}

type bufferedFile struct {
	vfs.File
	head *bytes.Reader
}

func (f bufferedFile) ReadAt(p []byte, position int64) (int, error) {
	if position+int64(len(p)) <= f.head.Size() {
		return f.head.ReadAt(p, position)
	}
	return f.File.ReadAt(p, position)
}
