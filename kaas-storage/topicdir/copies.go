package topicdir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Copy is a current or former directory of a partition on one of the cluster's volumes. The caller
// records which one is current.
type Copy struct {
	Partition int32
	// Of is 0 for the directory that the partition was made in, and the epoch of the leader that
	// moved it for a later one.
	Of storage.Epoch
}

// name is never used twice: no two moves of one partition share an epoch.
func (c Copy) name() string {
	if c.Of == 0 {
		return partitionName(c.Partition)
	}
	return fmt.Sprintf("%s.%08x", partitionName(c.Partition), uint32(c.Of))
}

// parseCopy accepts exactly what name gives.
func parseCopy(name string) (Copy, bool) {
	first, second, moved := strings.Cut(name, ".")
	partition, ok := parsePartition(first)
	if !moved || !ok {
		return Copy{Partition: partition}, ok
	}
	number, err := strconv.ParseUint(second, 16, 32)
	if err != nil || number == 0 || number > math.MaxInt32 {
		return Copy{}, false
	}
	c := Copy{partition, storage.Epoch(number)}
	return c, c.name() == name
}

// listCopies is in order of partitions, then of numbers.
func listCopies(dir vfs.Dir) ([]Copy, error) {
	entries, err := dir.List()
	if err != nil {
		return nil, err
	}
	var copies []Copy
	for _, entry := range entries {
		if c, ok := parseCopy(entry.Name); ok && entry.IsDir {
			copies = append(copies, c)
		}
	}
	slices.SortFunc(copies, func(a, b Copy) int {
		return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Of, b.Of))
	})
	return copies, nil
}

// dirOpener is a *storage.Volume, or the vfs.FS of a volume that must not be written.
type dirOpener interface {
	OpenDir(path string) (vfs.Dir, error)
}

// listAt lists a directory of a volume. One that is missing has no entries.
func listAt[T any](volume dirOpener, path string, list func(vfs.Dir) ([]T, error)) (entries []T, err error) {
	dir, err := volume.OpenDir(path)
	if err == nil {
		entries, err = list(dir)
		_ = dir.Close()
	}
	if vfs.IsGone(err) {
		return nil, nil
	}
	return entries, err
}

// Copies lists the directories that the partitions of a topic have on a volume, in order.
func Copies(v *storage.Volume, t Topic) ([]Copy, error) {
	copies, err := listAt(v, t.path(), listCopies)
	if err != nil {
		return nil, fmt.Errorf("list directories of topic %s: %w", t.Name, err)
	}
	return copies, nil
}

// MakeCopy durably creates and opens the empty target directory of a move, with any missing
// parents. It cannot be taken over until it has a manifest. The error wraps fs.ErrExist if it
// exists: call DestroyCopy first.
func MakeCopy(v *storage.Volume, t Topic, partition int32, copyOf storage.Epoch) (vfs.Dir, error) {
	name := Copy{partition, copyOf}.name()
	var made vfs.Dir
	err := makeName(v.FS(), t.parent())
	if err == nil {
		var dir vfs.Dir
		dir, err = makeTopic(v.FS(), t, func(dir vfs.Dir) error {
			if err := dir.Mkdir(name); err != nil {
				return err
			}
			return dir.Sync()
		})
		if err == nil {
			made, err = dir.OpenDir(name)
			_ = dir.Close()
		}
	}
	if err != nil {
		return nil, fmt.Errorf("make a directory for partition %s-%d: %w", t.Name, partition, err)
	}
	return made, nil
}

// DestroyCopy destroys one directory of a partition: the source of a finished move, or the target
// of a failed one. A missing directory is no error. Its parents are removed with the topic's last
// directory on the volume.
//
// The removal is not atomic, but any process can finish it. It begins with a claim above every
// epoch, which fences any leader. No later move uses the name, because its epoch is that of one
// attempt.
func DestroyCopy(ctx context.Context, v *storage.Volume, t Topic, c Copy) error {
	if err := destroyCopy(ctx, v, t, c); err != nil {
		return fmt.Errorf("remove directory %s of topic %s: %w", c.name(), t.Name, err)
	}
	return nil
}

func destroyCopy(ctx context.Context, v *storage.Volume, t Topic, c Copy) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	dir, err := v.OpenDir(t.path())
	if vfs.IsGone(err) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()
	if err := destroyPartition(ctx, v, dir, c); err != nil {
		return err
	}
	left, err := listCopies(dir)
	if vfs.IsGone(err) {
		return nil
	}
	if err != nil || len(left) > 0 {
		return err
	}
	if err := removeFiles(dir); err != nil && !vfs.IsGone(err) {
		return err
	}
	// Another process may just have made the next directory here.
	if err := deleteLevels(v, t); !errors.Is(err, ErrLeftovers) {
		return err
	}
	return nil
}

// LastLed returns the newest directory on a volume that the partition has moved to and had a leader
// in. found is false if there is none. The target of a failed move never has a leader. So the
// partition is in the returned directory, or has moved on from there, or another volume has a newer
// one.
func LastLed(v *storage.Volume, t Topic, partition int32) (last Copy, found bool, err error) {
	copies, err := Copies(v, t)
	if err != nil {
		return Copy{}, false, err
	}
	return lastLed(v, t, partition, copies)
}

func lastLed(v dirOpener, t Topic, partition int32, copies []Copy) (last Copy, found bool, err error) {
	for _, c := range slices.Backward(copies) {
		if c.Partition != partition || c.Of == 0 {
			continue
		}
		dir, err := v.OpenDir(PartitionPath(t, partition, c.Of))
		if vfs.IsGone(err) {
			continue
		}
		if err != nil {
			return Copy{}, false, fmt.Errorf("open partition %s-%d: %w", t.Name, partition, err)
		}
		highest, err := storage.HighestEpoch(dir)
		_ = dir.Close()
		if err != nil && !errors.Is(err, storage.ErrDeleted) {
			return Copy{}, false, fmt.Errorf("look who has led partition %s-%d: %w", t.Name, partition, err)
		}
		if highest > c.Of {
			return c, true, nil
		}
	}
	return Copy{}, false, nil
}
