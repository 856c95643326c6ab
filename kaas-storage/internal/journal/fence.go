package journal

import (
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// fenceAttempts bounds how often a change of a directory is repeated because a server crash has
// undone it before its sync.
const fenceAttempts = 4

// Fenced is a journal that is open for reading or removal. If it comes from Fence, its owner
// acknowledges nothing more. If it comes from Peek, it is not fenced, despite the name.
type Fenced struct {
	// Scanned, if not nil, is called for each entry that Index reads, from several goroutines.
	Scanned func(Extent)
	// Turn makes each read of Index wait for bandwidth.
	Turn pace.Turn

	parent vfs.Dir
	name   string
	dir    vfs.Dir  // nil if the journal has been removed
	files  []string // listed after the fence

	lengths map[string]int64 // the acknowledged bytes of each file; nil until readLengths has run
}

// Fence durably removes the claim of the journal name in parent, with removeClaim. The owner
// acknowledges a commit only if a check after its sync finds the claim. So the files, which are
// listed after the removal, have every acknowledged entry that has not been trimmed.
//
// A journal that a fresh listing of parent lacks has been removed, and the result is then an empty
// journal. parent must stay open as long as the result.
//
// Any process may fence a journal, any number of times, because its claim is never made again.
func Fence(parent vfs.Dir, name string, removeClaim func(dir vfs.Dir, name string) error) (*Fenced, error) {
	return open(parent, name, func(dir vfs.Dir) ([]string, error) { return fence(dir, removeClaim) })
}

// Peek opens a journal without a fence, for checks that change nothing. Its owner may append more.
func Peek(parent vfs.Dir, name string) (*Fenced, error) {
	// The files may still grow. A length that was read after its file could exceed the bytes that
	// were seen, which would look like a lost end.
	lengths, err := readLengths(parent, name)
	if err != nil {
		return nil, err
	}
	f, err := open(parent, name, func(dir vfs.Dir) ([]string, error) {
		files, _, err := Files(dir)
		return files, err
	})
	if err == nil {
		f.lengths = lengths
	}
	return f, err
}

// open opens a journal's directory, and gets the names of its files from list. An error that says
// "gone" can come from a cache or a stale handle, so the journal counts as removed only if a fresh
// listing of parent confirms that.
func open(parent vfs.Dir, name string, list func(vfs.Dir) ([]string, error)) (*Fenced, error) {
	f := &Fenced{parent: parent, name: name}
	dir, err := parent.OpenDir(name)
	if err == nil {
		f.files, err = list(dir)
		if err == nil {
			f.dir = dir
			return f, nil
		}
		_ = dir.Close()
	}
	if vfs.IsGone(err) {
		err = confirmGone(parent, name, err)
	}
	if err != nil {
		return nil, err
	}
	return f, nil
}

// fence removes the claim until a listing after a sync lacks it, and returns that listing's files.
func fence(dir vfs.Dir, removeClaim func(vfs.Dir, string) error) ([]string, error) {
	for range fenceAttempts {
		if err := removeClaim(dir, claimName); err != nil && !vfs.IsGone(err) {
			return nil, err
		}
		// The sync is needed even if the claim was gone, because the process that removed it may have
		// died before its own sync.
		if err := dir.Sync(); err != nil {
			return nil, err
		}
		// A server crash before the sync brings the claim back. open says that it is listed.
		files, open, err := Files(dir)
		if err != nil || !open {
			return files, err
		}
	}
	return nil, fmt.Errorf("the claim of journal %s is still listed after its removal", dir.Path())
}

// Remove deletes the journal. The caller knows that no takeover needs its entries.
//
// The removal is not atomic, but any process can finish it. The fenced owner can still create a
// file meanwhile. The error is then vfs.ErrNotEmpty, and the caller tries again later.
func (f *Fenced) Remove() error {
	if err := f.parent.Remove(f.name + lengthsSuffix); err != nil && !vfs.IsGone(err) {
		return err
	}
	// The witness goes before the files, which would otherwise count as lost.
	if err := f.removeWitness(); err != nil || f.dir == nil {
		return err
	}
	for _, name := range f.files {
		if err := f.dir.Remove(name); err != nil && !vfs.IsGone(err) {
			return err
		}
	}
	return f.RemoveIfEmpty()
}

// RemoveIfEmpty deletes the journal if it has no files, and returns vfs.ErrNotEmpty otherwise.
func (f *Fenced) RemoveIfEmpty() error {
	if err := f.parent.Rmdir(f.name); err != nil && !vfs.IsGone(err) {
		return err
	}
	return f.parent.Sync()
}

// Close releases the journal's directory.
func (f *Fenced) Close() {
	if f.dir != nil {
		_ = f.dir.Close()
	}
}

// unlessTrimmed returns err, an error of reading a file, or nil if a fresh listing shows that the
// file or the whole journal has been removed. The file's entries are then in synced segments, or no
// longer needed.
//
// confirmGone returns nil if a listing lacks the name, the listing's error if that fails, and else
// the error that it was given. So an error that still says "gone" after the first call may be about
// the journal's directory itself, and the second call looks for that in the parent.
func (f *Fenced) unlessTrimmed(file string, err error) error {
	if err == nil {
		return nil
	}
	err = confirmGone(f.dir, file, err)
	if vfs.IsGone(err) {
		return confirmGone(f.parent, f.name, err)
	}
	return err
}
