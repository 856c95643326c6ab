package slot

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// layoutName is written when every slot is durable.
const layoutName = "coordinator.json"

// layoutVersion is the version of the directory's layout.
const layoutVersion = 1

type layout struct {
	Version int `json:"version"`
	Slots   int `json:"slots"`
	// Checksum is only read: package jsonsum adds it.
	Checksum string `json:"crc32c,omitempty"`
}

// DirName is the name of a slot's directory.
func DirName(slot int) string { return strconv.Itoa(slot) }

// EnsureSlots makes the directories of count slots in dir, each an empty partition whose leaders
// start above floor, and then the layout file. It can be repeated, also after a crash in between, and by
// several processes at once, but only with the same count until the layout file is there: a late writer
// would replace it. From then on the number of slots is the stamped one, which is returned,
// whatever count says, and a slot that is missing is not made again.
//
// Errors: ErrIncomplete for a missing slot, *VersionError for another layout, ErrCorrupt, those of
// storage.InitPartition and the file system's.
func EnsureSlots(dir vfs.Dir, count int, floor storage.Epoch) (int, error) {
	if count < 1 || count > MaxCount {
		return 0, fmt.Errorf("%d coordinator partitions, not 1 to %d", count, MaxCount)
	}
	// Only a successful listing shows that there is no layout file: a dead mount answers ENOENT to
	// every call.
	entries, err := dir.List()
	if err != nil {
		return 0, fmt.Errorf("list %s: %w", dir.Path(), err)
	}
	if slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == layoutName }) {
		return checkLayout(dir)
	}
	for i := range count {
		if err := ensureSlot(dir, DirName(i), floor); err != nil {
			return 0, fmt.Errorf("prepare coordinator partition %d: %w", i, err)
		}
	}
	// The names must be durable before the layout file says that they are there.
	if err := dir.Sync(); err != nil {
		return 0, fmt.Errorf("sync %s: %w", dir.Path(), err)
	}
	return count, writeLayout(dir, count)
}

// checkLayout returns the number of slots in the layout file. It adds the checksum that v0.0.3 and earlier
// left out, because a wrong number would send groups to slots without their offsets.
func checkLayout(dir vfs.Dir) (int, error) {
	read, err := readLayout(dir)
	if err != nil {
		return 0, fmt.Errorf("check %s: %w", dir.Path(), err)
	}
	if err := checkSlots(dir, read.Slots); err != nil {
		return read.Slots, err
	}
	if read.Checksum == "" {
		_ = writeLayout(dir, read.Slots) // every writer has the same bytes, and the next start tries again
	}
	return read.Slots, nil
}

func writeLayout(dir vfs.Dir, count int) error {
	text, err := json.Marshal(layout{Version: layoutVersion, Slots: count})
	if err != nil {
		return fmt.Errorf("encode the number of coordinator partitions: %w", err)
	}
	if err := vfs.WriteFileAtomic(dir, layoutName, append(jsonsum.Add(text), '\n')); err != nil {
		return fmt.Errorf("write the number of coordinator partitions: %w", err)
	}
	return nil
}

// readLayout returns fs.ErrNotExist when there is no layout file.
func readLayout(dir vfs.Dir) (layout, error) {
	text, err := vfs.ReadFile(dir, layoutName, 1<<12)
	if err != nil {
		return layout{}, err
	}
	var read layout
	if err := cmp.Or(jsonsum.Check(text), json.Unmarshal(text, &read)); err != nil {
		return layout{}, fmt.Errorf("%s: %w: %w; restore the file from a backup, or remove it: it is then written again", layoutName, ErrCorrupt, err)
	}
	if read.Version != layoutVersion {
		return layout{}, &VersionError{What: layoutName, Version: read.Version}
	}
	if read.Slots < 1 || read.Slots > MaxCount {
		return layout{}, fmt.Errorf("%s with %d coordinator partitions: %w", layoutName, read.Slots, ErrCorrupt)
	}
	return read, nil
}

func checkSlots(dir vfs.Dir, count int) error {
	entries, err := dir.List()
	if err != nil {
		return fmt.Errorf("list %s: %w", dir.Path(), err)
	}
	found := make(map[string]bool, len(entries))
	for _, e := range entries {
		found[e.Name] = e.IsDir
	}
	for i := range count {
		if !found[DirName(i)] {
			return fmt.Errorf("coordinator partition %d of %s: %w; stop all brokers, restore it from a backup, and run kaas repair-volumes; "+
				"to accept the loss of its offsets and transactions, add --rebuild-cluster-dir instead", i, dir.Path(), ErrIncomplete)
		}
	}
	// A layout file of an earlier release has no checksum. With too few slots, groups would lose their offsets.
	if found[DirName(count)] {
		return fmt.Errorf("%s names %d coordinator partitions, and %s has more: %w", layoutName, count, dir.Path(), ErrCorrupt)
	}
	return nil
}

func ensureSlot(dir vfs.Dir, name string, floor storage.Epoch) error {
	if err := dir.Mkdir(name); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	inner, err := dir.OpenDir(name)
	if err != nil {
		return err
	}
	return errors.Join(storage.InitPartition(inner, floor), inner.Close())
}
