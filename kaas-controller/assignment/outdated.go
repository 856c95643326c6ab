package assignment

import (
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// ErrOutdated means that the assignment is older than one that a controller has stored, as a file
// from a backup is. Its retention could delete records, and it lacks later topics.
var ErrOutdated = errors.New("the list of topics is outdated, as after a restore: stop all brokers, and run kaas repair-volumes")

// ReadAtLeast is Read for a caller that acts on the result. known is a version that Store.Stored
// had returned before this call, or zero. The error also wraps ErrOutdated, or a
// *storage.CorruptionError if the newest file is lost.
func ReadAtLeast(dir vfs.Dir, known Version) (*Assignment, error) {
	a, err := readAtLeast(dir, known)
	if err == nil {
		err = checkNewest(dir)
	}
	if err != nil {
		return nil, err
	}
	return a, nil
}

func readAtLeast(dir vfs.Dir, known Version) (*Assignment, error) {
	name, data, err := files.ReadNewest(dir, fileLimit)
	if err != nil {
		return nil, err
	}
	a, err := parse(dir.Path(), name, data)
	// A file without a generation was written by hand.
	if err == nil && a.Generation > 0 && (a.Compare(known) < 0 || files.Name(a.Epoch) < name) {
		return nil, fmt.Errorf("%s: %w", name, ErrOutdated)
	}
	return a, err
}

// Stored is the version that Open or the last Change has made durable. No later reader finds a
// lower one, unless the file is replaced. It never blocks.
func (s *Store) Stored() Version { return *s.stored.Load() }

// Rewrite writes the file again within about a second, for a caller that has found it missing.
func (s *Store) Rewrite() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.saveLaterLocked()
}
