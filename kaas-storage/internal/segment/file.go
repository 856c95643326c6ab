package segment

import (
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// FileMode says how a File opens its file.
type FileMode = uint32

// The modes of a file.
const (
	FileInherited FileMode = iota // another epoch's: only read
	FileMissing                   // ours, to be made at first use
	fileOwn                       // ours and made
)

// File is one file of a partition, open while it is needed.
type File struct {
	logdir.SharedHandle[vfs.File]

	dir  vfs.Dir
	Name logdir.SegmentName
	mode atomic.Uint32 // a FileMode; changed when the file is made

	// Of an inherited file.
	counted      int64        // the bytes that belong to the log, if the takeover knows them
	lacking      atomic.Int64 // how many of them the last open did not find
	assumed      atomic.Bool  // no file call has confirmed counted
	direct       atomic.Bool  // the last open has returned a handle that bypasses the page cache
	cacheDropped bool         // only OpenHandle uses it
}

// Acquire returns the open file; Release must follow.
func (h *File) Acquire() (vfs.File, error) { return h.Use(h) }

// OpenHandle creates or opens the file. If a file of this epoch already exists when it is to be
// created, this leadership did not create it. That is an error, and the file is never adopted.
func (h *File) OpenHandle() (vfs.File, error) {
	file, err := h.open()
	if err != nil || h.mode.Load() == FileInherited || h.Name.Suffix != logdir.LogSuffix {
		return file, err
	}
	return &ownLog{File: file}, nil
}

func (h *File) open() (vfs.File, error) {
	name := h.Name.String()
	switch h.mode.Load() {
	case FileInherited:
		return h.openInherited(name)
	case fileOwn:
		file, err := h.dir.OpenWrite(name)
		if errors.Is(err, syscall.EROFS) {
			return h.dir.Open(name) // reads go on; a write fails and ends the epoch
		}
		return file, err
	default:
		file, err := h.dir.Create(name)
		if err == nil {
			h.mode.Store(fileOwn)
		}
		return file, err
	}
}

// openInherited opens a file that another machine may have written. A stale page would look like
// damage, and a move would copy it. So the page cache is used only after it has been emptied once.
func (h *File) openInherited(name string) (vfs.File, error) {
	file, err := h.dir.Open(name)
	if err != nil {
		return nil, err
	}
	h.direct.Store(false)
	cache := vfs.CacheOf(file)
	if (cache == nil || h.cacheDropped) && !h.assumed.Load() {
		return file, nil
	}
	// Drop also confirms the length. Measuring would cost each partition's first fetch a call.
	h.cacheDropped = cache != nil && h.counted > 0 && cache.Drop(h.counted)
	if h.cacheDropped {
		h.noteLength(h.counted)
		return file, nil
	}
	direct := vfs.Direct(file)
	size, err := direct.Size()
	if err != nil {
		_ = file.Close()
		return nil, err
	}
	h.noteLength(size)
	h.cacheDropped = cache != nil && cache.Drop(size)
	if h.cacheDropped {
		return file, nil
	}
	h.direct.Store(cache != nil)
	return direct, nil
}

// Missing reports whether the file is still to be made; its name is then not durable before the
// next sync of the directory.
func (h *File) Missing() bool { return h.mode.Load() == FileMissing }

// ReadFull fills data from a position of the file.
func (h *File) ReadFull(data []byte, at int64) error {
	file, err := h.Acquire()
	if err != nil {
		return &logdir.StorageError{Op: "open", Path: h.dir.Path() + "/" + h.Name.String(), Err: err}
	}
	defer h.Release()
	if n, err := file.ReadAt(data, at); n < len(data) {
		return &logdir.StorageError{Op: "read", Path: h.dir.Path() + "/" + h.Name.String(), Err: logdir.OrUnexpectedEOF(err)}
	}
	return nil
}

// IsRemoved opens the file, because a listing or a stat may come from a cache.
func (h *File) IsRemoved() bool {
	if h.Missing() {
		return false
	}
	file, err := h.dir.Open(h.Name.String())
	if err == nil {
		_ = file.Close()
	}
	return logdir.IsGone(err)
}

// present is how many of the committed bytes the open log file has. Committed is never lowered to
// it: the lost end of a compacted file would look like a legal gap.
func (s *Segment) present() int64 { return s.Committed.Load() - s.Log.lacking.Load() }

// truncation returns a *CorruptionError if the file was too short when it was opened.
func (h *File) truncation() error {
	if lacking := h.lacking.Load(); lacking > 0 {
		return h.truncated(h.counted-lacking, h.counted)
	}
	return nil
}

func (h *File) truncated(size, want int64) error {
	cause := fmt.Sprintf("the file is truncated: it has %d of %d bytes", size, want)
	return &logdir.CorruptionError{Dir: h.dir.Path(), File: h.Name.String(), Offset: size, Cause: cause}
}

// assumeLength takes the length from the manifest. The first open checks it.
func (h *File) assumeLength(size int64) {
	h.counted = size
	h.assumed.Store(size > 0)
}

// noteLength keeps a short file unchecked, so that the next open notices if it has been restored.
func (h *File) noteLength(size int64) {
	h.lacking.Store(max(h.counted-size, 0))
	h.assumed.Store(size < h.counted)
}

// CheckLength is for a caller that passes the file on without opening it. It returns a
// *CorruptionError if the file is shorter than the manifest says.
func (h *File) CheckLength() error {
	if !h.assumed.Load() {
		return nil
	}
	stat, err := logdir.StatAtLeast(h.dir, h.Name, h.counted)
	switch {
	case err != nil:
		return &logdir.StorageError{Op: "measure", Path: h.dir.Path() + "/" + h.Name.String(), Err: err}
	case stat.Size < h.counted:
		return h.truncated(stat.Size, h.counted)
	}
	return nil
}
