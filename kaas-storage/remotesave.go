package storage

import (
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// replacedSuffix ends the name of a copy of a segment that a recovery has replaced. No release reads
// such a file.
const replacedSuffix = ".replaced.saved"

// saveReplaced copies a segment. A rename would leave the old manifest without its file.
//
// Four questions: the rename of the copy is atomic; a repetition starts the copy again; all brokers
// are stopped; the name is that of a closed segment, whose bytes never change.
func saveReplaced(dir vfs.Dir, name string) error {
	temporary := name + replacedSuffix + ".tmp"
	err := nilIfGone(dir.Remove(temporary))
	if err == nil {
		err = copyWithin(dir, name, temporary)
	}
	if err == nil {
		err = dir.Rename(temporary, name+replacedSuffix)
	}
	if err == nil {
		err = dir.Sync()
	}
	if err != nil {
		_ = dir.Remove(temporary) // frees the space; a repetition removes it too
		return &StorageError{Op: "save a copy of", Path: dir.Path() + "/" + name, Err: err}
	}
	return nil
}

func copyWithin(dir vfs.Dir, from, to string) error {
	source, err := dir.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	size, err := source.Size()
	if err != nil {
		return err
	}
	target, err := dir.Create(to)
	if err != nil {
		return err
	}
	if _, err = io.CopyBuffer(io.NewOffsetWriter(target, 0), io.NewSectionReader(source, 0, size), make([]byte, min(size+1, readChunk))); err == nil {
		err = target.Sync()
	}
	return errors.Join(err, target.Close())
}

// listReplaced returns the names of the copies that exist, and of those that the segments will get.
func listReplaced(dir vfs.Dir, segments []string) (names []string, _ error) {
	entries, err := dir.List()
	if err != nil {
		return nil, &StorageError{Op: "list", Path: dir.Path(), Err: err}
	}
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name, replacedSuffix) {
			names = append(names, entry.Name)
		}
	}
	for _, name := range segments {
		names = append(names, name+replacedSuffix)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}
