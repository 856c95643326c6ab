package recovery

import (
	"context"
	"errors"
	"path"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Sweep removes the journals that no takeover needs, and returns how many journals are left; see
// storage.Engine.SweepJournals. A journal's owner is the process that writes it.
//
// It considers only journals whose owner is dead, or that are fenced already. It fences each one
// before it reads it, so that no entry can be added after the decision. A journal stays while any
// partition with entries in it may still be taken over from a manifest that names it, because it
// may have the only durable copy of acknowledged records.
func (f *ForeignJournals) Sweep(ctx context.Context, dead func(owner string) bool) (left int, err error) {
	parent, err := f.Volume.OpenDir(f.parentPath())
	if err != nil {
		return 0, f.Volume.UnlessMissing(f.parentPath(), err)
	}
	defer parent.Close()
	all, err := journal.List(parent)
	if err != nil {
		return 0, &logdir.StorageError{Op: "list journals", Path: parent.Path(), Err: err}
	}
	var errs []error
	for _, j := range all {
		// A crash loop leaves any number of journals, and a shutdown waits for this call.
		if err := context.Cause(ctx); err != nil {
			return 0, err
		}
		removed := false
		if dead(j.Owner) || (!j.Unfinished && isFenced(parent, j.Name)) {
			removed, err = f.sweepOne(ctx, j)
			errs = append(errs, err)
		}
		if !removed {
			left++
		}
	}
	f.forgetAllBut(all)
	return left, errors.Join(errs...)
}

// isFenced reports whether a journal has lost its claim. It only selects candidates for a sweep, so
// it can report false after an error.
func isFenced(parent vfs.Dir, name string) bool {
	dir, err := parent.OpenDir(name)
	if err != nil {
		// A journal has two entries beside its directory, the witness and the lengths file.
		// journal.List also shows a removed journal of which one of these is left, and the sweep
		// must remove it too.
		return logdir.IsGone(err)
	}
	defer dir.Close()
	_, open, err := journal.Files(dir)
	return err == nil && !open
}

// sweepOne fences a journal, and removes it unless it is needed.
func (f *ForeignJournals) sweepOne(ctx context.Context, j journal.Info) (removed bool, err error) {
	remove := (*journal.Fenced).Remove
	if j.Unfinished {
		// A journal is created under a temporary name, and finished by a rename. Its owner may still do
		// that and write entries before the fence. A handle that the sweep has opened would follow the
		// rename, so Remove could delete those entries.
		remove = (*journal.Fenced).RemoveIfEmpty
	} else if needed, err := f.needed(ctx, j.Name); needed || err != nil {
		return false, err
	}
	// The cached index of a journal keeps its files open. NFS only renames a file that is removed
	// while it is open, so the directory could not be removed. The 0 closes all unused indexes,
	// however recently they were used.
	f.CloseUnused(0)
	err = f.WithFenced(j.Name, remove)
	if errors.Is(err, vfs.ErrNotEmpty) {
		return false, nil // a file is still open, or the fenced owner has just created one
	}
	return err == nil, err
}

// needed fences the journal, and reports whether a takeover may still read it. A partition that no
// longer needs the journal never needs it again. So f.unswept remembers the first partition that
// may still need it and those after that, and the next sweep resumes there.
func (f *ForeignJournals) needed(ctx context.Context, name string) (needed bool, err error) {
	f.mu.Lock()
	partitions, known := f.unswept[name]
	f.mu.Unlock()
	if !known {
		err := f.withIndex(name, nil, func(index *journal.Index) (err error) {
			partitions = index.Partitions()
			if slices.ContainsFunc(index.Invalid(), journal.Invalid.OfAnyPartition) {
				// The damage may hide the entries of any partition. The journal must then stay until
				// no partition names it, so that each takeover finds the damage.
				partitions, err = f.partitionsBelow(".")
			}
			return err
		})
		if err != nil {
			return true, err
		}
	}
	for ; len(partitions) > 0; partitions = partitions[1:] {
		if err = context.Cause(ctx); err != nil {
			break
		}
		needed, err = f.neededBy(partitions[0], name)
		if needed || err != nil {
			break
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.unswept[name] = partitions
	return len(partitions) > 0, err
}

// neededBy reports whether a takeover of one partition may still read the journal.
func (f *ForeignJournals) neededBy(partition, name string) (bool, error) {
	at := path.Join(f.Root, partition)
	dir, err := f.Volume.OpenDir(at)
	if err != nil {
		// A directory that was only moved aside needs its journal when it is back.
		return f.Expected != nil && f.Expected(f.Volume.ID, partition), f.Volume.UnlessMissing(at, err)
	}
	defer dir.Close()
	memory := reservation{budget: f.Producers}
	defer memory.end(false)
	needed, err := partitionNeeds(dir, name, &memory)
	if logdir.IsGone(err) || errors.Is(err, logdir.ErrDeleted) {
		return true, nil // it has changed meanwhile: the next sweep looks again
	}
	return needed, err
}

// partitionNeeds reports whether a manifest that a takeover may read, now or after a server crash,
// names the journal. In doubt it reports true. It looks at the highest manifest, at that manifest
// again once it is durable, and at the older ones if a takeover is under way.
func partitionNeeds(dir vfs.Dir, name string, memory *reservation) (bool, error) {
	names, err := logdir.List(dir)
	if err != nil {
		return true, err
	}
	if len(names.Manifests) == 0 {
		// The manifest may be lost, and a repair then looks for records in the journals. Only a
		// partition that is being deleted needs none.
		return names.HighestClaim() != logdir.ClaimDeleted, nil
	}
	m, err := memory.readManifest(dir, names.Manifests[len(names.Manifests)-1])
	if err != nil || m.NamesJournal(name) {
		return true, err
	}
	// A leader replaces its manifest under the same name, and may not have synced that yet. A server
	// crash before this sync can bring back a version that names the journal, so the manifest is read
	// again afterwards.
	if err := dir.Sync(); err != nil {
		return true, &logdir.StorageError{Op: "sync directory", Path: dir.Path(), Err: err}
	}
	m, err = memory.readManifest(dir, m.Epoch)
	if err != nil || m.NamesJournal(name) {
		return true, err
	}
	names, err = logdir.List(dir)
	if err != nil {
		return true, err
	}
	if names.Highest <= m.Epoch {
		return false, nil // no name has a later epoch, so no takeover is under way
	}
	// A takeover at a higher epoch may be working from an older manifest, which stays until a
	// leader has passed its claim check. So all manifests count.
	//
	// They count even if the claim of m's epoch is still listed. That would suggest that the
	// takeover has not fenced m's leader yet, but a slow takeover can create the name of a removed
	// claim again.
	for _, epoch := range names.Manifests {
		if m, err := memory.readManifest(dir, epoch); err != nil || m.NamesJournal(name) {
			return true, err
		}
	}
	// There was a manifest a moment ago, so a listing without any is a reason for doubt.
	return len(names.Manifests) == 0, nil
}

// forgetAllBut drops the progress of the sweep for the journals that no longer exist.
func (f *ForeignJournals) forgetAllBut(listed []journal.Info) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for name := range f.unswept {
		if !slices.ContainsFunc(listed, func(j journal.Info) bool { return j.Name == name }) {
			delete(f.unswept, name)
		}
	}
}
