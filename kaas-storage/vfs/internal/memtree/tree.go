// Package memtree has the directories and files of a file system in memory. vfs.Mem gives access to
// them, and faultfs.Crash observes their changes.
package memtree

import (
	"sync"
	"time"
)

// Tree is the content of one file system.
type Tree struct {
	Space *Budget
	// Mu guards every directory's entries. It is taken before a file's lock, and never held while file
	// content is copied.
	Mu      sync.RWMutex
	Root    *Dir
	Journal Journal // or nil
}

// Journal is notified of every change, in the order in which it takes effect, under the lock that
// orders it.
type Journal interface {
	Wrote(file *File, p []byte, off int64)
	Truncated(file *File, size int64)
	SyncedFile(file *File)
	Linked(dir *Dir, path, name string, child Node)
	Unlinked(dir *Dir, path, name string, child Node)
	Renamed(from, to *Dir, path, oldName, newName string, child Node)
	SyncedDir(dir *Dir)
}

// Node is a *Dir or a *File.
type Node interface {
	// Stat returns the size in bytes, which is 0 for a directory, and the time of the last change.
	Stat() (size int64, modified time.Time)
	// Unlink accounts for the removal of one of the node's names.
	Unlink(space *Budget)
}

// Dir is a directory's inode; Tree.Mu guards it.
type Dir struct {
	Entries  map[string]Node
	Removed  bool
	Modified time.Time
	Shadow   any // belongs to the Journal
}

// NewDir makes an empty directory.
func NewDir(now time.Time) *Dir {
	return &Dir{Entries: make(map[string]Node), Modified: now}
}

// Stat implements Node.
func (d *Dir) Stat() (size int64, modified time.Time) { return 0, d.Modified }

// Unlink implements Node.
func (d *Dir) Unlink(space *Budget) {
	d.Removed = true
	space.Give(NodeCost, 1)
}

// File is a file's inode.
type File struct {
	Space *Budget

	Mu       sync.RWMutex
	Content  Content
	Links    int
	Handles  int
	Modified time.Time
	Shadow   any // belongs to the Journal
	LockedBy any // the handle that has taken the advisory lock; it may be closed
}

// Stat implements Node.
func (f *File) Stat() (size int64, modified time.Time) {
	f.Mu.RLock()
	defer f.Mu.RUnlock()
	return f.Content.Size, f.Modified
}

// Unlink implements Node.
func (f *File) Unlink(space *Budget) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	f.Links--
	space.Give(NodeCost, 0)
	if f.Links == 0 {
		space.Give(0, 1)
	}
	f.ReleaseLocked()
}

// ReleaseLocked frees the content of a file that has neither names nor handles.
func (f *File) ReleaseLocked() {
	if f.Links == 0 && f.Handles == 0 {
		f.Content.Release(f.Space)
	}
}
