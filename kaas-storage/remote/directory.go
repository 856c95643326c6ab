package remote

import (
	"context"
	"crypto/md5"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	temporaryPrefix = "~"
	// maxCalls bounds the threads that a hanging file server can block.
	maxCalls   = 64
	chunkBytes = 256 << 10
)

// directory keeps each object in a file whose path is the key.
type directory struct {
	name     string
	open     func() (vfs.FS, error)
	permits  chan struct{}
	pieces   pace.Pieces
	identity *identity // nil if the root stays open, and so cannot be replaced
}

// NewDirectory returns a store in an existing directory, on Linux. Several machines may share it.
// Each call opens the directory anew, so it may be unavailable at first, or be mounted again.
//
// The first Put adds an identity file. Once the store has written or listed an object, its calls
// fail while that file is missing, so nothing is written to the mount point of an unmounted store.
// To be safe also if it is unmounted at the start, use a directory below the mount point.
func NewDirectory(root string, modes vfs.Modes) Store {
	open := func() (vfs.FS, error) { return vfs.OSWith(root, vfs.OSOptions{Modes: modes}) }
	return &directory{name: root, open: open, permits: make(chan struct{}, maxCalls), identity: &identity{}}
}

// NewFS is NewDirectory for the root of any file system, which it never closes. With [vfs.NewMem]
// it is a store in memory.
func NewFS(fsys vfs.FS) Store {
	open := func() (vfs.FS, error) { return borrowedFS{fsys}, nil }
	return &directory{name: ".", open: open, permits: make(chan struct{}, maxCalls)}
}

type borrowedFS struct{ vfs.FS }

func (borrowedFS) Close() error { return nil }

// run makes file calls, and abandons them when ctx ends. See vfs.BoundedCall for discard.
func (d *directory) run(ctx context.Context, call func(vfs.FS) error, discard func()) error {
	return vfs.BoundedCall{Slots: d.permits, Discard: discard}.Run(ctx, func() error {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		fsys, err := d.open()
		if err != nil {
			return fmt.Errorf("the store's directory is not available: %w", err)
		}
		defer fsys.Close()
		// The check and the call use one handle of the root, so no unmount comes between them.
		if err := d.identity.check(fsys); err != nil {
			return err
		}
		return call(fsys)
	})
}

func (d *directory) wrap(operation, key string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s/%s: %w", operation, d.name, key, err)
}

// Put publishes the object with one rename. It can be repeated and needs no fencing, because all
// writers of a key write the same bytes. A temporary name is never used again.
func (d *directory) Put(ctx context.Context, key string, body Body) error {
	if err := CheckKey(key); err != nil {
		return err
	}
	body, revoke := body.Revocable()
	defer revoke()
	return d.wrap("put", key, d.run(ctx, func(fsys vfs.FS) error {
		if err := d.identity.learn(fsys, true); err != nil {
			return err
		}
		temporary := temporaryPrefix + rand.Text()
		dir, file, err := create(fsys, path.Dir(key), temporary)
		// A Delete removes the directories that it leaves empty, possibly these.
		for attempt := 0; vfs.IsGone(err) && attempt < 100; attempt++ {
			dir, file, err = create(fsys, path.Dir(key), temporary)
		}
		if err != nil {
			return err
		}
		defer dir.Close()
		err = errors.Join(writeBody(&pace.Writer{File: file, Pieces: &d.pieces}, body), file.Close())
		if err == nil {
			err = dir.Rename(temporary, path.Base(key))
		}
		if err != nil {
			_ = dir.Remove(temporary) // or else a later listing does
			removeEmpty(fsys, path.Dir(key))
			return err
		}
		return dir.Sync()
	}, nil))
}

// create makes a file, and makes the path to its directory durable.
func create(fsys vfs.FS, parent, name string) (vfs.Dir, vfs.File, error) {
	dir, err := fsys.OpenDir(parent)
	if vfs.IsGone(err) {
		if err = fsys.MkdirAll(parent); err == nil {
			dir, err = fsys.OpenDir(parent)
		}
	}
	if err != nil {
		return nil, nil, err
	}
	file, err := dir.Create(name)
	if err != nil {
		return nil, nil, errors.Join(err, dir.Close())
	}
	// Another writer may have made a level and not synced it. With the file in it, no level can be
	// replaced any more.
	if err := fsys.MkdirAll(parent); err != nil {
		return nil, nil, errors.Join(err, file.Close(), dir.Remove(name), dir.Close())
	}
	return dir, file, nil
}

func writeBody(file pace.File, body Body) error {
	sum := md5.New()
	buffer := make([]byte, min(max(body.Size, 1), chunkBytes))
	n, err := io.CopyBuffer(io.MultiWriter(io.NewOffsetWriter(file, 0), sum), body.Reader, buffer)
	switch {
	case err != nil:
		return err
	case n != body.Size:
		return fmt.Errorf("the body has %d bytes instead of %d", n, body.Size)
	case [md5.Size]byte(sum.Sum(nil)) != body.MD5:
		return ErrChecksum
	}
	return file.Sync()
}

// Delete is one unlink, which anyone may repeat. Callers do not use a deleted key again.
func (d *directory) Delete(ctx context.Context, key string) error {
	if err := CheckKey(key); err != nil {
		return err
	}
	return d.wrap("delete", key, d.run(ctx, func(fsys vfs.FS) error {
		err := inParent(fsys, key, func(dir vfs.Dir, name string) error {
			if err := dir.Remove(name); err != nil && !vfs.IsGone(err) {
				return err
			}
			return dir.Sync()
		})
		if err != nil && !vfs.IsGone(err) {
			return err
		}
		removeEmpty(fsys, path.Dir(key))
		return nil
	}, nil))
}

// removeEmpty removes a directory and those above it, as far as they are empty.
func removeEmpty(fsys vfs.FS, dir string) {
	for dir != "." && inParent(fsys, dir, vfs.Dir.Rmdir) == nil {
		dir = path.Dir(dir)
	}
}

func inParent(fsys vfs.FS, key string, call func(dir vfs.Dir, name string) error) error {
	dir, err := fsys.OpenDir(path.Dir(key))
	if err != nil {
		return err
	}
	defer dir.Close()
	return call(dir, path.Base(key))
}
