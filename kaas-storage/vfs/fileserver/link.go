package fileserver

import (
	"syscall"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// between finds the entry and the target of a call on two directories of one mount.
func (d *dir) between(operation, name string, to vfs.Dir, newName string) (*inode, *dir, error) {
	target, is := to.(*dir)
	if !is || target.process.client != d.process.client {
		return nil, nil, pathError(operation, d.path, name, syscall.EXDEV)
	}
	if err := target.begin(operation, newName); err != nil {
		return nil, nil, err
	}
	child, err := d.find(operation, name)
	return child, target, err
}

func (d *dir) Link(name string, to vfs.Dir, newName string) error {
	defer d.lock()()
	child, target, err := d.between("link", name, to, newName)
	switch {
	case err != nil:
		return err
	case child.isDir():
		return pathError("link", d.path, name, syscall.EPERM)
	case target.node.entries[newName] != nil:
		return pathError("link", target.path, newName, syscall.EEXIST)
	}
	child.links++
	target.node.entries[newName] = child
	d.process.client.learn(target.node, newName, child)
	target.changed(faultfs.ChangeCreate, newName, child)
	return nil
}

func (d *dir) Move(name string, to vfs.Dir, newName string) error {
	defer d.lock()()
	child, target, err := d.between("rename", name, to, newName)
	if err != nil {
		return err
	}
	replaced := target.node.entries[newName]
	if replaced == child {
		return nil
	}
	below := make(map[*inode]int)
	if reach(child, below); below[target.node] > 0 {
		return pathError("rename", d.path, name, syscall.EINVAL)
	}
	if err := mayReplace(child, replaced); err != nil {
		return pathError("rename", target.path, newName, err)
	}
	switch {
	case replaced == nil:
	case d.openElsewhere(replaced):
		target.hide(newName, replaced)
	default:
		d.dropName(replaced)
	}
	d.move(name, target, newName, child)
	return nil
}

// dropName counts the removal of one of an inode's names.
func (d *dir) dropName(n *inode) {
	if n.links--; n.links == 0 {
		n.removed, n.remover = true, d.process
	}
}

// transfer is a rename between two directories that is not durable yet. Each directory has a pending
// change for it, and the two become durable, or are lost, together.
type transfer struct {
	sides             [2]*inode
	arrival           Change
	decided, survives bool // by a crash
}

// persist makes the pending changes of a directory durable up to a transfer, or all of them for
// nil.
func (n *inode) persist(until *transfer) {
	for len(n.pending) > 0 {
		c := n.pending[0]
		n.pending = n.pending[1:]
		c.applyEntry(n.durableEntries)
		if t := c.transfer; t != nil {
			if c.child.transfer == t {
				c.child.transfer = nil
				t.other(n).persist(t)
			}
			if t == until {
				return
			}
		}
	}
}

func (t *transfer) other(side *inode) *inode {
	if side == t.sides[0] {
		return t.sides[1]
	}
	return t.sides[0]
}
