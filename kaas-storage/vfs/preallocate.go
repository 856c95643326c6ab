package vfs

import "errors"

// ErrNoPreallocation is a file system that cannot reserve blocks behind the end of a file.
var ErrNoPreallocation = errors.New("blocks cannot be reserved behind the end of the file")

// Preallocator is a File that can reserve blocks for future writes. It is only an optimization:
// contents and size stay unchanged.
type Preallocator interface {
	// Preallocate reserves blocks for size bytes from off on. After an error they may not be
	// reserved. After ErrNoPreallocation, a retry is useless.
	Preallocate(off, size int64) error
}
