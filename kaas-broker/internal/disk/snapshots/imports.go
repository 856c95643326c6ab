package snapshots

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// FetchPath is the directory in an import that receives files. The controller never reads it.
	FetchPath = "fetch"
	// copyPath has a directory for each volume of the backup, with files that are verified and
	// durable.
	copyPath = "copy"
)

// NewImportName returns a name that no other import will have.
func NewImportName() string { return "import-" + strings.ToLower(NewID()) }

// Import is one volume's directory of an import, as the restoring command writes it.
//
// Nothing in it counts before Commit's rename. Each run has its own import with a random name,
// because a resumed download could write to files that have become live segments. The controller
// may remove it at any time, which Check notices.
type Import struct {
	Inventory Inventory

	root Root
	dir  vfs.Dir
}

// OpenImport opens a published import in the root of a volume. It returns ErrNotFound if there is
// none.
func OpenImport(root vfs.Dir, name string) (*Import, error) {
	i := &Import{root: Root{Dir: root}}
	err := i.root.inPublished(name, func(dir vfs.Dir) (err error) {
		i.Inventory, err = ReadInventory(dir)
		return err
	})
	if err == nil && !i.Inventory.Import {
		err = fmt.Errorf("%s is a snapshot, and no import", name)
	}
	if err == nil {
		i.dir, err = OpenPath(root, path.Join(DirName, name))
	}
	return i, err
}

// inPublished looks the name up anew, so it returns ErrNotFound once a removal has begun.
func (r Root) inPublished(name string, work func(vfs.Dir) error) error {
	err := r.do(func(all vfs.Dir) error {
		entries, err := all.List() // see Root.open
		if err == nil && !slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == name }) {
			err = fs.ErrNotExist
		}
		if err != nil {
			return err
		}
		return within(all, name, work)
	})
	if vfs.IsGone(err) {
		return fmt.Errorf("%w: %s", ErrNotFound, name)
	}
	return err
}

// Close releases the directory.
func (i *Import) Close() error { return i.dir.Close() }

// Dir is the import's directory.
func (i *Import) Dir() vfs.Dir { return i.dir }

// Check returns ErrNotFound if the import has been removed. It looks for the inventory, because a
// download creates missing directories again.
func (i *Import) Check() error {
	return i.root.inPublished(i.Inventory.Name, func(dir vfs.Dir) error {
		_, err := dir.Stat(inventoryName)
		return err
	})
}

// Shared reports whether the controller gives its group access to new files.
func (i *Import) Shared() bool {
	info := statOf(i.dir.Open(inventoryName))
	return info != nil && info.Mode()&0o020 != 0
}

// CheckWriter fails if this process's files get another owner than the controller's, which could
// then neither link nor remove them. It creates a file, because a file server may map users.
func (i *Import) CheckWriter() error {
	probe, err := i.dir.Create("writer")
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if own, theirs := statOf(probe, err), statOf(i.dir.Open(inventoryName)); own != nil && theirs != nil && !haveSameOwner(own, theirs) {
		return errors.New("its files would have another owner than the brokers' files")
	}
	return nil
}

// statOf closes an opened file. It returns nil after an error, and for a file in memory.
func statOf(file vfs.File, err error) fs.FileInfo {
	if err != nil {
		return nil
	}
	defer file.Close()
	if file.OSFile() == nil {
		return nil
	}
	info, _ := file.OSFile().Stat()
	return info
}

// Sync makes all that is below FetchPath durable.
func (i *Import) Sync(ctx context.Context) error {
	return walk(ctx, i.dir, FetchPath, func(dir vfs.Dir, entry vfs.Entry) error {
		if entry.IsDir {
			return within(dir, entry.Name, vfs.Dir.Sync)
		}
		file, err := dir.Open(entry.Name)
		if err != nil {
			return err
		}
		return errors.Join(file.Sync(), file.Close())
	})
}

// Commit hands the copy of one volume of a backup to the controller. fetched is below FetchPath.
func (i *Import) Commit(fetched string) error {
	copies, err := MakePath(i.dir, copyPath)
	if err != nil {
		return err
	}
	defer copies.Close()
	entries, err := copies.List()
	if err != nil {
		return err
	}
	name := strconv.Itoa(len(entries))
	return within(i.dir, path.Dir(path.Join(FetchPath, fetched)), func(parent vfs.Dir) error {
		if err := vfs.Move(parent, path.Base(fetched), copies, name); err != nil {
			// A file server answers a resent rename with an error.
			if _, missing := copies.Stat(name); missing != nil {
				return err
			}
		}
		return errors.Join(copies.Sync(), parent.Sync())
	})
}

// VolumePath is the inverse of Path.
func VolumePath(snapshotPath string) string { return filepath.Dir(filepath.Dir(snapshotPath)) }

// ReadImported runs work on the copy of a backup that this import holds. Each Located.Volume of
// that snapshot names the volume that has the files now.
func (s *Snapshot) ReadImported(work func(*Snapshot) error) error {
	var dirs []vfs.Dir
	volumeOf := make(map[vfs.Dir]string)
	for _, v := range s.Inventory.Volumes {
		err := within(s.dirs[v.Name], copyPath, func(copies vfs.Dir) error {
			entries, err := copies.List()
			for _, entry := range entries {
				dir, err := copies.OpenDir(entry.Name)
				if err != nil {
					return err
				}
				dirs, volumeOf[dir] = append(dirs, dir), v.Name
				if _, err := dir.List(); err != nil { // another machine has written the files
					return err
				}
			}
			return err
		})
		if unlessGone(err) != nil {
			return errors.Join(err, closeAll(dirs))
		}
	}
	defer closeAll(dirs) //nolint:errcheck // they were only read
	copied, err := Open(dirs)
	if err != nil {
		return &MismatchError{"its copy of the backup", "cannot be read: " + err.Error()}
	}
	for n := range copied.Partitions {
		p := &copied.Partitions[n]
		p.origin, p.Volume = p.Volume, volumeOf[copied.dirs[p.Volume]]
	}
	return work(copied)
}

func closeAll(dirs []vfs.Dir) (err error) {
	for _, dir := range dirs {
		err = cmp.Or(err, dir.Close())
	}
	return err
}

// Only returns the snapshot with the coordinator partitions, and those for which keep is true.
func (s *Snapshot) Only(keep func(Located) bool) *Snapshot {
	part := *s
	part.Partitions = slices.DeleteFunc(slices.Clone(s.Partitions), func(p Located) bool { return !p.IsCoordinator() && !keep(p) })
	return &part
}

// Files returns the files of one volume by their directories, relative to the snapshot's. The
// inventory has no known size.
func (s *Snapshot) Files(volume string) map[string][]File {
	files := map[string][]File{".": {{Name: inventoryName, Size: -1}}}
	for n, v := range s.Inventory.Volumes {
		if v.Name != volume {
			continue
		}
		files["."] = append(files["."], v.Parts...)
		for _, f := range s.Inventory.ClusterFiles {
			if dir := path.Join(ClusterPath, path.Dir(f.Name)); n == 0 && !f.IsDir() {
				f.Name = path.Base(f.Name)
				files[dir] = append(files[dir], f)
			}
		}
	}
	for _, p := range s.Partitions {
		if p.Volume == volume {
			files[p.path()] = p.Files
		}
	}
	return files
}

// IndexPatterns match the files that Open, Assignment and FormatLevel read, relative to a
// snapshot's directory.
func IndexPatterns() []string {
	return []string{inventoryName, "part.[@0-9]*.json", path.Join(ClusterPath, clusterdir.IdentityName), path.Join(ClusterPath, "assignment.*")}
}
