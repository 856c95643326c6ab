package stores

import (
	"context"
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// fileSystems opens file systems, on disk or in memory, and keeps track of them.
type fileSystems struct {
	options   Options
	closeable []vfs.FS
	mounts    mounts
	calls     volumeCalls
}

// open returns the file systems of the data and the cluster directory, and the path of the cluster
// directory in its file system.
func (f *fileSystems) open(ctx context.Context) (data, cluster vfs.FS, path string, err error) {
	o, wrap := f.options, f.options.wrapFS
	inMemory := o.Memory
	if inMemory == nil && o.Config.Mode == config.ModeDev {
		inMemory = vfs.NewMem(memoryBudget(o.Config))
		f.closeable = append(f.closeable, inMemory)
	}
	if inMemory != nil {
		if err := f.mounts.admit(o, assignment.DefaultVolume, o.Config.DataDir, inMemory); err != nil {
			return nil, nil, "", fmt.Errorf("data directory %s: %w", o.Config.DataDir, err)
		}
		if o.opensClusterDir() {
			if cluster, err = f.openVolume(config.Volume{Name: volumes.ClusterDir, Path: o.Config.ClusterDir}); err != nil {
				return nil, nil, "", fmt.Errorf("open cluster directory %s: %w", o.Config.ClusterDir, err)
			}
			f.closeable = append(f.closeable, cluster)
			return wrap(inMemory), cluster, ".", nil
		}
		both := wrap(inMemory)
		return both, both, config.ClusterName, nil
	}
	if o.Lock == nil {
		err = o.admitDirectories(ctx)
	} else {
		err = refuseMissingClusterDir(o)
	}
	if err != nil {
		return nil, nil, "", err
	}
	if data, err = f.openDirectory(assignment.DefaultVolume, o.Config.DataDir, "data directory"); err != nil {
		return nil, nil, "", err
	}
	if cluster, err = f.openDirectory(volumes.ClusterDir, o.Config.ClusterDir, "cluster directory"); err != nil {
		return nil, nil, "", err
	}
	return wrap(data), wrap(cluster), ".", nil
}

// opensClusterDir reports whether OpenVolume provides the cluster directory: Memory is only one
// volume.
func (o Options) opensClusterDir() bool {
	return o.Memory != nil && o.OpenVolume != nil && isSeparate(o.Config)
}

func (o Options) wrapFS(inner vfs.FS) vfs.FS {
	if o.WrapFS == nil {
		return inner
	}
	return o.WrapFS(inner)
}

// openVolume opens the file system of a volume beside the data directory. A missing directory is not
// created: it may be the mount point of a file system that is not mounted yet.
func (f *fileSystems) openVolume(v config.Volume) (vfs.FS, error) {
	o := f.options
	open := o.OpenVolume
	if open == nil {
		open = func(v config.Volume) (vfs.FS, error) { return o.openDisk(v.Path) }
	}
	opened, err := open(v)
	if err != nil {
		return nil, err
	}
	if err := refuseKafkaData(opened); err != nil {
		return nil, errors.Join(err, opened.Close())
	}
	if err := f.mounts.admit(o, v.Name, v.Path, opened); err != nil {
		return nil, errors.Join(err, opened.Close())
	}
	f.calls.attach(v.Name, opened)
	return o.wrapFS(opened), nil
}

func (f *fileSystems) openDirectory(volume, path, what string) (vfs.FS, error) {
	o := f.options
	if err := o.OpenFS.makeDirectory(path, fileModes(o.Config)); err != nil {
		return nil, fmt.Errorf("make %s %s: %w", what, path, err)
	}
	opened, err := o.openDisk(path)
	if err != nil {
		return nil, fmt.Errorf("open %s %s: %w", what, path, err)
	}
	f.closeable = append(f.closeable, opened)
	if err := refuseKafkaData(opened); err != nil {
		return nil, fmt.Errorf("%s %s: %w", what, path, err)
	}
	if err := f.mounts.admit(o, volume, path, opened); err != nil {
		return nil, fmt.Errorf("%s %s: %w", what, path, err)
	}
	f.calls.attach(volume, opened)
	return opened, nil
}

func (f *fileSystems) close() error {
	var errs []error
	for _, opened := range f.closeable {
		errs = append(errs, opened.Close())
	}
	return errors.Join(errs...)
}

func (o Options) openDisk(path string) (vfs.FS, error) {
	check, err := vfs.ParseClaimCheck(o.Config.Storage.ClaimCheck)
	if err != nil {
		return nil, err
	}
	return o.OpenFS.Open(path, vfs.OSOptions{Check: check, Modes: fileModes(o.Config), Reclaimer: o.Reclaimer})
}

// Bounds of dev mode's memory: a quarter of the machine's, at most 1 GiB.
const (
	maxMemory      = 1 << 30
	fallbackMemory = 256 << 20
)

func memoryBudget(c *config.Config) int64 {
	if c.Storage.MemoryBytes > 0 {
		return c.Storage.MemoryBytes
	}
	if total := limits.Memory(); total > 0 {
		return min(total/4, maxMemory)
	}
	return fallbackMemory
}
