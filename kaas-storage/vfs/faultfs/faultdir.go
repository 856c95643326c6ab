package faultfs

import (
	"path"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// faultDir is an opened directory of a Fault. Its path is relative to the root
// whatever the wrapped file system's messages say.
type faultDir struct {
	fault *Fault
	inner vfs.Dir
	path  string
}

func (d *faultDir) op(kind vfs.OpKind, name string) vfs.Op {
	return vfs.Op{Kind: kind, Path: d.path, Name: name}
}

func (d *faultDir) named(kind vfs.OpKind, name string, call func(string) error) error {
	return d.fault.run(d.op(kind, name), func() error { return call(name) })
}

func (d *faultDir) Path() string { return d.inner.Path() }

func (d *faultDir) OpenDir(name string) (vfs.Dir, error) {
	dir, err := opening(d.fault, d.op(vfs.OpOpenDir, name), func() (vfs.Dir, error) { return d.inner.OpenDir(name) })
	if err != nil {
		return nil, err
	}
	return &faultDir{fault: d.fault, inner: dir, path: path.Join(d.path, name)}, nil
}

func (d *faultDir) Mkdir(name string) error  { return d.named(vfs.OpMkdir, name, d.inner.Mkdir) }
func (d *faultDir) Rmdir(name string) error  { return d.named(vfs.OpRmdir, name, d.inner.Rmdir) }
func (d *faultDir) Remove(name string) error { return d.named(vfs.OpRemove, name, d.inner.Remove) }

func (d *faultDir) Rename(oldName, newName string) error {
	op := d.op(vfs.OpRename, oldName)
	op.NewName = newName
	return d.fault.run(op, func() error { return d.inner.Rename(oldName, newName) })
}

func (d *faultDir) Create(name string) (vfs.File, error) {
	return d.openFile(vfs.OpCreate, name, d.inner.Create)
}

func (d *faultDir) Open(name string) (vfs.File, error) {
	return d.openFile(vfs.OpOpen, name, d.inner.Open)
}

func (d *faultDir) OpenWrite(name string) (vfs.File, error) {
	return d.openFile(vfs.OpOpenWrite, name, d.inner.OpenWrite)
}

func (d *faultDir) openFile(kind vfs.OpKind, name string, open func(string) (vfs.File, error)) (vfs.File, error) {
	file, err := opening(d.fault, d.op(kind, name), func() (vfs.File, error) { return open(name) })
	if err != nil {
		return nil, err
	}
	return &faultFile{fault: d.fault, inner: file, path: d.path}, nil
}

func (d *faultDir) List() (entries []vfs.Entry, err error) {
	err = d.fault.run(d.op(vfs.OpList, ""), func() (err error) {
		entries, err = d.inner.List()
		return err
	})
	if err != nil {
		return nil, err
	}
	return entries, nil
}

func (d *faultDir) Stat(name string) (entry vfs.Entry, err error) {
	err = d.fault.run(d.op(vfs.OpStat, name), func() (err error) {
		entry, err = d.inner.Stat(name)
		return err
	})
	if err != nil {
		return vfs.Entry{}, err
	}
	return entry, nil
}

func (d *faultDir) Sync() error { return d.fault.run(d.op(vfs.OpSyncDir, ""), d.inner.Sync) }

func (d *faultDir) OpenClaim(name string) (vfs.Claim, error) {
	claim, err := opening(d.fault, d.op(vfs.OpOpenClaim, name), func() (vfs.Claim, error) { return d.inner.OpenClaim(name) })
	if err != nil {
		return nil, err
	}
	return &faultClaim{fault: d.fault, inner: claim, path: d.path, name: name}, nil
}

func (d *faultDir) Close() error { return d.fault.closing(d.op(vfs.OpCloseDir, ""), d.inner) }

// faultClaim is a Claim of a Fault.
type faultClaim struct {
	fault *Fault
	inner vfs.Claim
	path  string
	name  string
}

func (c *faultClaim) Check() error {
	return c.fault.run(vfs.Op{Kind: vfs.OpCheck, Path: c.path, Name: c.name}, c.inner.Check)
}

func (c *faultClaim) Parent() (vfs.Dir, error) {
	dir, err := opening(c.fault, vfs.Op{Kind: vfs.OpParent, Path: c.path, Name: c.name}, c.inner.Parent)
	if err != nil {
		return nil, err
	}
	return &faultDir{fault: c.fault, inner: dir, path: c.path}, nil
}

func (c *faultClaim) Close() error {
	return c.fault.closing(vfs.Op{Kind: vfs.OpCloseClaim, Path: c.path, Name: c.name}, c.inner)
}

func (d *faultDir) Unwrap() vfs.Dir { return d.inner }

func (d *faultDir) Link(name string, to vfs.Dir, newName string) error {
	op := vfs.Op{Kind: vfs.OpLink, Path: d.path, Name: name, NewPath: to.Path(), NewName: newName}
	return d.fault.run(op, func() error { return vfs.Link(d.inner, name, to, newName) })
}

func (d *faultDir) Move(name string, to vfs.Dir, newName string) error {
	op := vfs.Op{Kind: vfs.OpRename, Path: d.path, Name: name, NewPath: to.Path(), NewName: newName}
	return d.fault.run(op, func() error { return vfs.Move(d.inner, name, to, newName) })
}
