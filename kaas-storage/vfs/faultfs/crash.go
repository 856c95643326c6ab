package faultfs

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/internal/memtree"
)

// Crash is a memory file system that tracks which changes would survive a power cut. It behaves
// like Mem, and PowerCut returns the state after such a cut. The model:
//
//   - A file's data and size are durable after File.Sync, by whichever handle.
//   - A name made, removed or renamed is durable after Dir.Sync of its directory, and only then;
//     that does not cover its contents.
//   - Any subset of the other changes may survive, in any order. A write can survive in pieces; its
//     growth of the file can survive without its bytes (they read as zeros then). A rename or a
//     truncation survives whole or not at all.
//   - A Move also becomes durable with a sync of either directory, and with the next change of the
//     same entry. The earlier changes of both directories then do too.
//
// A file costs whole blocks of 4 KiB, preallocated ones included.
// Durable content is kept apart from the live one and does not count against the budget.
type Crash struct {
	mem *vfs.Mem

	// mu guards every shadow. It comes after the locks of Mem.
	mu       sync.Mutex
	sequence int64
	// moves are the renames between two directories that are not durable yet.
	moves map[memtree.Node]*change
}

// NewCrash makes an empty file system of the given size in bytes (see NewMem).
func NewCrash(budgetBytes int64) *Crash {
	c := &Crash{mem: vfs.NewMem(budgetBytes), moves: map[memtree.Node]*change{}}
	c.mem.Root.Shadow = newShadowDir()
	c.mem.Journal = journal{c}
	c.mem.Space.Blocks = true
	return c
}

// OpenDir implements vfs.FS.
func (c *Crash) OpenDir(path string) (vfs.Dir, error) { return c.mem.OpenDir(path) }

// MkdirAll implements vfs.FS.
func (c *Crash) MkdirAll(path string) error { return c.mem.MkdirAll(path) }

// Usage implements vfs.FS.
func (c *Crash) Usage() (vfs.Usage, error) { return c.mem.Usage() }

// Close does nothing, as with Mem.
func (c *Crash) Close() error { return nil }

// SetLimits is like vfs.Mem.SetLimits. PowerCut passes the limits on.
func (c *Crash) SetLimits(l vfs.Limits) { c.mem.SetLimits(l) }

// journal records the changes of the Mem of a Crash. It implements memtree.Journal.
type journal struct{ *Crash }

func dirShadow(d *memtree.Dir) *shadowDir    { return d.Shadow.(*shadowDir) }
func fileShadow(f *memtree.File) *shadowFile { return f.Shadow.(*shadowFile) }

// shadowDir is the durable state of a directory, and its changes since. Entries are live nodes, of
// which only the shadows count.
type shadowDir struct {
	entries  map[string]memtree.Node
	pending  []*change
	modified time.Time
}

// shadowFile is the durable state of a file, and the writes since.
type shadowFile struct {
	path, name string
	content    memtree.Content
	pending    []*change
	liveSize   int64
	modified   time.Time
}

func newShadowDir() *shadowDir {
	return &shadowDir{entries: make(map[string]memtree.Node), modified: time.Now()}
}

// change is one unsynced change. Those of files have data, those of directories a child.
type change struct {
	sequence            int64
	kind                ChangeKind
	path, name, newName string

	child memtree.Node

	file *memtree.File
	off  int64
	data []byte
	// growsTo is the file's new size in bytes, zero if the write did not change it.
	growsTo int64
	// shrinksTo is the file's new size in bytes after a truncation.
	shrinksTo int64

	dir *memtree.Dir
	// from is the directory that a renamed child has left, if that is not dir. The change is then
	// pending in both.
	from *memtree.Dir
	// links are the other names that a renamed file has in these directories.
	links map[*memtree.Dir][]string
}

// unlimited is the budget of durable content.
func unlimited() *memtree.Budget { return &memtree.Budget{Blocks: true} }

func (c *Crash) nextLocked() int64 {
	c.sequence++
	return c.sequence
}

func (c journal) Wrote(file *memtree.File, p []byte, off int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	shadow := fileShadow(file)
	written := &change{
		sequence: c.nextLocked(), kind: ChangeWrite, path: shadow.path, name: shadow.name,
		file: file, off: off, data: slices.Clone(p),
	}
	if end := off + int64(len(p)); end > shadow.liveSize {
		shadow.liveSize, written.growsTo = end, end
	}
	shadow.modified = time.Now()
	shadow.pending = append(shadow.pending, written)
}

func (c journal) Truncated(file *memtree.File, size int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	shadow := fileShadow(file)
	shadow.liveSize, shadow.modified = size, time.Now()
	shadow.pending = append(shadow.pending, &change{
		sequence: c.nextLocked(), kind: ChangeTruncate, path: shadow.path, name: shadow.name, file: file, shrinksTo: size,
	})
}

