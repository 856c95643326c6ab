package stores

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// slotsName is the directory of the coordinator's slots in the cluster directory.
const slotsName = "__coordinator"

// SlotPath is the path of a slot in the cluster directory.
func SlotPath(number int) string { return path.Join(slotsName, slot.DirName(number)) }

// Slots are the directories of the coordinator's partitions.
type Slots struct {
	// Volume holds the cluster directory: the default volume, or a separate one.
	Volume *storage.Volume
	// JournalRoot is the path of the cluster directory on Volume; empty for its root.
	JournalRoot string

	cluster *clusterdir.Dir
	dir     vfs.Dir
	count   atomic.Int32 // a controller's term may read it before Open
}

// Create creates the slots unless they exist, and returns their number: a directory keeps the
// number that it was created with.
func (s *Slots) Create(count int) (int, error) {
	root := s.cluster.Root()
	if err := root.Mkdir(slotsName); err != nil && !errors.Is(err, fs.ErrExist) {
		return 0, fmt.Errorf("make directory %s: %w", slotsName, err)
	}
	if err := root.Sync(); err != nil {
		return 0, fmt.Errorf("sync: %w", err)
	}
	dir, err := root.OpenDir(slotsName)
	if err != nil {
		return 0, fmt.Errorf("open directory %s: %w", slotsName, err)
	}
	defer func() { _ = dir.Close() }()
	floor, err := s.cluster.EpochFloor()
	if err != nil {
		return 0, fmt.Errorf("epoch floor: %w", err)
	}
	return slot.EnsureSlots(dir, count, floor)
}

// Open opens the coordinator's directory, which has count slots.
func (s *Slots) Open(count int) (err error) {
	s.count.Store(int32(count))
	if s.dir, err = s.cluster.Root().OpenDir(slotsName); err != nil {
		return fmt.Errorf("open directory %s: %w", slotsName, err)
	}
	return nil
}

// Count is the number of slots; 0 before Open.
func (s *Slots) Count() int { return int(s.count.Load()) }

// OpenSlot opens the directory of one slot.
func (s *Slots) OpenSlot(number int) (vfs.Dir, error) { return s.dir.OpenDir(slot.DirName(number)) }

func (s *Slots) close() error {
	if s.dir == nil {
		return nil
	}
	return s.dir.Close()
}
