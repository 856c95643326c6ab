// Package nospace writes the assignment and the policy on a volume that may be full.
package nospace

import (
	"errors"
	"syscall"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Write is vfs.WriteFileAtomic, and tries a second time on a full volume: the directory's owner may
// have released a reserve when it saw the first attempt fail.
func Write(dir vfs.Dir, name string, data []byte) error {
	if err := vfs.WriteFileAtomic(dir, name, data); !Untouched(err) {
		return err
	}
	return vfs.WriteFileAtomic(dir, name, data)
}

// Untouched reports whether Write failed on a full volume or an exhausted quota, and
// left the file as it was.
func Untouched(err error) bool {
	return errors.Is(err, vfs.ErrNotReplaced) && (errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT))
}
