package epochfile

import (
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Kind is the prefix of the names of all files of one kind, such as "assignment".
type Kind string

// Name returns the name of the file that the controller of an epoch writes.
func (k Kind) Name(epoch int32) string { return fmt.Sprintf("%s.%08x.json", string(k), epoch) }

// readAttempts bounds how often a file may vanish between the listing and the read. A mount that
// lists from a cache and cannot open anything would otherwise be retried forever.
const readAttempts = 100

// ReadNewest returns the newest file in a cluster directory, of limit bytes at most. The error
// wraps fs.ErrNotExist only when a successful listing shows none: a dead mount answers ENOENT to
// every call, and must not look like a new cluster.
func (k Kind) ReadNewest(dir vfs.Dir, limit int64) (name string, data []byte, err error) {
	for attempt := 1; ; attempt++ {
		newest, err := k.newest(dir)
		if err != nil {
			return "", nil, err
		}
		data, err := vfs.ReadFile(dir, newest, limit)
		gone := vfs.IsGone(err)
		if gone && attempt < readAttempts {
			continue // a later controller has written its own and removed this one
		}
		if err != nil {
			return "", nil, fmt.Errorf("read %s: %w", newest, notAbsence(err))
		}
		return newest, data, nil
	}
}

// NewestEpoch returns the epoch of the newest file in a cluster directory, or -1 if it has none.
func (k Kind) NewestEpoch(dir vfs.Dir) (int32, error) {
	name, err := k.newest(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return -1, nil
	}
	epoch, _, _ := k.parse(name)
	return epoch, err
}

func (k Kind) newest(dir vfs.Dir) (name string, err error) {
	entries, err := dir.List()
	if err != nil {
		return "", fmt.Errorf("list %s: %w", dir.Path(), notAbsence(err))
	}
	for _, entry := range entries {
		// All names are equally long, with zeros in front of the number.
		if _, complete, is := k.parse(entry.Name); is && complete && !entry.IsDir {
			name = max(name, entry.Name)
		}
	}
	if name == "" {
		return "", fmt.Errorf("%s.*.json in %s: %w", string(k), dir.Path(), fs.ErrNotExist)
	}
	return name, nil
}

// notAbsence keeps the text of a failed call's error, but not its identity as fs.ErrNotExist.
func notAbsence(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return errors.New(err.Error() + "; is the file system still mounted?")
	}
	return err
}

// RemoveOlder removes the files of earlier controllers, including unfinished ones. A replaced
// controller may write its file again, but that file is never read.
func (k Kind) RemoveOlder(dir vfs.Dir, epoch int32) error {
	entries, err := dir.List()
	for _, entry := range entries {
		if of, _, is := k.parse(entry.Name); !is || of >= epoch {
			continue
		}
		if removed := dir.Remove(entry.Name); !errors.Is(removed, fs.ErrNotExist) {
			err = errors.Join(err, removed)
		}
	}
	return err
}

// parse returns the epoch in a file's name. Incomplete files are the temporary ones of package vfs:
// ".<name>.<random>.tmp".
func (k Kind) parse(name string) (epoch int32, complete, is bool) {
	rest, is := strings.CutPrefix(strings.TrimPrefix(name, "."), string(k)+".")
	if !is {
		return 0, false, false
	}
	number, _, _ := strings.Cut(rest, ".")
	parsed, err := strconv.ParseInt(number, 16, 32)
	if err != nil {
		return 0, false, false
	}
	epoch = int32(parsed)
	temporary := strings.HasPrefix(name, "."+k.Name(epoch)+".") && strings.HasSuffix(name, ".tmp")
	complete = name == k.Name(epoch)
	return epoch, complete, complete || temporary
}
