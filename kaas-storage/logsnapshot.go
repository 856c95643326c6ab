package storage

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Snapshot stores the log as it is now in the new directory dir, a path in the log's file system.
// It has every record whose Append returned before the call. Appends and reads go on meanwhile.
//
// The snapshot consists of hard links to the log's closed files, and keeps their space in use until
// it is removed. A link to the last segment would grow with later appends. So that segment is
// copied if it is small, at most 1 MiB, and is otherwise closed first. Any program can back the
// snapshot up, and OpenLog opens it as an independent log. Do not change its files by other means.
//
// The directory appears complete or not at all. A crash may leave ".NAME.RANDOM.tmp" beside it,
// which can be removed. ErrStalled means that ctx has ended while a file call hangs. That call goes
// on, so the snapshot may still appear.
//
// Errors: fs.ErrExist, vfs.ErrName, ErrStorageFull, *StorageError (also where the file system has
// no hard links), errors.ErrUnsupported for a log that uses a remote store, that of ctx, or the
// reason why the log has ended.
func (l *Log) Snapshot(ctx context.Context, dir string) error {
	if err := unlessHung(ctx, func() error { return l.snapshot(ctx, dir) }); err != nil {
		return fmt.Errorf("snapshot %s: %w", dir, err)
	}
	return nil
}

// snapshot prepares the directory under a random name, and renames it in one step. The rename
// cannot replace another snapshot, because that directory is not empty. So a repeated call either
// finds the name taken or begins anew.
func (l *Log) snapshot(ctx context.Context, dir string) error {
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case !fs.ValidPath(dir) || dir == ".":
		return vfs.ErrName
	case l.partition.Config().Remote.Enabled || l.partition.tier.current().InUse:
		return fmt.Errorf("%w: two logs cannot share the records in a remote store", errors.ErrUnsupported)
	}
	if err := l.filesystem.MkdirAll(path.Dir(dir)); err != nil {
		return err
	}
	parent, err := l.filesystem.OpenDir(path.Dir(dir))
	if err != nil {
		return err
	}
	defer parent.Close()
	name := path.Base(dir)
	if _, err := parent.Stat(name); err == nil {
		return fs.ErrExist
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	// The name is cut at 50 characters, which are at most 200 bytes, to leave room for the suffix.
	temporary := fmt.Sprintf(".%.50s.%s.tmp", name, rand.Text())
	if err = l.linkInto(ctx, parent, temporary); err == nil {
		err = parent.Rename(temporary, name)
	}
	if err != nil {
		return errors.Join(err, removeFlatDir(parent, temporary))
	}
	return parent.Sync()
}

// linkInto makes the directory name in parent, and links the log's files into it. Even after an
// error it waits until the link has stopped creating files, so that the caller can remove the
// directory.
func (l *Log) linkInto(ctx context.Context, parent vfs.Dir, name string) error {
	p := l.partition
	// The engine makes a snapshot in steps: Hold stops the appends of several partitions at one
	// instant, Release lets them go on, Link stores a partition as it was at that instant, and Drop
	// ends the snapshot. With only one partition, the freeze can end at once, and needs no time
	// limit.
	s := p.engine.Hold([]*Partition{p}, SnapshotOptions{MaxHold: math.MaxInt64, Dir: func(*Partition) (vfs.Dir, error) {
		if err := parent.Mkdir(name); err != nil {
			return nil, logdir.AsFull(err)
		}
		return parent.OpenDir(name)
	}})
	err := s.Release()
	if err == nil {
		_, err = s.Link(ctx, p)
	}
	s.Drop()
	// Neither Link, after the end of ctx, nor Drop waits for a link that is under way.
	if part := s.parts[p]; part.begun.Load() {
		<-part.done
	}
	return err
}

// removeFlatDir removes a directory that has only files, if it exists.
func removeFlatDir(parent vfs.Dir, name string) error {
	dir, err := parent.OpenDir(name)
	if logdir.IsGone(err) {
		return nil
	} else if err != nil {
		return err
	}
	defer dir.Close()
	entries, err := dir.List()
	for _, entry := range entries {
		err = errors.Join(err, dir.Remove(entry.Name))
	}
	if err != nil {
		return err
	}
	return parent.Rmdir(name)
}
