package stores

import (
	"errors"
	"fmt"
	"io/fs"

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
