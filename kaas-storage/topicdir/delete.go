package topicdir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"strings"
	"syscall"
	"time"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// ErrLeftovers means that a topic's directory cannot be removed, because it holds a foreign file or
// one that another process has open. The topic's data is gone, and a later Delete may succeed.
var ErrLeftovers = errors.New("topic directory is not empty")

// epochMargin covers new leaders that claim higher epochs between the reading of the highest one
// and the end of the partition.
const epochMargin = 8

// HighestEpoch is the highest leader epoch that any partition of the topic has had on a volume,
// storage.NoEpoch if the topic has no directories there.
func HighestEpoch(ctx context.Context, v *storage.Volume, t Topic) (storage.Epoch, error) {
	dir, err := v.OpenDir(t.path())
	if vfs.IsGone(err) {
		return storage.NoEpoch, nil
	}
	if err != nil {
		return storage.NoEpoch, fmt.Errorf("read epochs of topic %s: %w", t.Name, err)
	}
	defer func() { _ = dir.Close() }()
	copies, err := listCopies(dir)
	if vfs.IsGone(err) {
		return storage.NoEpoch, nil // another process has just removed it
	}
	if err != nil {
		return storage.NoEpoch, fmt.Errorf("read epochs of topic %s: %w", t.Name, err)
	}
	highest, err := highestEpoch(ctx, dir, copies)
	if err != nil {
		return storage.NoEpoch, fmt.Errorf("read epochs of topic %s: %w", t.Name, err)
	}
	return highest, nil
}

// FloorAfter is the epoch floor that a topic made later needs, so that its leaders start above
// highest.
func FloorAfter(highest storage.Epoch) storage.Epoch {
	if highest > math.MaxInt32-epochMargin {
		return math.MaxInt32
	}
	return highest + epochMargin
}

// Delete removes all of a topic from a volume. raise is called first, with the epoch floor that
// must be durable before the traces of the topic's epochs disappear; it is not called when there
// are none left. The partitions' leaders are fenced; to avoid that error, abandon the partitions
// first.
//
// The deletion is not atomic, but any process can finish it. It cannot touch a later topic of the
// same name, because the topic's id is in the path.
func Delete(ctx context.Context, v *storage.Volume, t Topic, raise func(storage.Epoch) error) error {
	if err := deletePartitions(ctx, v, t, raise); err != nil {
		return fmt.Errorf("delete topic %s: %w", t.Name, err)
	}
	if err := deleteLevels(v, t); err != nil {
		return fmt.Errorf("delete topic %s: %w", t.Name, err)
	}
	return nil
}

// DropRecords removes the segments and indexes of a topic that is to be deleted, and needs no free
// space for it. It leaves the claims and manifests, which record the epochs, so Delete must follow.
// A file that a leader has open is freed when that leader closes it.
//
// It can be repeated. It fences no leader, and a later takeover finds the log damaged.
func DropRecords(ctx context.Context, v *storage.Volume, t Topic) error {
	dir, err := v.OpenDir(t.path())
	if err == nil {
		defer func() { _ = dir.Close() }()
		var copies []Copy
		copies, err = listCopies(dir)
		for _, c := range copies {
			if failed := cmp.Or(ctx.Err(), err); failed != nil {
				err = failed
			} else if failed := inDirectory(dir, c.name(), removeRecords); !vfs.IsGone(failed) {
				err = failed
			}
		}
	}
	if err != nil && !vfs.IsGone(err) {
		return fmt.Errorf("drop records of topic %s: %w", t.Name, err)
	}
	return nil
}

func removeRecords(partition vfs.Dir) error {
	entries, err := partition.List()
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if entry.IsDir || strings.HasPrefix(entry.Name, "manifest.") {
			continue
		}
		if err := partition.Remove(entry.Name); err != nil && !vfs.IsGone(err) {
			return err
		}
	}
	return partition.Sync() // some file systems free the blocks only now
}

