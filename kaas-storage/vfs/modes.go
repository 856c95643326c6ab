package vfs

import "io/fs"

// Modes are the permissions of new files and directories, before the umask. With the zero value
// only the process's user has access, because reading the files bypasses all ACLs.
type Modes struct {
	// Dir is the mode of directories; 0 means 0700.
	Dir fs.FileMode
	// File returns the mode of a file by its name; nil means 0600.
	File func(name string) fs.FileMode
}
