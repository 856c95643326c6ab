package faultfs

import (
	"maps"
	"math/rand/v2"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/internal/memtree"
)

// Choice decides which unsynced changes survive a power cut: the answer's element
// i is for pending[i], missing elements are false. Changes come in the order
// in which they were made.
type Choice func(pending []Pending) (survive []bool)

// SurviveNone is the choice that loses everything unsynced.
func SurviveNone([]Pending) []bool { return nil }

// SurviveAll is the choice that loses nothing.
func SurviveAll(pending []Pending) []bool {
	survive := make([]bool, len(pending))
	for i := range survive {
		survive[i] = true
	}
	return survive
}

// SurviveOnly is the choice that loses all but one.
func SurviveOnly(index int) Choice {
	return func(pending []Pending) []bool {
		survive := make([]bool, len(pending))
		if index >= 0 && index < len(survive) {
			survive[index] = true
		}
		return survive
	}
}

// SurviveSeeded is a pseudo-random choice, always the same for one seed. How
// much survives differs from seed to seed.
func SurviveSeeded(seed uint64) Choice {
	return func(pending []Pending) []bool {
		random := rand.New(rand.NewPCG(seed, seed))
		share := random.Float64()
		survive := make([]bool, len(pending))
		for i := range survive {
			survive[i] = random.Float64() < share
		}
		return survive
	}
}

// PowerCut returns the file system as a power cut at this moment would leave it, with the unsynced
// changes that choose selects. Everything in it is durable. The receiver stays as it is, so that
// many choices can be tried at one point; choose must not use it.
func (c *Crash) PowerCut(choose Choice) *Crash {
	c.mu.Lock()
	defer c.mu.Unlock()
	survivors := c.pendingLocked()
	survive := choose(describe(survivors))
	image := &crashImage{
		entries: make(map[*memtree.Dir]map[string]memtree.Node), content: make(map[*memtree.File]*memtree.Content), files: make(map[*memtree.File]*memtree.File),
	}
	for i, survivor := range survivors {
		if i < len(survive) && survive[i] {
			image.apply(survivor)
		}
	}
	after := NewCrash(0)
	image.fill(after.mem, after.mem.Root, c.mem.Root)
	// The mix of old and new file contents may exceed the limits, so these are set last.
	limits, _, _ := c.mem.Space.State()
	after.mem.Space.SetLimits(limits)
	return after
}

// Pending returns what a power cut at this moment would put at risk.
func (c *Crash) Pending() []Pending {
	c.mu.Lock()
	defer c.mu.Unlock()
	return describe(c.pendingLocked())
}

func describe(survivors []survivor) []Pending {
	pending := make([]Pending, len(survivors))
	for i, survivor := range survivors {
		pending[i] = survivor.pending
	}
	return pending
}

// crashImage is the durable state with surviving changes applied: only what
// they touch is copied into it.
type crashImage struct {
	entries map[*memtree.Dir]map[string]memtree.Node
	content map[*memtree.File]*memtree.Content
	files   map[*memtree.File]*memtree.File // the copies, which all links share
}

func (image *crashImage) applyEntry(changed *change, dir *memtree.Dir) {
	entries, ok := image.entries[dir]
	if !ok {
		entries = maps.Clone(dirShadow(dir).entries)
		image.entries[dir] = entries
	}
	changed.applyEntry(dir, entries)
}

func (image *crashImage) apply(s survivor) {
	if s.change.from != nil {
		image.applyEntry(s.change, s.change.from)
	}
	if s.change.dir != nil {
		image.applyEntry(s.change, s.change.dir)
		return
	}
	content, ok := image.content[s.change.file]
	if !ok {
		clone := fileShadow(s.change.file).content.Clone()
		content = &clone
		image.content[s.change.file] = content
	}
	switch s.pending.Kind {
	case ChangeGrow:
		content.Size = max(content.Size, s.pending.Size)
		return
	case ChangeTruncate:
		s.change.applyTruncation(content)
		return
	default:
	}
	from := s.pending.Offset - s.change.off
	s.change.applyData(content, from, from+s.pending.Size)
}

// fill copies a directory of the image into an empty one.
func (image *crashImage) fill(mem *vfs.Mem, into, from *memtree.Dir) {
	entries, ok := image.entries[from]
	if !ok {
		entries = dirShadow(from).entries
	}
	into.Modified, dirShadow(into).modified = dirShadow(from).modified, dirShadow(from).modified
	for name, node := range entries {
		_ = mem.Space.Take(memtree.NodeCost, 0) // there is no limit yet
		switch node := node.(type) {
		case *memtree.Dir:
			_ = mem.Space.Take(0, 1)
			child := memtree.NewDir(time.Time{})
			child.Shadow = newShadowDir()
			image.fill(mem, child, node)
			into.Entries[name], dirShadow(into).entries[name] = child, child
		case *memtree.File:
			child := image.file(mem, node)
			fileShadow(child).name = name
			into.Entries[name], dirShadow(into).entries[name] = child, child
		}
	}
}

func (image *crashImage) file(mem *vfs.Mem, from *memtree.File) *memtree.File {
	if linked := image.files[from]; linked != nil {
		linked.Links++
		return linked
	}
	content, ok := image.content[from]
	if !ok {
		content = &fileShadow(from).content
	}
	_ = mem.Space.Take(content.Allocated, 1)
	shadow := &shadowFile{path: fileShadow(from).path, content: content.Clone(), liveSize: content.Size, modified: fileShadow(from).modified}
	image.files[from] = &memtree.File{Space: mem.Space, Links: 1, Content: content.Clone(), Modified: shadow.modified, Shadow: shadow}
	return image.files[from]
}
