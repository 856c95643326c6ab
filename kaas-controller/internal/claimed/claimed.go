// Package claimed writes the ledgers' files under the controller's claim.
package claimed

import (
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Write replaces a file durably, and then checks the claim. A lost claim outranks a failed write:
// the new controller removes the old one's temporary file, and clients must retry on the new one.
//
// A write that has left the file as it was is tried once more. The check may have waited for the
// file server, and the directory's owner may have released a reserve of space. A later failure is
// never repeated: a rename that reports an error can still take effect, after a newer one.
func Write(dir vfs.Dir, name string, data []byte, check func() error) error {
	if err := attempt(dir, name, data, check); !errors.Is(err, vfs.ErrNotReplaced) {
		return err
	}
	return attempt(dir, name, data, check)
}

func attempt(dir vfs.Dir, name string, data []byte, check func() error) error {
	writeErr := vfs.WriteFileAtomic(dir, name, data)
	if err := check(); writeErr == nil || errors.Is(err, clusterdir.ErrFenced) {
		return err
	}
	return writeErr
}

// CheckEpoch refuses a writer whose epoch is below the stored one: its file would never be read.
func CheckEpoch(own, stored int32) error {
	if own < stored {
		return fmt.Errorf("%w: Options.Epoch is %d, and the controller of epoch %d has written", storage.ErrFenced, own, stored)
	}
	return nil
}
