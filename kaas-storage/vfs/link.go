package vfs

import "errors"

// Linker is a Dir that can give its entries a name in another directory. Call it through [Link] and
// [Move], which pass a target without its wrappers.
//
// A Dir that wraps another one needs the method
//
//	Unwrap() Dir
//
// to be a target, and either that method or Linker to be a source.
type Linker interface {
	Link(name string, to Dir, newName string) error
	Move(name string, to Dir, newName string) error
}

// Link makes newName in to a hard link of the file name in from. The link is durable after a Sync
// of to. The directories may belong to two FS of the same real file system.
//
// Errors: fs.ErrExist if newName is taken, which a file server may also answer to a call that it has
// executed and then received again; syscall.EXDEV between two file systems; errors.ErrUnsupported
// if from is no Linker; and the system's refusals, such as syscall.EMLINK and syscall.EPERM.
func Link(from Dir, name string, to Dir, newName string) error {
	source := linkerOf(from)
	if source == nil {
		return pathError("link", from.Path(), name, errors.ErrUnsupported)
	}
	return source.Link(name, innermost(to), newName)
}

// Move is Dir.Rename between two directories. It is atomic, also in a crash, and durable after a
// Sync of both. A file server may answer fs.ErrNotExist to a call that it has executed and then
// received again. syscall.EXDEV and errors.ErrUnsupported mean the same as for [Link].
func Move(from Dir, name string, to Dir, newName string) error {
	source := linkerOf(from)
	if source == nil {
		return pathError("rename", from.Path(), name, errors.ErrUnsupported)
	}
	return source.Move(name, innermost(to), newName)
}

type wrapper interface{ Unwrap() Dir }

func linkerOf(dir Dir) Linker {
	switch dir := dir.(type) {
	case Linker:
		return dir
	case wrapper:
		return linkerOf(dir.Unwrap())
	}
	return nil
}

func innermost(dir Dir) Dir {
	if outer, is := dir.(wrapper); is {
		return innermost(outer.Unwrap())
	}
	return dir
}

func (d *guardedDir) Unwrap() Dir { return d.inner }

func (d *guardedDir) Link(name string, to Dir, newName string) error {
	return d.guard.confirm(Link(d.inner, name, to, newName))
}

func (d *guardedDir) Move(name string, to Dir, newName string) error {
	return d.guard.confirm(Move(d.inner, name, to, newName))
}
