package remote

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// temporaryMaxAge is when a temporary file counts as left by a crash. If its writer is still
// running, the removal only fails that Put.
const temporaryMaxAge = 24 * time.Hour

func (d *directory) Get(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	if err := CheckKey(key); err != nil {
		return nil, err
	}
	r := &fileReader{ctx: ctx, permits: d.permits, offset: offset, left: length}
	err := d.run(ctx, func(fsys vfs.FS) error {
		err := inParent(fsys, key, func(dir vfs.Dir, name string) (err error) {
			r.file, err = dir.Open(name)
			return err
		})
		if vfs.IsGone(err) {
			return ErrNotFound
		} else if err != nil {
			return err
		}
		size, err := r.file.Size()
		if err == nil && (offset < 0 || length <= 0 || length > size-offset) {
			return ErrRange
		}
		return err
	}, r.closeFile)
	if err != nil {
		return nil, d.wrap("get", key, err)
	}
	r.buffer = make([]byte, min(length, chunkBytes))
	return r, nil
}

// fileReader reads through a buffer of its own, because an abandoned read may still write to it.
type fileReader struct {
	ctx          context.Context
	permits      chan struct{}
	file         vfs.File
	buffer       []byte
	offset, left int64
	err          error // once set, the file is closed or about to be
}

func (r *fileReader) Read(p []byte) (int, error) {
	if r.err != nil {
		return 0, r.err
	}
	if r.left == 0 {
		return 0, io.EOF
	}
	chunk := r.buffer[:min(int64(len(p)), int64(len(r.buffer)), r.left)]
	r.err = vfs.BoundedCall{Slots: r.permits, Discard: r.closeFile}.Run(r.ctx, func() error {
		n, err := r.file.ReadAt(chunk, r.offset)
		switch {
		case n == len(chunk):
			return nil
		case errors.Is(err, io.EOF):
			return io.ErrUnexpectedEOF
		}
		return err
	})
	if r.err != nil {
		return 0, r.err
	}
	r.offset += int64(len(chunk))
	r.left -= int64(len(chunk))
	return copy(p, chunk), nil
}

func (r *fileReader) Close() error {
	if r.err != nil {
		return nil //nolint:nilerr // Read has reported it, and the file is closed
	}
	r.err = fs.ErrClosed
	return vfs.BoundedCall{Discard: r.closeFile}.Run(r.ctx, r.file.Close)
}

func (r *fileReader) closeFile() {
	if r.file != nil {
		_ = r.file.Close() // it was only read
	}
}

func (d *directory) List(ctx context.Context, prefix, after string, limit int) ([]Object, error) {
	if err := CheckList(prefix, limit); err != nil {
		return nil, err
	}
	l := listing{after: after, limit: limit}
	err := d.run(ctx, func(fsys vfs.FS) error {
		if err := l.descend(fsys, prefix); err != nil || len(l.objects) == 0 {
			return err
		}
		return d.identity.learn(fsys, false)
	}, nil)
	if err != nil {
		return nil, d.wrap("list", prefix, err)
	}
	return l.objects, nil
}

type listing struct {
	after   string
	limit   int
	objects []Object
}

// descend walks the directory of a prefix, if there is one. Before it believes that there is none,
// it lists the levels above: a network client may have cached that a name is missing, and a dead
// mount says so of every name.
func (l *listing) descend(fsys vfs.FS, prefix string) error {
	err := l.walk(fsys, prefix)
	if !vfs.IsGone(err) || prefix == "" {
		return err
	}
	level := "."
	for element := range strings.SplitSeq(path.Clean(prefix), "/") {
		dir, _, err := readDir(fsys, level)
		if vfs.IsGone(err) && level != "." {
			return nil
		} else if err != nil {
			return err
		}
		_ = dir.Close()
		level = path.Join(level, element)
	}
	if err := l.walk(fsys, prefix); !vfs.IsGone(err) {
		return err
	}
	return nil
}

func (l *listing) walk(fsys vfs.FS, prefix string) error {
	dir, names, err := readDir(fsys, path.Clean(prefix))
	if err != nil {
		return err
	}
	defer dir.Close()
	for _, name := range names {
		var err error
		switch key := prefix + name; {
		case len(l.objects) == l.limit:
			return nil
		case key == "lost+found/": // only root may read it
		case isIdentity(key):
		case strings.HasPrefix(name, temporaryPrefix):
			if entry, err := dir.Stat(name); err == nil && time.Since(entry.ModTime) > temporaryMaxAge {
				_ = dir.Remove(name) // the mount may be read-only
			}
		case strings.HasSuffix(key, "/"):
			if key > l.after || strings.HasPrefix(l.after, key) {
				err = l.walk(fsys, key)
			}
		case key > l.after:
			var entry vfs.Entry
			if entry, err = dir.Stat(name); err == nil {
				l.objects = append(l.objects, Object{Key: key, Size: entry.Size})
			}
		}
		if err != nil && !vfs.IsGone(err) {
			return err
		}
	}
	return nil
}

// readDir opens a directory and returns its names in the order of keys, so those of directories end
// with a slash.
func readDir(fsys vfs.FS, name string) (vfs.Dir, []string, error) {
	dir, err := fsys.OpenDir(name)
	if err != nil {
		return nil, nil, err
	}
	entries, err := dir.List()
	if err != nil {
		return nil, nil, errors.Join(err, dir.Close())
	}
	names := make([]string, len(entries))
	for i, entry := range entries {
		names[i] = entry.Name
		if entry.IsDir {
			names[i] += "/"
		}
	}
	slices.Sort(names)
	return dir, names, nil
}
