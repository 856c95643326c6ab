package clusterdir

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// VolumesName is the directory that lists the volumes that have an identity file.
const VolumesName = "volumes"

// VolumeKnown reports whether a volume of this name has an identity file. If so, an empty directory
// at its path means that it is not mounted.
func (d *Dir) VolumeKnown(name string) (bool, error) {
	if there, err := lists(d.root, VolumesName); err != nil || !there {
		return false, err
	}
	names, err := d.root.OpenDir(VolumesName)
	if err != nil {
		return false, fmt.Errorf("open directory %s: %w", VolumesName, err)
	}
	defer names.Close()
	return lists(names, name)
}

// KnownVolumes names the volumes for which VolumeKnown is true.
func (d *Dir) KnownVolumes() ([]string, error) {
	if there, err := lists(d.root, VolumesName); err != nil || !there {
		return nil, err
	}
	var names []string
	err := inDir(d.root, VolumesName, func(dir vfs.Dir) error {
		return eachEntry(dir, contents, func(entry vfs.Entry) error {
			names = append(names, entry.Name)
			return nil
		})
	})
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", VolumesName, err)
	}
	return names, nil
}

// lists looks for a name in a listing: the client of a file server may remember for a while that a
// single name was not there.
func lists(dir vfs.Dir, name string) (bool, error) {
	entries, err := dir.List()
	if err != nil {
		return false, fmt.Errorf("list %s: %w", dir.Path(), err)
	}
	return slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == name }), nil
}

// KnowVolume records that a volume has an identity file. It is durable when the call returns. Call
// it before anything else is stored on the volume.
//
// Any broker may repeat it. One that finds the identity file of an unknown volume must, because a
// crash may have come between the two. Only an operator removes the record, to use the name for a
// new volume.
func (d *Dir) KnowVolume(name string) error {
	if err := d.root.Mkdir(VolumesName); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("make directory %s: %w", VolumesName, err)
	}
	if err := d.root.Sync(); err != nil {
		return fmt.Errorf("sync cluster directory: %w", err)
	}
	names, err := d.root.OpenDir(VolumesName)
	if err != nil {
		return fmt.Errorf("open directory %s: %w", VolumesName, err)
	}
	defer names.Close()
	if err := names.Mkdir(name); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("remember volume %s: %w", name, err)
	}
	if err := names.Sync(); err != nil {
		return fmt.Errorf("remember volume %s: %w", name, err)
	}
	return nil
}
