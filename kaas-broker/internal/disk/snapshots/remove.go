package snapshots

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Remove removes a snapshot from all volumes, and needs no free space. It returns ErrNotFound if no
// volume has it.
//
// The rename on the first root decides, and Sweep finishes an interrupted removal. Root.retire is
// fenced, and files are unlinked only below a random name, so a slow removal never reaches a later
// snapshot of the same name.
func (r Roots) Remove(ctx context.Context, name string) error {
	if err := CheckName(name); err != nil {
		return err
	}
	var errs []error
	retired := make([]string, len(r))
	for i, root := range r {
		var err error
		if retired[i], err = root.retire(name); unlessGone(err) != nil {
			if errs = append(errs, err); i == 0 {
				return err
			}
		}
	}
	if len(errs) == 0 && slices.Max(retired) == "" {
		return fmt.Errorf("%w: %s", ErrNotFound, name)
	}
	for i, root := range r {
		if retired[i] != "" {
			errs = append(errs, root.unlink(ctx, retired[i]))
		}
	}
	return errors.Join(errs...)
}

// Fence ensures that each attempt but keepID is either published already, or never will be.
//
// It renames each attempt. A publication renames the same directory, so one of the two fails.
func (r Roots) Fence(keepID string) error {
	if err := r[:1].FinishReplacements(keepID); err != nil {
		return err
	}
	return r[0].fence(keepID)
}

// Sweep removes all attempts but keepID, and what interrupted publications and removals have left. It
// finishes a replacement whose old snapshot is gone.
// Only the active controller may call it, and not at the same time as Publish.
func (r Roots) Sweep(ctx context.Context, keepID string) error {
	unfinished := r.finishReplacements(keepID)
	if unfinished[0] != nil {
		return errors.Join(unfinished[0], r.FinishRemovals(ctx)) // which may free the space that it lacks
	}
	// The first root is listed last, so a replaced controller that is slow here never takes a later
	// attempt for the remains of a publication.
	found, errs := make([][]string, len(r)), make([]error, len(r))
	for i, root := range slices.Backward(r) {
		found[i], errs[i] = root.directories()
	}
	if err := errors.Join(errs[0], r[0].retireAll(found[0], keepID, found[0])); err != nil {
		return err
	}
	// The attempts are gone from the first root, so no earlier controller can add to this listing.
	published, err := r[0].directories()
	if err != nil {
		return err
	}
	for i := 1; i < len(r); i++ {
		errs[i] = errors.Join(errs[i], unfinished[i])
		if errs[i] == nil {
			errs[i] = r[i].retireRemains(found[i], keepID, published, r[0].Volume)
		}
	}
	return errors.Join(errors.Join(errs...), r.FinishRemovals(ctx))
}

// retireRemains is retireAll for another root than the first. It spares a snapshot that the first root
// never had, such as the one from which a cluster directory was restored onto its own volume.
func (r Root) retireRemains(names []string, keepID string, published []string, firstVolume string) error {
	published = slices.Clone(published)
	for _, name := range names {
		if CheckName(name) != nil || slices.Contains(published, name) {
			continue
		}
		inventory, err := r.inventoryOf(name)
		if err != nil {
			return err
		}
		if len(inventory.Volumes) > 0 && inventory.Volumes[0].Name != firstVolume {
			published = append(published, name)
		}
	}
	return r.retireAll(names, keepID, published)
}

// FinishRemovals unlinks the files of snapshots and attempts whose removal has begun. Any process may
// call it at any time.
func (r Roots) FinishRemovals(ctx context.Context) error {
	var errs []error
	for _, root := range r {
		names, err := root.directories()
		errs = append(errs, err)
		for _, name := range names {
			if strings.HasPrefix(name, removedPrefix) {
				errs = append(errs, root.unlink(ctx, name))
			}
		}
	}
	return errors.Join(errs...)
}

// retireAll retires the attempts but keepID, and the snapshots that are not published.
func (r Root) retireAll(names []string, keepID string, published []string) (err error) {
	for _, name := range names {
		id, attempt := strings.CutPrefix(name, attemptPrefix)
		if attempt && id != keepID || CheckName(name) == nil && !slices.Contains(published, name) {
			_, failure := r.retire(name)
			err = errors.Join(err, unlessGone(failure))
		}
	}
	return err
}

// unlink syncs, because no sweep follows a crash of the file server that undoes the removal.
func (r Root) unlink(ctx context.Context, retired string) error {
	return r.do(func(all vfs.Dir) error {
		if err := walk(ctx, all, retired, removeEntry); err != nil {
			return err
		}
		return all.Sync()
	})
}

func removeEntry(dir vfs.Dir, entry vfs.Entry) error {
	if entry.IsDir {
		return dir.Rmdir(entry.Name)
	}
	return dir.Remove(entry.Name)
}
