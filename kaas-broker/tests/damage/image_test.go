package damage

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// image is the content of all volumes by path, which begins with the volume's name. Directories are
// nil. Contents are shared between images, so nothing changes them in place.
type image map[string][]byte

func (i image) paths() []string { return slices.Sorted(maps.Keys(i)) }

func (i image) children(dir string) (found []string) {
	for name := range i {
		if strings.HasPrefix(name, dir+"/") {
			found = append(found, name)
		}
	}
	return found
}

// survivors returns what is left of the volumes if the unsynced changes that survive says are kept.
func survivors(t *testing.T, from map[string]*faultfs.Crash, survive faultfs.Choice) image {
	return capture(t, volumes{dataVolume: from[dataVolume].PowerCut(survive), bulkVolume: from[bulkVolume].PowerCut(survive)})
}

func capture(t *testing.T, from volumes) image {
	captured := image{}
	var walk func(volume, at string)
	walk = func(volume, at string) {
		dir, err := from[volume].OpenDir(at)
		must.Succeed(t, err)
		defer dir.Close()
		entries, err := dir.List()
		must.Succeed(t, err)
		for _, entry := range entries {
			name := path.Join(volume, at, entry.Name)
			if captured[name] = nil; entry.IsDir {
				walk(volume, path.Join(at, entry.Name))
				continue
			}
			captured[name], err = vfs.ReadFile(dir, entry.Name, 1<<30)
			must.Succeed(t, err)
		}
	}
	for volume := range from {
		walk(volume, ".")
	}
	return captured
}

func (i image) inMemory(t *testing.T) volumes {
	mounted := volumes{dataVolume: vfs.NewMem(0), bulkVolume: vfs.NewMem(0)}
	i.copyTo(t, mounted)
	return mounted
}

func (i image) copyTo(t *testing.T, empty volumes) {
	for _, name := range i.paths() {
		volume, at, _ := strings.Cut(name, "/")
		if i[name] == nil {
			must.Succeed(t, empty[volume].MkdirAll(at))
			continue
		}
		dir, err := empty[volume].OpenDir(path.Dir(at))
		must.Succeed(t, err)
		must.Succeed(t, vfs.WriteFileAtomic(dir, path.Base(at), i[name]))
		must.Succeed(t, dir.Close())
	}
}

// The ways to damage a file. The first two apply to directories, too.
const (
	deleted    = "deleted"
	emptied    = "emptied"
	cutShort   = "cut short"
	zeroedPage = "zeroed page"
	wrongBit   = "wrong bit"
)

// The ways to replace a file or directory by an older version.
const (
	olderCopy         = "older copy"
	copyBeforeRestart = "copy from before a restart"
)

var damages = []string{deleted, emptied, cutShort, zeroedPage, wrongBit, olderCopy, copyBeforeRestart}

// subtree returns a file, or a directory with all that it contains.
func (i image) subtree(name string) image {
	found := maps.Clone(i)
	maps.DeleteFunc(found, func(other string, _ []byte) bool { return other != name && !strings.HasPrefix(other, name+"/") })
	return found
}

// differsIn reports whether older has another version of a file or directory.
func (i image) differsIn(older image, name string) bool {
	_, existed := older[name]
	return existed && !maps.EqualFunc(i.subtree(name), older.subtree(name), bytes.Equal)
}

// withOlder returns a copy in which a file or directory is that of older.
func (i image) withOlder(older image, name string) image {
	next, _ := i.damaged(deleted, name, nil)
	maps.Copy(next, older.subtree(name))
	return next
}

const pageSize = 4096

// written is the size of a file without the zeros that were preallocated at its end.
func written(content []byte) int { return len(bytes.TrimRight(content, "\x00")) }

// allows reports whether the damage would change the file or directory.
func (i image) allows(damage, name string) bool {
	return damage == deleted || written(i[name]) > 0 || damage == emptied && len(i.children(name)) > 0
}

// damaged returns a damaged copy, and the position of the damage in the file.
func (i image) damaged(damage, name string, random *rand.Rand) (_ image, position int) {
	next, content := maps.Clone(i), slices.Clone(i[name])
	for _, child := range i.children(name) {
		delete(next, child)
	}
	switch {
	case damage == deleted:
		delete(next, name)
	case content == nil:
	case damage == emptied:
		next[name] = content[:0]
	default:
		position = random.IntN(written(content))
		switch damage {
		case cutShort:
			content = content[:position]
		case zeroedPage:
			position -= position % pageSize
			clear(content[position:min(position+pageSize, len(content))])
		case wrongBit:
			content[position] ^= 1 << random.IntN(8)
		}
		next[name] = content
	}
	return next, position
}

// withoutEmpty returns the copy that a tool makes which skips empty directories, or also empty files.
func (i image) withoutEmpty(files bool) image {
	next := maps.Clone(i)
	for _, name := range slices.Backward(i.paths()) {
		if i[name] == nil && len(next.children(name)) == 0 || files && i[name] != nil && len(i[name]) == 0 {
			delete(next, name)
		}
	}
	return next
}
