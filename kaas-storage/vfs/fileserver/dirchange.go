package fileserver

import (
	"fmt"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// The changes of a directory. The server makes them at once, and they are durable after a sync of
// the directory.

func (d *dir) changed(kind faultfs.ChangeKind, name string, child *inode) *change {
	if t := child.transfer; t != nil {
		t.sides[0].persist(t) // or the child could survive in two directories
	}
	c := &change{Change: Change{Client: d.process.client.name, Kind: kind, Name: name}, client: d.process.client, child: child}
	if kind == faultfs.ChangeRename && child.links > 1 {
		for other, entry := range d.node.entries {
			if entry == child {
				c.links = append(c.links, other)
			}
		}
	}
	d.node.modified, d.node.pending = time.Now(), append(d.node.pending, c)
	delete(d.process.client.listings, d.node)
	return c
}

func (d *dir) Mkdir(name string) error {
	defer d.lock()()
	_, err := d.link("mkdir", name, faultfs.ChangeMkdir, newDirectory)
	return err
}

func (d *dir) Create(name string) (vfs.File, error) {
	defer d.lock()()
	child, err := d.link("create", name, faultfs.ChangeCreate, newFile)
	if err != nil {
		return nil, err
	}
	return d.open(child, name, true), nil
}

func (d *dir) link(operation, name string, kind faultfs.ChangeKind, create func(id string) *inode) (*inode, error) {
	if err := d.begin(operation, name); err != nil {
		return nil, err
	}
	if _, taken := d.node.entries[name]; taken {
		return nil, pathError(operation, d.path, name, syscall.EEXIST)
	}
	var bytes int64
	if kind == faultfs.ChangeMkdir {
		bytes = block
	}
	if err := d.process.client.server.admitLocked(bytes, 1); err != nil {
		return nil, pathError(operation, d.path, name, err)
	}
	child := d.process.client.server.add(d.process, create)
	d.node.entries[name] = child
	d.process.client.learn(d.node, name, child)
	d.changed(kind, name, child)
	return child, nil
}

func (d *dir) Rmdir(name string) error {
	defer d.lock()()
	child, err := d.find("rmdir", name)
	switch {
	case err != nil:
		return err
	case !child.isDir():
		return pathError("rmdir", d.path, name, syscall.ENOTDIR)
	case len(child.entries) > 0:
		return pathError("rmdir", d.path, name, vfs.ErrNotEmpty)
	}
	d.unlink(name, child, faultfs.ChangeRmdir)
	return nil
}

func (d *dir) Remove(name string) error {
	defer d.lock()()
	child, err := d.find("remove", name)
	if err != nil {
		return err
	}
	if child.isDir() {
		return pathError("remove", d.path, name, syscall.EISDIR)
	}
	if d.openElsewhere(child) {
		d.hide(name, child)
		return nil
	}
	d.unlink(name, child, faultfs.ChangeRemove)
	return nil
}

func (d *dir) unlink(name string, child *inode, kind faultfs.ChangeKind) {
	delete(d.node.entries, name)
	d.dropName(child)
	d.process.client.learn(d.node, name, nil)
	d.changed(kind, name, child)
}

// openElsewhere reports whether another process of the same client has the file open by its only
// name.
func (d *dir) openElsewhere(n *inode) bool {
	cached, ok := d.process.client.files[n]
	if !ok || n.links > 1 {
		return false
	}
	for p, handles := range cached.handles {
		if p != d.process && handles > 0 {
			return true
		}
	}
	return false
}

// hide renames a file that cannot go yet, as an NFS client does.
func (d *dir) hide(name string, child *inode) {
	s := d.process.client.server
	s.silly++
	hidden := fmt.Sprintf(".nfs%016x", s.silly)
	child.sillyOwner = d.process.client
	d.move(name, d, hidden, child)
}

func (d *dir) move(oldName string, to *dir, newName string, child *inode) {
	delete(d.node.entries, oldName)
	to.node.entries[newName] = child
	d.process.client.learn(d.node, oldName, nil)
	d.process.client.learn(to.node, newName, child)
	arrival := to.changed(faultfs.ChangeRename, newName, child)
	if to.node != d.node {
		departure := d.changed(faultfs.ChangeRename, oldName, child)
		child.transfer = &transfer{sides: [2]*inode{d.node, to.node}, arrival: arrival.Change}
		arrival.transfer, departure.transfer, departure.leaves = child.transfer, child.transfer, true
	}
}

func (d *dir) Rename(oldName, newName string) error { return d.Move(oldName, d, newName) }

// mayReplace is rename's rule for the kinds of both names.
func mayReplace(child, replaced *inode) error {
	switch {
	case replaced == nil:
		return nil
	case child.isDir() && !replaced.isDir():
		return syscall.ENOTDIR
	case !child.isDir() && replaced.isDir():
		return syscall.EISDIR
	case replaced.isDir() && len(replaced.entries) > 0:
		return vfs.ErrNotEmpty
	}
	return nil
}

// reveal removes a hidden file once its client has closed it.
func (c *Client) reveal(n *inode, p *Process) {
	for parent := range c.server.inodes {
		for name, child := range parent.entries {
			if child == n {
				d := &dir{process: p, node: parent}
				d.unlink(name, n, faultfs.ChangeRemove)
				return
			}
		}
	}
}
