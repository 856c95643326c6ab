package segment

import (
	"errors"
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

// openInherited opens a file that another machine may have written. Fetches, moves and uploads pass
// its bytes on unchecked, so they use the page cache only after it has been emptied once.
func (h *File) openInherited(name string) (vfs.File, error) {
	file, err := h.dir.Open(name)
	if err != nil {
		return nil, err
	}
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
