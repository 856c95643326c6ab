package restore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	parallel        = 8 // partitions at a time
	copyBytes       = 1 << 20
	temporaryPrefix = ".restore."
)

// filler links or copies the files of all partitions.
type filler struct {
	snapshot    *snapshots.Snapshot
	cluster     vfs.Dir
	volumes     map[string]*storage.Volume
	allowDamage bool
	temporary   string // the name of a copy under way; it has this run's claim

	partitions, linked, copied atomic.Int64
}

// fill is repair.Restore.Fill.
func (r *restore) fill(ctx context.Context, s *stores.Stores, volumes map[string]*storage.Volume) error {
	m := r.targets.mark
	if m.Claim = s.Claim.Epoch(); !m.Filled {
		f := &filler{
			snapshot: r.snapshot, cluster: s.Cluster.Root(), volumes: volumes, allowDamage: r.AllowDamage,
			temporary: fmt.Sprint(temporaryPrefix, int32(m.Claim)),
		}
		stop := r.Progress(f.state)
		err := f.run(ctx)
		stop()
		if err == nil {
			err = errors.Join(r.replaceMissingSlots(s), r.reportDamage(s, volumes))
		}
		if err != nil {
			return fmt.Errorf("%w; correct that, and run this command again", err)
		}
		r.Report(fmt.Sprintf("%s: %s", r.snapshot.Inventory.Label(), f.state()))
		m.Filled = true
	}
	if err := s.Claim.Check(); err != nil {
		return s.ClusterDirError(err)
	}
	return m.write(s.Cluster.Root())
}

// reportDamage lets the restored cluster list the damage before a consumer meets it.
func (r *restore) reportDamage(s *stores.Stores, volumes map[string]*storage.Volume) error {
	for _, f := range slices.Backward(r.findings) { // the first finding of a partition stays
		d, shared := f.Report()
		if !shared {
			continue
		}
		volume := s.Slots.Volume
		if !f.Partition.IsCoordinator() {
			volume = volumes[f.Partition.Volume]
		}
		root, err := volume.OpenDir(".")
		if err != nil {
			return err
		}
		if err := errors.Join(snapshots.WriteDamage(root, d), root.Close()); err != nil {
			return err
		}
	}
	return nil
}

// replaceMissingSlots does for the coordinator what the repair does for a topic's missing partition.
func (r *restore) replaceMissingSlots(s *stores.Stores) error {
	for _, name := range r.snapshot.Inventory.Missing {
		text, isSlot := strings.CutPrefix(name, snapshots.CoordinatorTopic+"-")
		number, err := strconv.Atoi(text)
		// A topic may have such a name too.
		present := slices.ContainsFunc(r.snapshot.Partitions, func(p snapshots.Located) bool { return p.IsCoordinator() && int(p.Index) == number })
		if !isSlot || err != nil || number < 0 || present {
			continue
		}
		floor, err := s.Cluster.EpochFloor()
		if err != nil {
			return err
		}
		dir, err := snapshots.MakePath(s.Cluster.Root(), stores.SlotPath(number))
		if err != nil {
			return err
		}
		if err := errors.Join(storage.InitPartition(dir, floor), dir.Close()); err != nil {
			return err
		}
	}
	return nil
}

func (f *filler) state() string {
	return fmt.Sprintf("restored %d of %d partitions, linked %s and copied %s",
		f.partitions.Load(), len(f.snapshot.Partitions), display.Bytes(f.linked.Load()), display.Bytes(f.copied.Load()))
}

func (f *filler) run(ctx context.Context) error {
	work, running := errgroup.WithContext(ctx)
	work.SetLimit(parallel)
	for _, p := range f.snapshot.Partitions {
		work.Go(func() error {
			if err := f.partition(running, p); err != nil {
				return fmt.Errorf("restore partition %s: %w", p, err)
			}
			f.partitions.Add(1)
			return nil
		})
	}
	return work.Wait()
}

// makeTarget uses the directory name of a partition that has never moved. The repair records it.
func (f *filler) makeTarget(p snapshots.Located) (vfs.Dir, error) {
	if p.IsCoordinator() {
		return snapshots.MakePath(f.cluster, stores.SlotPath(int(p.Index)))
	}
	root, err := f.volumes[p.Volume].OpenDir(".")
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return snapshots.MakePath(root, topicdir.PartitionPath(topicdir.Topic{Name: p.Topic, ID: p.TopicID}, p.Index, 0))
}

func (f *filler) partition(ctx context.Context, p snapshots.Located) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	to, err := f.makeTarget(p)
	if err != nil {
		return err
	}
	defer to.Close()
	from, err := f.snapshot.OpenPartition(p)
	if err != nil {
		return f.unlessAccepted(err)
	}
	defer from.Close()
	present, err := resume(to)
	if err != nil {
		return err
	}
	for _, file := range p.Files {
		if present[file.Name] {
			continue
		}
		if err := f.unlessAccepted(f.place(ctx, from, to, file)); err != nil {
			return err
		}
	}
	return to.Sync()
}

// unlessAccepted ignores a missing file, which the verification has reported.
func (f *filler) unlessAccepted(err error) error {
	if f.allowDamage && errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// resume returns the files that an earlier run has finished, and removes its partial copies.
func resume(dir vfs.Dir) (map[string]bool, error) {
	entries, err := dir.List()
	present := make(map[string]bool)
	for _, entry := range entries {
		if present[entry.Name] = true; strings.HasPrefix(entry.Name, temporaryPrefix) {
			err = errors.Join(err, dir.Remove(entry.Name))
		}
	}
	return present, err
}

// place links a file, and copies it if the file system refuses that for any reason.
func (f *filler) place(ctx context.Context, from, to vfs.Dir, file snapshots.File) error {
	name := file.Name
	source, err := from.Open(name)
	if err != nil {
		return err
	}
	defer source.Close()
	// The program that has brought a copy back may not have synced it.
	if source.Sync() == nil {
		if err := vfs.Link(from, name, to, name); err == nil || errors.Is(err, fs.ErrExist) {
			f.linked.Add(file.Size)
			return ctx.Err()
		}
	}
	target, err := to.Create(f.temporary)
	if err != nil {
		return err
	}
	if err = errors.Join(f.copyFile(ctx, vfs.Direct(source), vfs.SyncInPieces(target)), target.Close()); err == nil {
		err = to.Rename(f.temporary, name)
	}
	if err != nil {
		_ = to.Remove(f.temporary) // the next run does it otherwise
	}
	return err
}

func (f *filler) copyFile(ctx context.Context, source, target vfs.File) error {
	size, err := source.Size()
	if err != nil {
		return err
	}
	buffer := make([]byte, min(size, copyBytes))
	for at := int64(0); at < size; {
		if err := ctx.Err(); err != nil {
			return err
		}
		n, err := source.ReadAt(buffer, at)
		if errors.Is(err, io.EOF) {
			size = at + int64(n) // a live leader may cut off bytes that do not count
		} else if err != nil {
			return err
		}
		if _, err := target.WriteAt(buffer[:n], at); err != nil {
			return err
		}
		at += int64(n)
		f.copied.Add(int64(n))
	}
	return target.Sync()
}
