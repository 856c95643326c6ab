//go:build linux || darwin

package vfs

import "path"

// Parent implements Claim. The kernel knows the parent of an opened directory and keeps it when
// either is renamed. It also does when the claim has been removed, on a local file system,
// therefore the check; what it answers beats the error of a file server that has forgotten the
// handle.
func (c *osClaim) Parent() (Dir, error) {
	c.handle.count(OpParent)
	handle, err := openDirAt(c.handle, "..", path.Dir(c.handle.path))
	if checked := c.Check(); checked != nil {
		if err == nil {
			handle.close()
		}
		return nil, checked
	}
	if err != nil {
		return nil, err
	}
	return &osDir{handle}, nil
}

func (c *osClaim) Close() error {
	c.handle.count(OpCloseClaim)
	return c.handle.close()
}
