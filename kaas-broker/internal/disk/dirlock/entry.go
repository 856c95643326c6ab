package dirlock

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// entry is a holder's file in one directory.
type entry struct {
	Directory

	own     name                      // its count stays 0
	renewed atomic.Pointer[time.Time] // when the last successful heartbeat began
	fences  []string                  // those that precede this holder
	seen    map[string]string         // the conflicting heartbeats that observe found first

	mu      sync.Mutex // held across file calls
	dir     vfs.Dir    // nil while there is no file
	file    vfs.File   // has the advisory lock; may be nil
	current name
}

// listing is the content of a lock's directory.
type listing struct {
	holders []name
	fences  []string
	refused bool // it has a refusal of this holder's deployment
}

// within runs work in the lock's directory. It opens that anew, because the last holder removes it.
func (e *entry) within(work func(vfs.Dir) error) error {
	dir, err := e.Root.OpenDir(DirName)
	if err != nil {
		return err
	}
	defer dir.Close()
	return work(dir)
}

func (e *entry) list() (l listing, _ error) {
	read := func(dir vfs.Dir) error {
		files, err := dir.List()
		for _, f := range files {
			if n, is := parseName(f.Name); is {
				l.holders = append(l.holders, n)
			} else if strings.HasPrefix(f.Name, fencePrefix) {
				l.fences = append(l.fences, f.Name)
			} else if f.Name == e.refusalName() {
				l.refused = true
			}
		}
		return err
	}
	err := e.within(read)
	if vfs.IsGone(err) { // only a listing refreshes what a file server's client knows of a name
		if _, err = e.Root.List(); err == nil {
			err = unlessGone(e.within(read))
		}
	}
	return l, err
}

func (e *entry) begin() error {
	began := time.Now()
	err := e.create()
	if err == nil {
		e.renewed.Store(&began)
	} else if e.own.mode == exclusive || !isFull(err) {
		return err
	}
	l, err := e.list()
	e.fences = l.fences
	return err
}

// createTries covers other holders that remove the empty directory, and cached names.
const createTries = 5

func (e *entry) create() (err error) {
	for range createTries {
		if err = e.tryCreate(); !vfs.IsGone(err) {
			break
		}
		_, _ = e.Root.List() // refreshes the name
	}
	return err
}

func (e *entry) tryCreate() (err error) {
	e.closeHandles()
	if err := e.Root.Mkdir(DirName); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	dir, err := e.Root.OpenDir(DirName)
	if err != nil {
		return err
	}
	next := e.own
	next.count = e.current.count + 1
	file, err := dir.Create(next.String())
	if err != nil && !errors.Is(err, fs.ErrExist) { // two paths may lead to one directory
		return errors.Join(err, dir.Close())
	}
	if e.dir, e.current = dir, next; err == nil {
		e.file = file
		takeAdvisoryLock(file)
	}
	return nil
}

// beat renames the file. If that fails, the file may have been removed by a cleanup, and not by
// another holder.
func (e *entry) beat() error {
	e.mu.Lock()
	began, next := time.Now(), e.current
	next.count++
	if e.dir != nil && e.dir.Rename(e.current.String(), next.String()) == nil {
		e.current = next
		e.renewed.Store(&began)
		e.mu.Unlock()
		return nil
	}
	e.mu.Unlock()
	found, err := e.verify()
	if err != nil {
		return err
	}
	return e.resume(found)
}

// resume continues with the file that a listing has found, or creates one if found is zero.
func (e *entry) resume(found name) (err error) {
	e.mu.Lock()
	if found != (name{}) {
		defer e.mu.Unlock()
		e.current = found
		dir, err := e.Root.OpenDir(DirName)
		if err == nil {
			if e.dir != nil {
				_ = e.dir.Close()
			}
			e.dir = dir
		}
		return err
	}
	err = e.create()
	e.mu.Unlock()
	if err != nil {
		return err
	}
	// A command may have begun while there was no file.
	l, err := e.list()
	if err == nil && e.isSuperseded(l) {
		return ErrLost
	}
	return err
}

func (e *entry) hasLease() bool {
	renewed := e.renewed.Load()
	return renewed != nil && time.Since(*renewed) < lease
}

// verify returns ErrLost, or the current name of the file. That is zero if the file is missing.
func (e *entry) verify() (name, error) {
	l, err := e.list()
	if err != nil {
		return name{}, err
	}
	if i := slices.IndexFunc(l.holders, func(n name) bool { return n.token == e.own.token }); i >= 0 {
		return l.holders[i], nil
	}
	if e.isSuperseded(l) {
		return name{}, ErrLost
	}
	return name{}, nil
}

// isSuperseded decides for a holder whose file is gone. A broker leaves no trace of its run, so a
// command always gives up.
func (e *entry) isSuperseded(l listing) bool {
	return e.own.mode == exclusive || slices.ContainsFunc(l.holders, e.own.conflicts) ||
		slices.ContainsFunc(l.fences, func(fence string) bool { return !slices.Contains(e.fences, fence) })
}

func (e *entry) closeHandles() {
	if e.file != nil {
		_ = e.file.Close()
	}
	if e.dir != nil {
		_ = e.dir.Close()
	}
	e.dir, e.file = nil, nil
}

// close leaves an unused directory empty, as it was found.
func (e *entry) close() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.closeHandles() // first: NFS keeps a removed file while it is open
	_ = e.remove(func(n name) bool { return n.token == e.own.token })
	_ = e.Root.Rmdir(DirName)
	_ = e.Root.Close()
}

func (e *entry) remove(match func(name) bool) error {
	return e.within(func(dir vfs.Dir) error {
		files, err := dir.List()
		for _, f := range files {
			if n, is := parseName(f.Name); is && match(n) {
				err = errors.Join(err, dir.Remove(f.Name))
			}
		}
		return err
	})
}

func (e *entry) describe(err error) error {
	if err == nil || errors.Is(err, clusterdir.ErrInUse) {
		return err
	}
	return fmt.Errorf("%s %s: lock: %w", cmp.Or(e.Kind, "directory"), e.Path, err)
}

func isFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

func unlessGone(err error) error {
	if vfs.IsGone(err) {
		return nil
	}
	return err
}
