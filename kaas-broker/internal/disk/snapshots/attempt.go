package snapshots

import (
	"fmt"
	"path"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Attempt is one volume's directory of a snapshot that is being made. It is safe for concurrent use.
//
// Nothing in it counts before Roots.Publish. A failed attempt is removed, and the next has another
// random id. Each leadership and each broker writes under its own names, and the inventory has the
// checksums of the parts.
type Attempt struct{ dir vfs.Dir }

// OpenAttempt opens the directory that Roots.Prepare has made in the root of a volume. It never
// creates it, so that a late broker cannot bring a removed attempt back.
func OpenAttempt(root vfs.Dir, id string) (*Attempt, error) {
	var dir vfs.Dir
	err := Root{Dir: root}.do(func(all vfs.Dir) (err error) {
		if _, err = all.List(); err == nil { // as in Root.open
			dir, err = all.OpenDir(attemptPrefix + id)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("open the snapshot's directory: %w", err)
	}
	return &Attempt{dir}, nil
}

// Dir is the directory, for temporary files.
func (a *Attempt) Dir() vfs.Dir { return a.dir }

// Close releases the directory.
func (a *Attempt) Close() error { return a.dir.Close() }

// MakePartitionDir durably creates and opens the directory of a leadership. It ignores p.Files.
func (a *Attempt) MakePartitionDir(p Partition) (vfs.Dir, error) {
	dir, err := MakePath(a.dir, p.leadershipPath())
	if err != nil {
		return nil, fmt.Errorf("make the snapshot's directory of partition %s: %w", p, err)
	}
	return dir, nil
}

// WritePart durably makes the directories of leaderships those of their partitions, and lists them. The
// controller must have chosen each of these leaderships. The result belongs in Volume.Parts.
func (a *Attempt) WritePart(node int32, partitions []Partition) (File, error) {
	var work errgroup.Group
	work.SetLimit(parallel)
	for _, p := range partitions {
		work.Go(func() error { return within(a.dir, path.Dir(p.path()), p.adopt) })
	}
	if err := work.Wait(); err != nil {
		return File{}, err
	}
	name := fmt.Sprintf("part.@%d.json", node) // no topic has this name
	data, err := encode(storedPart{version, partitions})
	if err == nil {
		err = vfs.WriteFileAtomic(a.dir, name, data)
	}
	if err != nil {
		return File{}, fmt.Errorf("write %s: %w", name, err)
	}
	return describe(name, data), nil
}

func (p Partition) adopt(topic vfs.Dir) error {
	name := path.Base(p.path())
	if err := topic.Rename(path.Base(p.leadershipPath()), name); err != nil {
		// A repeated call, or a resent one, finds it done.
		if _, missing := topic.Stat(name); missing != nil || !vfs.IsGone(err) {
			return fmt.Errorf("finish the snapshot's directory of partition %s: %w", p, err)
		}
	}
	return topic.Sync()
}

// WriteClusterFile durably writes a file of the cluster directory, or creates a directory if name
// ends with a slash. The result belongs in Inventory.ClusterFiles.
func (a *Attempt) WriteClusterFile(name string, data []byte) (File, error) {
	if !isInside(strings.TrimSuffix(name, "/")) {
		return File{}, fmt.Errorf("write %q: %w", name, vfs.ErrName)
	}
	parent, base := path.Split(name)
	dir, err := MakePath(a.dir, path.Join(ClusterPath, parent))
	if err != nil {
		return File{}, fmt.Errorf("write %s: %w", name, err)
	}
	defer dir.Close()
	if base == "" {
		return File{Name: name}, nil
	}
	if err := vfs.WriteFileAtomic(dir, base, data); err != nil {
		return File{}, fmt.Errorf("write %s: %w", name, err)
	}
	return describe(name, data), nil
}
