// Package claimed writes the assignment and the policy under the controller's claim.
package claimed

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// writeAttempts is how often Write tries to replace a file.
const writeAttempts = 2

// Write replaces a file durably, and then checks the claim. A lost claim outranks a failed write:
// the new controller removes the old one's temporary file, and clients must retry on the new one.
//
// A failed write is tried once more. The check may have waited for the file server, and the
// directory's owner may have released a reserve of space. No write follows a rename that has only
// reported errors: it can still take effect, after a newer one.
func Write(dir vfs.Dir, name string, data []byte, check func() error) error {
	var writeErr, syncErr error
	for range writeAttempts {
		attempt := &renameRetrier{Dir: dir, check: check}
		writeErr = vfs.WriteFileAtomic(attempt, name, data)
		claimErr := check()
		switch {
		case writeErr == nil || errors.Is(claimErr, clusterdir.ErrFenced):
			return claimErr
		case attempt.renamed:
			syncErr = writeErr // the file has changed, so ErrNotReplaced is no longer true
		case !errors.Is(writeErr, vfs.ErrNotReplaced):
			return writeErr
		}
	}
	return cmp.Or(syncErr, writeErr)
}

// renameRetrier repeats a failed rename once, if the claim holds. Each rename is atomic, and only
// the claim's holder writes the target. The source's name is never used again, so after a success
// a delayed first rename finds no source.
type renameRetrier struct {
	vfs.Dir
	check   func() error
	renamed bool
}

// Rename returns the error of the first attempt, unless one of the two succeeds.
func (r *renameRetrier) Rename(from, to string) error {
	r.renamed = false
	err := r.Dir.Rename(from, to)
	if err != nil {
		if claimErr := r.check(); claimErr != nil {
			return err
		}
		if retryErr := r.Dir.Rename(from, to); retryErr != nil {
			return err
		}
	}
	r.renamed = true
	return nil
}

// CheckEpoch refuses a writer whose epoch is below the stored one: its file would never be read.
func CheckEpoch(own, stored int32) error {
	if own < stored {
		return fmt.Errorf("%w: Options.Epoch is %d, and the controller of epoch %d has written", storage.ErrFenced, own, stored)
	}
	return nil
}
