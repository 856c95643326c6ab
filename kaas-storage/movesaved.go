package storage

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// copySaved copies the bytes that takeovers and repairs have saved for the operator. No file of
// that kind appears during a leadership, but the operator may delete one at any time.
func (m *mover) copySaved(ctx context.Context) error {
	var entries []vfs.Entry
	err := m.call(ctx, m.p.volume, func() (err error) {
		entries, err = m.p.dir.List()
		return err
	})
	if err != nil {
		return &StorageError{Op: "list", Path: m.p.dir.Path(), Err: err}
	}
	for _, entry := range entries {
		if !entry.IsDir && strings.HasSuffix(entry.Name, ".saved") {
			if err := m.copySavedFile(ctx, m.copyOf(entry.Name)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (m *mover) copySavedFile(ctx context.Context, c *fileCopy) error {
	for n := copyChunk; n == copyChunk; {
		data, position := make([]byte, copyChunk), c.size
		err := m.call(ctx, m.p.volume, func() error { // each call opens the file, because one that hangs is left behind
			file, err := m.p.dir.Open(c.name)
			if err != nil {
				return err
			}
			defer file.Close()
			if n, err = file.ReadAt(data, position); errors.Is(err, io.EOF) {
				return nil
			}
			return err
		})
		if logdir.IsGone(err) {
			break
		} else if err != nil {
			return &StorageError{Op: "read", Path: m.p.dir.Path() + "/" + c.name, Err: err}
		}
		if err := m.write(ctx, c, data[:n]); err != nil {
			return err
		}
		if err := m.pace(ctx); err != nil {
			return err
		}
	}
	if c.file == nil {
		return nil
	}
	return cmp.Or(m.sync(ctx, c), m.closeCopy(ctx, c))
}
