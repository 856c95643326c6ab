package snapshots

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"strings"
	"sync"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// parallel is how many directories are worked on at a time, to hide a file server's latency.
const parallel = 8

// OpenPath opens a directory below dir. path is separated by slashes; "." opens dir itself, and
// closing that result leaves dir open.
func OpenPath(dir vfs.Dir, path string) (vfs.Dir, error) { return descend(dir, path, vfs.Dir.OpenDir) }

// MakePath is OpenPath that creates the missing levels, and makes the name of each level durable.
func MakePath(dir vfs.Dir, path string) (vfs.Dir, error) {
	return descend(dir, path, func(parent vfs.Dir, name string) (vfs.Dir, error) {
		if err := parent.Mkdir(name); err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
		// Another process may have created the name, and not synced it yet.
		if err := parent.Sync(); err != nil {
			return nil, err
		}
		return parent.OpenDir(name)
	})
}

func descend(dir vfs.Dir, path string, open func(vfs.Dir, string) (vfs.Dir, error)) (vfs.Dir, error) {
	dir = borrowed{dir}
	if path == "." {
		return dir, nil
	}
	for name := range strings.SplitSeq(path, "/") {
		inner, err := open(dir, name)
		_ = dir.Close()
		if err != nil {
			return nil, err
		}
		dir = inner
	}
	return dir, nil
}

// borrowed is a directory that its owner closes.
type borrowed struct{ vfs.Dir }

func (borrowed) Close() error { return nil }

func (b borrowed) Unwrap() vfs.Dir { return b.Dir }

// within runs work on a directory below dir.
func within(dir vfs.Dir, path string, work func(vfs.Dir) error) error {
	inner, err := OpenPath(dir, path)
	if err != nil {
		return err
	}
	defer inner.Close()
	return work(inner)
}

// walk visits all that is below parent/name, and then that directory. visit is called from several
// goroutines. The walk goes on after an error, and skips what another process removes meanwhile.
func walk(ctx context.Context, parent vfs.Dir, name string, visit func(vfs.Dir, vfs.Entry) error) error {
	w := walker{visit: visit, helpers: make(chan struct{}, parallel-1)}
	return w.entry(ctx, parent, vfs.Entry{Name: name, IsDir: true})
}

type walker struct {
	visit   func(vfs.Dir, vfs.Entry) error
	helpers chan struct{}
}

func (w walker) entry(ctx context.Context, parent vfs.Dir, entry vfs.Entry) error {
	err := ctx.Err()
	if err == nil && entry.IsDir {
		err = within(parent, entry.Name, func(dir vfs.Dir) error { return w.contents(ctx, dir) })
	}
	if err == nil {
		err = w.visit(parent, entry)
	}
	return unlessGone(err)
}

func (w walker) contents(ctx context.Context, dir vfs.Dir) error {
	entries, err := dir.List()
	if err != nil {
		return err
	}
	errs := make([]error, len(entries))
	var running sync.WaitGroup
	for i, entry := range entries {
		if !entry.IsDir || !w.takeHelper() {
			errs[i] = w.entry(ctx, dir, entry)
			continue
		}
		running.Go(func() {
			errs[i] = w.entry(ctx, dir, entry)
			<-w.helpers
		})
	}
	running.Wait()
	return cmp.Or(errs...)
}

// takeHelper never waits: the helpers may all be waiting for this goroutine.
func (w walker) takeHelper() bool {
	select {
	case w.helpers <- struct{}{}:
		return true
	default:
		return false
	}
}

func unlessGone(err error) error {
	if vfs.IsGone(err) {
		return nil
	}
	return err
}
