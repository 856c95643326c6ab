//go:build darwin || (linux && kaas_portable)

package vfs

import (
	"errors"
	"path"

	"golang.org/x/sys/unix"
)

func (d *osDir) OpenClaim(name string) (Claim, error) {
	d.handle.count(OpOpenClaim)
	if err := d.mayChange("hold", name); err != nil {
		return nil, err
	}
	handle, err := d.handle.openAt("hold", name, unix.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	if _, err := handle.findMount(CheckAuto, ""); err != nil { // a network share may be mounted below the root
		return nil, errors.Join(err, handle.close())
	}
	return &osClaim{handle}, nil
}

type osClaim struct{ handle *descriptor }

func (c *osClaim) Description() Description { return c.handle.mount.Description }

func (c *osClaim) Check() error {
	c.handle.count(OpCheck)
	return unlinkedIfGone(c.handle.linked("check"), c.handle.path)
}

// linked returns fs.ErrNotExist unless the parent has an entry for this directory. APFS keeps the
// link count of a removed one. The open handle keeps its inode number from being used again.
func (d *descriptor) linked(operation string) error {
	own, err := d.stat(operation, "")
	if err != nil {
		return err
	}
	find := func(name string) error {
		named, err := d.stat(operation, "../"+name)
		if err == nil && (named.Ino != own.Ino || named.Dev != own.Dev) {
			return pathError(operation, d.path, "", unix.ENOENT)
		}
		return err
	}
	gone := find(path.Base(d.path))
	if !IsGone(gone) {
		return gone
	}
	siblings, err := d.list("..") // a move renames its claim
	if err != nil {
		return err
	}
	for _, sibling := range siblings {
		if !sibling.IsDir {
			continue
		}
		if err := find(sibling.Name); !IsGone(err) {
			return err
		}
	}
	return gone
}
