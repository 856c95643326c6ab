package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// maxSearched is how many directories the search for snapshots lists.
const maxSearched = 200

func (p *Process) openSnapshotDirs(paths []string) (dirs []vfs.Dir, closeAll func(), _ error) {
	closeAll = func() {
		for _, dir := range dirs {
			_ = dir.Close()
		}
	}
	for _, path := range paths {
		dir, err := p.OpenFS.Dir(path, ".")
		if err == nil {
			dirs = append(dirs, dir)
			err = p.refuseParentOfSnapshots(path, dir)
		} else if errors.Is(err, fs.ErrNotExist) && snapshots.CheckName(path) == nil {
			err = fmt.Errorf("there is no directory %s; name the snapshot's directory on each volume, such as %s", path, snapshots.Path("DATA_DIR", path))
		}
		if err != nil {
			closeAll()
			return nil, nil, err
		}
	}
	return dirs, closeAll, nil
}

// refuseParentOfSnapshots names the snapshots below a directory that is none itself. restic and tar
// put a copy below its original path, which ends in a hidden directory.
func (p *Process) refuseParentOfSnapshots(path string, dir vfs.Dir) error {
	if isSnapshot(dir) {
		return nil
	}
	var found []string
	queue := []string{path}
	for i := 0; i < len(queue) && i < maxSearched; i++ {
		below, err := p.OpenFS.Dir(queue[i], ".")
		if err != nil {
			continue
		}
		if isSnapshot(below) {
			found = append(found, queue[i])
		} else {
			queue = append(queue, placesOfSnapshots(queue[i], below)...)
		}
		_ = below.Close()
	}
	if len(found) == 0 {
		return nil
	}
	return fmt.Errorf("%s has no inventory.json; name all directories of one snapshot, which are below it: %s", path, strings.Join(found, " "))
}

func isSnapshot(dir vfs.Dir) bool {
	_, err := snapshots.ReadInventory(dir)
	return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.EISDIR) // a topic may have that name
}

// placesOfSnapshots returns the subdirectories, without a volume's topics and unfinished snapshots.
func placesOfSnapshots(path string, dir vfs.Dir) (paths []string) {
	entries, _ := dir.List()
	volume := slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == snapshots.DirName })
	for _, e := range entries {
		hidden := strings.HasPrefix(e.Name, ".")
		if e.IsDir && (hidden || !volume) && (!hidden || filepath.Base(path) != snapshots.DirName) {
			paths = append(paths, filepath.Join(path, e.Name))
		}
	}
	return paths
}