func deletePartitions(ctx context.Context, v *storage.Volume, t Topic, raise func(storage.Epoch) error) error {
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
	copies, err := listCopies(dir)
	if err != nil {
		return err
	}
	highest, err := highestEpoch(ctx, dir, copies)
	if err != nil {
		return err
	}
	if highest > storage.NoEpoch {
		write := func() error { return raise(FloorAfter(highest)) }
		err := v.RetryWhenFull(write)
		if errors.Is(err, storage.ErrStorageFull) && DropRecords(ctx, v, t) == nil {
			err = write()
		}
		if err != nil {
			return err
		}
	}
	errs := make([]error, len(copies))
	sideBySide(len(copies), func(i int) {
		errs[i] = ctx.Err()
		if errs[i] == nil {
			errs[i] = destroyPartition(ctx, v, dir, copies[i])
		}
	})
	if err := cmp.Or(errs...); err != nil {
		return err
	}
	return removeFiles(dir)
}

// destroyTimeout is how long a partition's directory may go on filling while it is emptied. It
// does not cut a removal short, which may take long, but the trying again after it: a process's
// open file on NFS, or a directory that is not ours, comes back or stays.
const destroyTimeout = time.Second

func destroyPartition(ctx context.Context, v *storage.Volume, topic vfs.Dir, c Copy) error {
	limited, cancel := context.WithTimeout(ctx, destroyTimeout)
	defer cancel()
	err := v.DestroyPartition(limited, topic, c.name())
	if errors.Is(err, vfs.ErrNotEmpty) {
		return fmt.Errorf("%w: %s/%s", ErrLeftovers, topic.Path(), c.name())
	}
	return err
}

// removeFiles removes the configuration and what interrupted writes of it left.
func removeFiles(dir vfs.Dir) error {
	entries, err := dir.List()
	if err != nil {
		return err
	}
	for _, entry := range entries {
		ours := entry.Name == configName || isTemporaryConfig(entry.Name)
		if !ours || entry.IsDir {
			continue
		}
		if err := dir.Remove(entry.Name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return dir.Sync()
}

// deleteLevels removes the directory of the id and, when no other topic has or had the name, that
// of the name.
func deleteLevels(v *storage.Volume, t Topic) error {
	named, err := v.OpenDir(t.parent())
	if vfs.IsGone(err) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = named.Close() }()
	if err := removeLevel(named, t.ID.String()); err != nil {
		return err
	}
	root, err := v.OpenDir(".")
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	if err := removeLevel(root, t.parent()); err != nil && !errors.Is(err, ErrLeftovers) {
		return err
	}
	return nil
}

func removeLevel(parent vfs.Dir, name string) error {
	err := parent.Rmdir(name)
	switch {
	case errors.Is(err, vfs.ErrNotEmpty), errors.Is(err, syscall.EEXIST):
		return fmt.Errorf("%w: %s/%s", ErrLeftovers, parent.Path(), name)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	}
	// Also when it was gone: the process that removed it may not have synced yet.
	if err := parent.Sync(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func highestEpoch(ctx context.Context, topic vfs.Dir, copies []Copy) (storage.Epoch, error) {
	epochs := make([]storage.Epoch, len(copies))
	errs := make([]error, len(copies))
	sideBySide(len(copies), func(i int) {
		errs[i] = ctx.Err()
		if errs[i] == nil {
			epochs[i], errs[i] = highestOf(topic, copies[i])
		}
	})
	if err := cmp.Or(errs...); err != nil || len(epochs) == 0 {
		return storage.NoEpoch, err
	}
	return slices.Max(epochs), nil
}

// highestOf is storage.NoEpoch for a directory that another process has just removed.
func highestOf(topic vfs.Dir, c Copy) (storage.Epoch, error) {
	dir, err := topic.OpenDir(c.name())
	if vfs.IsGone(err) {
		return storage.NoEpoch, nil
	}
	if err != nil {
		return storage.NoEpoch, err
	}
	epoch, err := storage.HighestEpoch(dir)
	_ = dir.Close()
	if vfs.IsGone(err) || errors.Is(err, storage.ErrDeleted) {
		return storage.NoEpoch, nil
	}
	if c.Of > 0 { // a leader of that epoch has made the directory, which may still be empty
		epoch = max(epoch, c.Of)
	}
	return epoch, err
}
