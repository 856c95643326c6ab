package journal

import (
	"errors"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// damageWindow reaches past the rest of one commit and the first entry of the next.
	damageWindow = maxPending + 2*maxBodySize
	// maxChecked bounds the bytes of checksums spent on records that look like an entry.
	maxChecked = 1 << 30
)

// Damaged reports whether the invalid entry at which Scan has ended was once synced. That is so if
// an entry of a later commit follows it, because a commit begins after the sync of the one before.
// Damage in the last commit of a file cannot be told from a torn write.
func Damaged(file vfs.File, valid int64) (bool, error) {
	size, err := file.Size()
	if err != nil || size <= valid {
		return false, err
	}
	rest := make([]byte, min(size-valid, damageWindow))
	if err := readFull(file, rest, valid); err != nil {
		return false, err
	}
	if _, _, err := parseEntry(rest); err == nil {
		return false, nil // a live owner has finished it since the scan
	}
	for at, checked := 1, 0; at+headerSize < len(rest) && checked < maxChecked; at++ {
		if rest[at] != 0 || rest[at+headerSize] != entryVersion {
			continue // every length begins with a zero byte
		}
		entry, size, err := parseEntry(rest[at:])
		switch {
		case err == nil && int64(entry.CommitOffset) < int64(at):
			return true, nil
		case err == nil:
			at += size - 1
		case errors.Is(err, errInvalid):
			checked += size
		}
	}
	return false, nil
}
