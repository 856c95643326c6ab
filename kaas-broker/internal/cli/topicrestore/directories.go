package topicrestore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	parallel  = 8 // directories or objects at a time
	copyBytes = 1 << 20
)

// directories is a backup that has been fetched already.
type directories struct{ index *snapshots.Snapshot }

// FromDirectories reads a snapshot's copy from its directory of each volume. They must stay open.
func FromDirectories(dirs []vfs.Dir) (Backup, error) {
	index, err := snapshots.Open(dirs)
	return directories{index}, err
}

func (d directories) Index() *snapshots.Snapshot { return d.index }

// fetch never links: whoever writes to the source later would change live segments.
func (d directories) fetch(ctx context.Context, part *snapshots.Snapshot, volumes []string, to *target, done *atomic.Int64) (fetched []string, _ error) {
	work, ctx := errgroup.WithContext(ctx)
	work.SetLimit(parallel)
	for i, volume := range volumes {
		name, files := strconv.Itoa(i), part.Files(volume)
		fetched = append(fetched, name)
		for _, dir := range slices.Sorted(maps.Keys(files)) {
			work.Go(func() error {
				c := copier{from: d.index.Dir(volume), to: to.Dir(), done: done}
				return c.directory(ctx, dir, path.Join(snapshots.FetchPath, name, dir), files[dir])
			})
		}
	}
	return fetched, work.Wait()
}

type copier struct {
	from, to vfs.Dir
	done     *atomic.Int64
}

// directory skips what is missing, which the verification then names.
func (c copier) directory(ctx context.Context, fromPath, toPath string, files []snapshots.File) (err error) {
	if c.from, err = snapshots.OpenPath(c.from, fromPath); err != nil {
		return unlessMissing(err)
	}
	defer c.from.Close()
	if c.to, err = snapshots.MakePath(c.to, toPath); err != nil {
		return err
	}
	defer c.to.Close()
	for _, f := range files {
		if err := c.file(ctx, f.Name); err != nil {
			return fmt.Errorf("copy %s: %w", path.Join(c.from.Path(), f.Name), err)
		}
	}
	return nil
}

func (c copier) file(ctx context.Context, name string) (err error) {
	opened, err := c.from.Open(name)
	if err != nil {
		return unlessMissing(err)
	}
	defer opened.Close()
	source := vfs.Direct(opened)
	size, err := source.Size()
	if err != nil {
		return err
	}
	copied, err := c.to.Create(name)
	if err != nil {
		return err
	}
	copied = vfs.SyncInPieces(copied)
	defer func() { err = errors.Join(err, copied.Close()) }()
	buffer := make([]byte, min(size, copyBytes))
	for at := int64(0); at < size && ctx.Err() == nil; {
		n, err := source.ReadAt(buffer, at)
		if errors.Is(err, io.EOF) {
			size = at + int64(n) // a live leader may cut off bytes that do not count
		} else if err != nil {
			return err
		}
		if _, err := copied.WriteAt(buffer[:n], at); err != nil {
			return err
		}
		at += int64(n)
		c.done.Add(int64(n))
	}
	return ctx.Err()
}

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
