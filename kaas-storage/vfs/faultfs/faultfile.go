package faultfs

import (
	"errors"
	"os"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// faultFile is an opened file of a Fault.
type faultFile struct {
	fault *Fault
	inner vfs.File
	path  string
}

func (f *faultFile) op(kind vfs.OpKind, off, size int64) vfs.Op {
	return vfs.Op{Kind: kind, Path: f.path, Name: f.inner.Name(), Offset: off, Size: size}
}

func (f *faultFile) Name() string { return f.inner.Name() }

// OSFile returns nil, so that no read gets past the hook.
func (f *faultFile) OSFile() *os.File { return nil }

func (f *faultFile) ReadAt(p []byte, off int64) (int, error) { return f.read(f.inner.ReadAt, p, off) }

func (f *faultFile) read(call func([]byte, int64) (int, error), p []byte, off int64) (n int, err error) {
	op := f.op(vfs.OpReadAt, off, int64(len(p)))
	if err := f.fault.before(op); err != nil {
		return 0, err
	}
	n, err = call(p, off)
	return n, f.fault.after(op, err)
}

func (f *faultFile) WriteAt(p []byte, off int64) (int, error) {
	n, err := f.write(f.op(vfs.OpWriteAt, off, int64(len(p))), func(size int64) (int64, error) {
		n, err := f.inner.WriteAt(p[:size], off)
		return int64(n), err
	})
	return int(n), err
}

func (f *faultFile) WriteVec(bufs [][]byte, off int64) (int64, error) {
	var size int64
	for _, buf := range bufs {
		size += int64(len(buf))
	}
	return f.write(f.op(vfs.OpWriteVec, off, size), func(size int64) (int64, error) {
		return f.inner.WriteVec(firstBytes(bufs, size), off)
	})
}

// write writes as many bytes as the hook allows. It returns the hook's short write error, unless
// the write itself fails first.
func (f *faultFile) write(op vfs.Op, call func(size int64) (int64, error)) (int64, error) {
	size := op.Size
	injected := f.fault.before(op)
	var short vfs.ErrShortWrite
	if errors.As(injected, &short) {
		size = max(0, min(size, short.N))
	} else if injected != nil {
		return 0, injected
	}
	n, err := call(size)
	if err == nil {
		err = injected
	}
	return n, f.fault.after(op, err)
}

// firstBytes returns bufs cut to size bytes, without changing them.
func firstBytes(bufs [][]byte, size int64) [][]byte {
	var cut [][]byte
	for _, buf := range bufs {
		buf = buf[:min(int64(len(buf)), size)]
		size -= int64(len(buf))
		cut = append(cut, buf)
	}
	return cut
}

func (f *faultFile) Sync() error { return f.fault.run(f.op(vfs.OpSync, 0, 0), f.inner.Sync) }

func (f *faultFile) Size() (size int64, err error) {
	err = f.fault.run(f.op(vfs.OpSize, 0, 0), func() (err error) {
		size, err = f.inner.Size()
		return err
	})
	return size, err
}

// Extend implements Extender where the wrapped file does.
func (f *faultFile) Extend(off, size int64) error {
	extender, can := f.inner.(vfs.Extender)
	if !can {
		return vfs.ErrNoPreallocation
	}
	return f.fault.run(f.op(vfs.OpExtend, off, size), func() error { return extender.Extend(off, size) })
}

// Preallocate implements Preallocator where the wrapped file does. The hook is not called.
func (f *faultFile) Preallocate(off, size int64) error {
	if reserving, can := f.inner.(vfs.Preallocator); can {
		return reserving.Preallocate(off, size)
	}
	return vfs.ErrNoPreallocation
}

// Truncate implements Extender where the wrapped file does.
func (f *faultFile) Truncate(size int64) error {
	extender, can := f.inner.(vfs.Extender)
	if !can {
		return vfs.ErrNoPreallocation
	}
	return f.fault.run(f.op(vfs.OpTruncate, size, 0), func() error { return extender.Truncate(size) })
}

func (f *faultFile) Close() error { return f.fault.closing(f.op(vfs.OpCloseFile, 0, 0), f.inner) }

// TryLock implements vfs.Locker. The hook is not called.
func (f *faultFile) TryLock() (bool, error) { return vfs.TryLock(f.inner) }
