package logends

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// interval is how long an end waits to be stored, so that one write serves all partitions.
	interval = time.Second
	// maxBackoff is the longest wait after failed writes.
	maxBackoff = 8 * time.Second
	// stopTimeout keeps a cluster directory that hangs from delaying a stop for long.
	stopTimeout = 2 * time.Second
	// A file is replaced when it would pass both minLimit bytes and growthLimit times its first size.
	minLimit    = 64 << 10
	growthLimit = 3
)

// errChanged means that another program has changed the length of this broker's file.
var errChanged = errors.New("the file was changed")

// writer keeps this broker's file. Only one goroutine uses it at a time.
type writer struct {
	*Store

	current func() *assignment.Assignment
	name    string // empty while there is no file to append to
	size    int64
	limit   int64
	behind  bool // a write has failed, so the file may lack entries
}

// Run stores the noted ends until ctx ends, and then once more. current returns the assignment that
// this broker knows.
func (s *Store) Run(ctx context.Context, current func() *assignment.Assignment) {
	if s == nil {
		return
	}
	w := &writer{Store: s, current: current}
	// An abandoned write keeps its token, so the last one cannot overlap with it.
	call := vfs.BoundedCall{Slots: make(chan struct{}, 1)}
	for failures := 0; s.awaitTurn(ctx, failures); {
		err := call.Run(ctx, w.write)
		if err == nil || ctx.Err() != nil {
			failures = 0
			continue
		}
		failures++
		if failures == 1 {
			s.options.Logger.Warn().Err(err).Msg("log ends could not be stored, which is tried again; records are not affected")
		}
	}
	stopping, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()
	if err := call.Run(stopping, w.write); err != nil {
		s.options.Logger.Debug().Err(err).Msg("the last log ends could not be stored")
	}
}

// awaitTurn waits until a write is due, and reports false when ctx ends.
func (s *Store) awaitTurn(ctx context.Context, failures int) bool {
	if failures > 0 {
		return retry.Sleep(ctx, retry.Delay(interval, maxBackoff, failures)) == nil
	}
	select {
	case <-s.noted:
		return retry.Sleep(ctx, interval) == nil
	case <-ctx.Done():
		return false
	}
}

// write stores the pending ends. A file is never written again after a failure, because a second sync
// could report success for lost bytes.
func (w *writer) write() error {
	data := w.takePending().encode()
	if len(data) == 0 && !w.behind {
		return nil
	}
	fits := w.name != "" && w.size+int64(len(data)) <= w.limit
	if fits && w.appendToFile(data) == nil {
		return nil
	}
	w.name = ""
	err := w.replaceFile()
	w.behind = err != nil
	return err
}

// appendToFile opens the file by its name each time, and so notices if it was removed or replaced.
func (w *writer) appendToFile(data []byte) error {
	dir, err := w.options.Cluster.OpenDir(dirName)
	if err != nil {
		return err
	}
	defer dir.Close()
	handle, err := dir.OpenWrite(w.name)
	if err != nil {
		return err
	}
	size, err := handle.Size()
	if err == nil && size != w.size {
		err = errChanged
	}
	if err == nil {
		err = writeSynced(handle, data, w.size)
	}
	w.size += int64(len(data))
	return errors.Join(err, handle.Close())
}

func writeSynced(handle vfs.File, data []byte, at int64) error {
	if _, err := handle.WriteAt(data, at); err != nil {
		return err
	}
	return handle.Sync()
}

// replaceFile writes all of this broker's entries to a new file, and removes the files that it replaces.
func (w *writer) replaceFile() error {
	if err := w.options.CheckLock(); err != nil {
		return err
	}
	w.reading <- struct{}{}
	err := w.read()
	<-w.reading
	if err != nil {
		return err
	}
	ends, replaced := w.consolidate(w.current())
	dir, err := openMade(w.options.Cluster)
	if err != nil {
		return err
	}
	defer dir.Close()
	name := newName(w.options.Node)
	data := ends.encode()
	if err := w.create(dir, name, data); err != nil {
		_ = dir.Remove(name) // if it stays, the next file replaces it
		return err
	}
	w.name = name
	w.size = int64(len(data))
	w.limit = max(minLimit, growthLimit*w.size)
	w.mutex.Lock()
	w.ownName = name
	w.mutex.Unlock()
	for _, old := range replaced {
		_ = dir.Remove(old) // likewise
	}
	return nil
}

// create checks the lock while the file is still empty. A repair that fences this broker later finds
// the file, and after an earlier one the file gets no entry.
func (w *writer) create(dir vfs.Dir, name string, data []byte) error {
	handle, err := dir.Create(name)
	if err != nil {
		return err
	}
	err = w.options.CheckLock()
	if err == nil {
		err = writeSynced(handle, data, 0)
	}
	if err := errors.Join(err, handle.Close()); err != nil {
		return err
	}
	return dir.Sync()
}

// consolidate returns the entries of a new file, and the names of the files that it replaces: those of
// this node id, and those of brokers that the cluster does not list. It drops the entries of topics
// that cannot return, and those that another broker has overtaken.
func (s *Store) consolidate(a *assignment.Assignment) (ends table, replaced []string) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	// A broker that has not received an assignment knows of no topic or broker that is gone.
	informed := a.Version != assignment.Version{}
	if s.ownName != "" {
		replaced = append(replaced, s.ownName)
	}
	for name, f := range s.others {
		node, _ := nodeOf(name)
		listed := slices.ContainsFunc(a.Brokers, func(b assignment.Broker) bool { return b.ID == node })
		if node == s.options.Node || (informed && !listed) {
			s.own.merge(f.ends)
			replaced = append(replaced, name)
		}
	}
	maps.DeleteFunc(s.own, func(k assignment.Key, end storage.LogEnd) bool {
		topic, found := a.Topic(k.Topic)
		gone := informed && !k.IsSlot() && (!found || topic.State == assignment.Deleting)
		return gone || s.others.latest(k).After(end)
	})
	return maps.Clone(s.own), replaced
}

func openMade(cluster vfs.Dir) (vfs.Dir, error) {
	dir, err := cluster.OpenDir(dirName)
	if !errors.Is(err, fs.ErrNotExist) {
		return dir, err
	}
	if err := cluster.Mkdir(dirName); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	if err := cluster.Sync(); err != nil {
		return nil, err
	}
	return cluster.OpenDir(dirName)
}

// Remove durably removes the stored ends. It can be repeated.
func Remove(cluster vfs.Dir) error {
	dir, err := cluster.OpenDir(dirName)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = errors.Join(removeFiles(dir), dir.Close())
	}
	if err != nil {
		return fmt.Errorf("remove the stored log ends: %w", err)
	}
	return nil
}

func removeFiles(dir vfs.Dir) error {
	entries, err := dir.List()
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if _, ours := nodeOf(entry.Name); !ours || entry.IsDir {
			continue
		}
		if err := dir.Remove(entry.Name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return dir.Sync()
}
