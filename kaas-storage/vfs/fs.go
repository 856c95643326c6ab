package vfs

import "time"

// FS is one file system, rooted where its constructor says. Paths are slash
// separated and relative to that root; "." is the root itself. A path with an
// empty, "." or ".." element, or a leading slash, is ErrName.
type FS interface {
	// OpenDir opens a directory that must exist. Links are not followed.
	OpenDir(path string) (Dir, error)
	// MkdirAll makes a directory (see Modes) and every missing level above it. The parent of each
	// level is synced, even if it already existed, because its creator may have crashed before the
	// sync.
	MkdirAll(path string) error
	// Usage says how large the file system is and how much of it is free.
	Usage() (Usage, error)
	// Close releases the root. Opened directories and files stay usable.
	Close() error
}

// Dir is an opened directory. Every operation is relative to the handle, never
// to a path, so that renaming or making the directory anew cannot redirect it.
// Names are single path elements: one that is empty, ".", "..", or has a
// separator or NUL in it is ErrName. After the directory was removed, operations
// on names in it give fs.ErrNotExist.
type Dir interface {
	// Path is the path by which the directory was opened, for messages only.
	Path() string
	// OpenDir opens a sub-directory without following a link.
	OpenDir(name string) (Dir, error)
	// Mkdir makes a directory (see Modes), atomically; fs.ErrExist if the
	// name is taken, by whatever it is.
	Mkdir(name string) error
	// Rmdir removes an empty directory; ErrNotEmpty if it is not empty.
	Rmdir(name string) error
	// Remove removes a file. It refuses directories.
	Remove(name string) error
	// Rename renames within this directory and replaces an existing file atomically.
	Rename(oldName, newName string) error
	// Create makes a file (see Modes) for reading and writing; fs.ErrExist
	// if the name is taken.
	Create(name string) (File, error)
	// Open opens a file for reading only, without following a link.
	Open(name string) (File, error)
	// OpenWrite opens an existing file for reading and writing, without
	// following a link and without changing it. The log engine uses it to go
	// on appending to a file of its own epoch that it had closed while idle.
	OpenWrite(name string) (File, error)
	// List returns what is in the directory, sorted by name, names with a
	// leading dot included. It asks the server for the directory's attributes
	// first and lists through a new handle, so that a network file system
	// cannot answer from a stale cache. Only Name and IsDir are filled:
	// sizes and times would cost one round trip for each entry (see Stat).
	List() ([]Entry, error)
	// Stat describes one entry, without following a link. All fields are filled.
	Stat(name string) (Entry, error)
	// Sync makes the directory's entries durable (fsync).
	Sync() error
	// OpenClaim opens a claim on a sub-directory, without following a link.
	OpenClaim(name string) (Claim, error)
	Close() error
}

// Entry is one name in a directory.
type Entry struct {
	Name  string
	IsDir bool
	// Size is in bytes. Zero in the answers of List and for directories.
	Size int64
	// ModTime is the time of the last change of content. Zero in the answers of List.
	ModTime time.Time
}

// Usage is the space of a file system, in bytes. Larger amounts are given as math.MaxInt64.
type Usage struct {
	Total int64
	// Free is what this process's user may still write.
	Free int64
	// Inodes is how many files and directories fit, FreeInodes how many more. Both are 0 where the
	// file system has no such limit, or does not report it.
	Inodes, FreeInodes int64
}

// Claim is an open directory whose removal, from any machine, can be detected.
type Claim interface {
	// Check returns nil while the directory is still linked, ErrUnlinked once
	// it has been removed, even if another of the same name has taken its
	// place. Any other error means that it could not be checked. It asks
	// the server, never a cache.
	Check() error
	// Parent opens the directory that contains the claim. It goes through the claim's handle, so it
	// finds that directory even after a rename, and the caller need not keep it open. After opening
	// it checks the claim as Check does, and returns ErrUnlinked if it was removed.
	Parent() (Dir, error)
	Close() error
}