func (c journal) SyncedFile(file *memtree.File) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, changed := range fileShadow(file).pending {
		if changed.kind == ChangeTruncate {
			changed.applyTruncation(&fileShadow(file).content)
			continue
		}
		changed.applyData(&fileShadow(file).content, 0, int64(len(changed.data)))
	}
	fileShadow(file).pending = nil
}

// applyData writes a part of the change. It cannot fail: the same write has
// succeeded on the live file, and durable content has no budget.
func (c *change) applyData(content *memtree.Content, from, to int64) {
	_, _ = content.WriteAt(unlimited(), c.data[from:to], c.off+from)
}

// applyTruncation truncates content, which may already be shorter if earlier growth was lost.
func (c *change) applyTruncation(content *memtree.Content) {
	if c.shrinksTo < content.Size {
		content.Truncate(unlimited(), c.shrinksTo)
	}
}

func (c journal) Linked(dir *memtree.Dir, path, name string, child memtree.Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	kind := ChangeMkdir
	switch node := child.(type) {
	case *memtree.Dir:
		node.Shadow = newShadowDir()
	case *memtree.File:
		kind = ChangeCreate
		if node.Shadow == nil { // or it is a further link
			node.Shadow = &shadowFile{path: path, name: name, modified: time.Now()}
		}
	}
	c.changedLocked(dir, &change{kind: kind, path: path, name: name, child: child})
}

func (c journal) Unlinked(dir *memtree.Dir, path, name string, child memtree.Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	kind := ChangeRmdir
	if _, isFile := child.(*memtree.File); isFile {
		kind = ChangeRemove
	}
	c.changedLocked(dir, &change{kind: kind, path: path, name: name, child: child})
}

func (c journal) Renamed(from, to *memtree.Dir, path, oldName, newName string, child memtree.Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	changed := &change{kind: ChangeRename, path: path, name: oldName, newName: newName, child: child}
	if file, isFile := child.(*memtree.File); isFile {
		fileShadow(file).name = newName
		if file.Links > 1 {
			changed.links = map[*memtree.Dir][]string{from: namesOf(from, file), to: namesOf(to, file)}
		}
	}
	c.changedLocked(to, changed)
	if from != to {
		changed.from, c.moves[child] = from, changed
		dirShadow(from).modified, dirShadow(from).pending = time.Now(), append(dirShadow(from).pending, changed)
	}
}

func namesOf(d *memtree.Dir, file *memtree.File) (names []string) {
	for name, node := range d.Entries {
		if node == file {
			names = append(names, name)
		}
	}
	return names
}

func (c *Crash) changedLocked(dir *memtree.Dir, changed *change) {
	if move := c.moves[changed.child]; move != nil {
		c.persistLocked(move.dir, move) // or the child could survive in two directories
	}
	changed.sequence, changed.dir = c.nextLocked(), dir
	dirShadow(dir).modified = time.Now()
	dirShadow(dir).pending = append(dirShadow(dir).pending, changed)
}

func (c journal) SyncedDir(dir *memtree.Dir) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.persistLocked(dir, nil)
}

// persistLocked makes the pending changes of a directory durable up to one of them, or all of them
// for nil.
func (c *Crash) persistLocked(dir *memtree.Dir, until *change) {
	for len(dirShadow(dir).pending) > 0 {
		changed := dirShadow(dir).pending[0]
		dirShadow(dir).pending = dirShadow(dir).pending[1:]
		changed.applyEntry(dir, dirShadow(dir).entries)
		if c.moves[changed.child] == changed {
			delete(c.moves, changed.child)
			other := changed.from
			if other == dir {
				other = changed.dir
			}
			c.persistLocked(other, changed)
		}
		if changed == until {
			return
		}
	}
	dirShadow(dir).pending = nil
}

// applyEntry applies a directory change. Earlier changes may have been lost.
func (c *change) applyEntry(dir *memtree.Dir, entries map[string]memtree.Node) {
	switch c.kind {
	case ChangeCreate, ChangeMkdir:
		entries[c.name] = c.child
	case ChangeRemove, ChangeRmdir:
		if entries[c.name] == c.child {
			delete(entries, c.name)
		}
	case ChangeRename:
		// An earlier rename of the same file may not have survived: the
		// file must not end up with two names.
		maps.DeleteFunc(entries, func(name string, node memtree.Node) bool {
			return node == c.child && !slices.Contains(c.links[dir], name)
		})
		if dir == c.dir {
			entries[c.newName] = c.child
		}
	case ChangeWrite, ChangeGrow, ChangeTruncate:
		// Of a file, not of its directory.
	}
}
