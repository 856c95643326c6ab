package stores

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// OpenBare opens the root of a volume, or of the cluster directory if its name is
// volumes.ClusterDir, and neither checks nor writes an identity. With create, it first makes a
// missing directory; otherwise the error then wraps fs.ErrNotExist.
func (o Options) OpenBare(v config.Volume, create bool) (root vfs.Dir, err error) {
	own := v.Name == assignment.DefaultVolume || v.Name == volumes.ClusterDir && !o.opensClusterDir()
	disk, path := o.Memory, "."
	switch {
	case own && disk != nil:
		if v.Name == volumes.ClusterDir {
			path = config.ClusterName
		}
		if create {
			err = disk.MkdirAll(path)
		}
	case !own && o.OpenVolume != nil:
		if disk, err = o.OpenVolume(v); err == nil {
			defer disk.Close()
		}
	default:
		if create {
			err = o.OpenFS.makeDirectory(v.Path, fileModes(o.Config))
		}
		if err == nil {
			disk, err = o.openDisk(v.Path)
		}
		if err == nil {
			defer disk.Close()
		}
	}
	if err == nil {
		root, err = o.wrapFS(disk).OpenDir(path)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, explainAccess(fmt.Errorf("open %s: %w", v.Path, err), o.Config)
	}
	return root, err
}

// MakeDataDir creates a missing data directory. undo removes what it has created and is still empty.
func (o Options) MakeDataDir() (undo func(), _ error) {
	if o.Memory != nil {
		return func() {}, nil
	}
	path, err := filepath.Abs(o.Config.DataDir)
	if err != nil {
		return nil, err
	}
	existing, _ := o.OpenFS.existingPart(path) // makeDirectory reports the error
	if err := o.OpenFS.makeDirectory(path, fileModes(o.Config)); err != nil {
		return nil, explainAccess(fmt.Errorf("open %s: %w", o.Config.DataDir, err), o.Config)
	}
	return func() {
		for ; path != existing; path = filepath.Dir(path) {
			if parent, err := o.OpenFS.Dir(filepath.Dir(path), "."); err == nil {
				_ = parent.Rmdir(filepath.Base(path))
				_ = parent.Close()
			}
		}
	}, nil
}
