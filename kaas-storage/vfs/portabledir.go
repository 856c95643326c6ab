//go:build darwin || (linux && kaas_portable)

package vfs

import (
	"errors"
	"io/fs"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// finderFile appears in any directory that the Finder has shown. This backend treats it as part of
// the directory: List omits it, and Rmdir removes it.
const finderFile = ".DS_Store"

func (d *osDir) Mkdir(name string) error { return checkSpelling(d, name, d.mkdir(name)) }

// checkSpelling turns the fs.ErrExist of a Mkdir into ErrName if the directory has the name only in
// another spelling. APFS usually ignores case and Unicode normalization, so the log "Orders" would
// otherwise take over the log "orders".
func checkSpelling(dir Dir, name string, made error) error {
	if !errors.Is(made, fs.ErrExist) {
		return made
	}
	for range 2 { // another process may have removed the name, and made it again
		entries, err := dir.List()
		if err != nil {
			return err
		}
		if slices.ContainsFunc(entries, func(e Entry) bool { return e.Name == name }) {
			return made
		}
		if _, err := dir.Stat(name); IsGone(err) {
			return made
		} else if err != nil {
			return err
		}
	}
	return pathError("mkdir", dir.Path(), name, spellingError{})
}

// spellingError matches ErrName, whose text states another rule.
type spellingError struct{}

func (spellingError) Is(target error) bool { return target == ErrName }
func (spellingError) Error() string {
	return "the name exists in another case or Unicode form, which this file system does not distinguish"
}

// Rmdir first removes the Finder's file if that is in the way. Any process may do so, because nothing
// here reads it. The rmdir stays the atomic step.
func (d *osDir) Rmdir(name string) error {
	err := d.rmdir(name)
	if errors.Is(err, ErrNotEmpty) {
		// The second rmdir reports a file that has stayed.
		_ = d.handle.use("remove", name, func(fd int) error { return unix.Unlinkat(fd, name+"/"+finderFile, 0) })
		return d.rmdir(name)
	}
	return err
}

func (d *osDir) List() ([]Entry, error) {
	d.handle.count(OpList)
	entries, err := d.handle.list(".")
	if err == nil && len(entries) == 0 {
		if gone := d.handle.linked("list"); IsGone(gone) {
			return nil, gone
		}
	}
	slices.SortFunc(entries, func(a, b Entry) int { return strings.Compare(a.Name, b.Name) })
	return entries, err
}

func (d *osDir) Sync() error {
	d.handle.count(OpSyncDir)
	return d.handle.use("sync", "", fullSync)
}

// list avoids unix.Getdirentries, which on macOS skips entries if the directory changes.
func (d *descriptor) list(name string) ([]Entry, error) {
	fresh, err := d.openAt("list", name, unix.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	defer fresh.close()
	found, err := fresh.file.ReadDir(-1)
	if err != nil {
		return nil, err
	}
	var entries []Entry
	for _, entry := range found {
		if entry.Name() != finderFile || entry.IsDir() {
			entries = append(entries, Entry{Name: entry.Name(), IsDir: entry.IsDir()})
		}
	}
	return entries, nil
}
