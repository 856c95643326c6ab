package stores

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/epochfile"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// slotsName is the directory of the coordinator's slots in the cluster directory.
const slotsName = "__coordinator"

// layoutName is the file in which package slot records the number of slots.
const layoutName = "coordinator.json"

// ClusterSlots is the number of coordinator slots in a new cluster: enough for several brokers to
// share them evenly.
const ClusterSlots = 16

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
	rebuild func(loss string) // see Options.Rebuild
	count   atomic.Int32      // a controller's term may read it before Open
	// recorded is the number that the data directory keeps for a rebuild; 0 while it is unknown.
	recorded atomic.Int32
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
	if count, err = s.existing(root, dir, count); err != nil {
		return 0, err
	}
	floor, err := s.cluster.EpochFloor()
	if err != nil {
		return 0, fmt.Errorf("epoch floor: %w", err)
	}
	created, err := slot.EnsureSlots(dir, count, floor)
	if s.rebuild != nil && errors.Is(err, slot.ErrIncomplete) {
		// Lost slots are created again only if the layout file is missing. After a crash, existing
		// counts the slots, and EnsureSlots writes the file again. The repair's claim fences other
		// writers.
		if err := dir.Remove(layoutName); err != nil {
			return 0, fmt.Errorf("remove %s: %w", layoutName, err)
		}
		return s.Create(count)
	}
	s.recorded.Store(int32(created))
	return created, err
}

// existing returns the number of slots in a used directory that has lost its layout file, and
// otherwise count. Another number would move groups to slots without their offsets. It also keeps
// empty slots from replacing lost ones, as slot.EnsureSlots does while the file is there.
func (s *Slots) existing(root, dir vfs.Dir, count int) (int, error) {
	epoch, err := epochfile.Kind("assignment").NewestEpoch(root)
	if err != nil || epoch < 0 {
		return count, err
	}
	entries, err := dir.List()
	if err != nil {
		return 0, fmt.Errorf("list %s: %w", slotsName, err)
	}
	has := func(name string) bool {
		return slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == name })
	}
	if has(layoutName) {
		return count, nil
	}
	a, err := assignment.Read(root)
	if err != nil {
		return 0, err
	}
	count = cmp.Or(len(a.Slots), int(s.recorded.Load()), slot.DefaultCount) // a single broker lists none
	if s.rebuild != nil && !slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.IsDir }) {
		count = cmp.Or(len(a.Slots), int(s.recorded.Load()), ClusterSlots) // which suits a single broker too
	}
	for number := count; number < slot.MaxCount; number++ {
		if has(slot.DirName(number)) {
			count = number + 1
		}
	}
	var lost []int
	for number := range count {
		if !has(slot.DirName(number)) {
			lost = append(lost, number)
		}
	}
	if len(lost) > 0 {
		if s.rebuild == nil {
			return 0, fmt.Errorf("%s is missing: %w; stop all brokers, restore %s from a backup, and run kaas repair-volumes; to accept the "+
				"loss of committed offsets and transactions, add --rebuild-cluster-dir instead", SlotPath(lost[0]), slot.ErrIncomplete, slotsName)
		}
		s.rebuild(fmt.Sprintf("coordinator partitions %v: are missing, and start EMPTY; their groups have no committed offsets", lost))
	}
	return count, nil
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

// Layout returns the file that records the number of slots, and its path in the cluster directory.
func (s *Slots) Layout() (name string, data []byte, err error) {
	data, err = vfs.ReadFile(s.dir, layoutName, 64<<10)
	return path.Join(slotsName, layoutName), data, err
}

// OpenSlot opens the directory of one slot.
func (s *Slots) OpenSlot(number int) (vfs.Dir, error) { return s.dir.OpenDir(slot.DirName(number)) }

// ReplaceSlot creates an empty directory in place of a slot's lost one, for a repair. The four
// questions are answered at ownership.Manager.replaceLost.
func (s *Slots) ReplaceSlot(number int) (vfs.Dir, error) {
	if err := s.dir.Mkdir(slot.DirName(number)); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("make directory %s: %w", SlotPath(number), err)
	}
	if err := s.dir.Sync(); err != nil {
		return nil, fmt.Errorf("sync %s: %w", slotsName, err)
	}
	return s.OpenSlot(number)
}

func (s *Slots) close() error {
	if s.dir == nil {
		return nil
	}
	return s.dir.Close()
}
