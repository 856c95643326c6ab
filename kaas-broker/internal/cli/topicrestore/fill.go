package topicrestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/filemodes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	verification "github.com/kaas-rs/kaas/kaas-broker/internal/offline/restore"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// checkInterval is how often the command looks whether its import still exists.
const checkInterval = time.Second

// target is the import's directory on one volume of the cluster.
type target struct {
	*snapshots.Import

	path string
	root vfs.Dir
	// volumes are those of the backup that it receives, and fetched their directories.
	volumes, fetched []string
}

// createImport has the import published, and opens it on each volume.
func (r *restore) createImport(ctx context.Context) error {
	var created adminapi.Snapshot
	err := r.showing("preparing the volumes", func(progress func(string)) (err error) {
		created, err = r.client.CreateSnapshot(ctx, r.name, adminapi.CreateSnapshot{Import: &r.request}, progress)
		return err
	})
	if err != nil {
		return err
	}
	byVolume := map[string]*target{}
	for _, directory := range created.Directories {
		t, err := r.openTarget(directory, vfs.Modes{})
		if err == nil && t.Shared() {
			t.close()
			r.ShareFiles()
			t, err = r.openTarget(directory, filemodes.Shared())
		}
		if err == nil {
			r.targets, byVolume[t.Inventory.Volume] = append(r.targets, t), t
			err = t.CheckWriter()
		}
		if err != nil {
			return fmt.Errorf("cannot use %s: %w; run this command as the brokers' user, with their volumes mounted at the same paths", directory, err)
		}
	}
	if len(r.targets) > 0 {
		byVolume[""] = r.targets[0]
	}
	for _, v := range r.part.Inventory.Volumes {
		t := byVolume[r.places[v.Name]]
		if t == nil {
			return fmt.Errorf("the active controller has not prepared the volume %s", r.places[v.Name])
		}
		t.volumes = append(t.volumes, v.Name)
	}
	return nil
}

func (r *restore) openTarget(directory string, modes vfs.Modes) (*target, error) {
	disk, err := r.Open.Open(snapshots.VolumePath(directory), vfs.OSOptions{Modes: modes})
	if err != nil {
		return nil, err
	}
	defer disk.Close()
	t := &target{path: directory}
	if t.root, err = disk.OpenDir("."); err != nil {
		return nil, err
	}
	if t.Import, err = snapshots.OpenImport(t.root, r.name); err != nil {
		return nil, errors.Join(err, t.root.Close())
	}
	return t, nil
}

func (t *target) close() { _ = errors.Join(t.Close(), t.root.Close()) }

func (r *restore) closeTargets() {
	for _, t := range r.targets {
		t.close()
	}
}

// whileImportExists stops work when the import has expired or been deleted. Otherwise a download
// would go on to fill a directory that nothing lists or removes.
func (r *restore) whileImportExists(ctx context.Context, work func(context.Context) error) error {
	watched, cancel := context.WithCancel(ctx)
	var watch sync.WaitGroup
	watch.Go(func() {
		for retry.Sleep(watched, checkInterval) == nil {
			if r.importIsGone() {
				cancel()
			}
		}
	})
	err := work(watched)
	cancel()
	watch.Wait()
	if err != nil && r.importIsGone() {
		return fmt.Errorf("%s, which held the fetched files, has expired or was deleted, "+
			"perhaps because a volume was almost full; the active controller's log says why", r.name)
	} else if err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	return nil
}

func (r *restore) importIsGone() bool { return errors.Is(r.targets[0].Check(), snapshots.ErrNotFound) }

// fill fetches, syncs and verifies the files, and only then shows them to the controller.
func (r *restore) fill(ctx context.Context) error {
	if err := r.fetch(ctx); err != nil {
		return err
	}
	if err := r.verify(ctx); err != nil {
		return err
	}
	for _, t := range r.targets {
		for _, fetched := range t.fetched {
			if err := t.Commit(fetched); err != nil {
				return fmt.Errorf("finish %s: %w", t.path, err)
			}
		}
	}
	return nil
}

func (r *restore) fetch(ctx context.Context) error {
	var total int64
	for _, bytes := range r.request.Bytes {
		total += bytes
	}
	r.Report(fmt.Sprintf("fetching %s from the %s", display.Bytes(total), r.part.Inventory.Label()))
	var done atomic.Int64
	defer r.Progress(func() string {
		if done.Load() == 0 { // restic reports its progress only from 0.16 on
			return "fetching " + display.Bytes(total)
		}
		return fmt.Sprintf("fetched %s of %s", display.Bytes(min(done.Load(), total)), display.Bytes(total))
	})()
	work, ctx := errgroup.WithContext(ctx)
	for _, t := range r.targets {
		if len(t.volumes) == 0 {
			continue
		}
		work.Go(func() error {
			dir, err := snapshots.MakePath(t.Dir(), snapshots.FetchPath)
			if err != nil {
				return err
			}
			_ = dir.Close()
			if t.fetched, err = r.backup.fetch(ctx, r.part, t.volumes, t, &done); err != nil {
				return err
			}
			return t.Sync(ctx)
		})
	}
	return work.Wait()
}

func (r *restore) verify(ctx context.Context) error {
	var dirs []vfs.Dir
	for _, t := range r.targets {
		for _, fetched := range t.fetched {
			dir, err := snapshots.OpenPath(t.Dir(), path.Join(snapshots.FetchPath, fetched))
			if err != nil {
				return fmt.Errorf("the backup has changed meanwhile; run the command again: %w", err)
			}
			defer dir.Close()
			dirs = append(dirs, dir)
		}
	}
	fetched, err := snapshots.Open(dirs)
	if err != nil {
		return fmt.Errorf("the backup is incomplete or damaged: %w", err)
	}
	if fetched.Inventory.ID != r.part.Inventory.ID {
		return fmt.Errorf("the backup has changed meanwhile, to the %s; run the command again", fetched.Inventory.Label())
	}
	fetched = fetched.Only(r.isChosen)
	meter, segments := new(snapshots.Meter), fetched.Segments()
	r.Report("verifying the records")
	defer r.Progress(verification.DescribeVerification(fetched, segments, meter))()
	findings, err := fetched.Verify(ctx, segments, meter)
	if err == nil && len(findings) > 0 {
		return &verification.DamageError{Findings: findings}
	}
	return err
}
