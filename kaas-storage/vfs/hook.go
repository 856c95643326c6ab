package vfs

import (
	"fmt"
	"io"
)

// Hook is called before and after each operation of a test file system (see package faultfs), by
// the goroutine that makes it, and may be called by several at once. It may block: that is how an
// operation is delayed or hung. An error before means that the operation is not executed; an error
// after means that it was, but reports the error. Either is wrapped with operation and path. A
// close is always executed.
type Hook func(Op) error

// ErrShortWrite is what a hook returns before a write of which only the first N
// bytes are to be written. The write then reports N and this error. For other
// operations it is an error like any.
type ErrShortWrite struct { //nolint:errname // a value of it reads like a sentinel where hooks return it
	N int64
	// Err is what the write failed with; io.ErrShortWrite if nil.
	Err error
}

func (e ErrShortWrite) Error() string { return fmt.Sprintf("%d bytes written: %v", e.N, e.Unwrap()) }

// Unwrap returns Err or io.ErrShortWrite.
func (e ErrShortWrite) Unwrap() error {
	if e.Err != nil {
		return e.Err
	}
	return io.ErrShortWrite
}
