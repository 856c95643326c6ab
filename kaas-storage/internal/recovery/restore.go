package recovery

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A restore runs while all brokers are stopped. Its caller takes the partition over and hands it
// over again, so that the manifest describes the whole local log. PlanRemoteRestore then compares
// that log with the store, and RemoteRestore.Apply writes the resulting manifest. The file ends
// with the functions that save replaced segments.
//
// The local log is the one from the backup. The stored log is the one that the manifest in the
// store's newest segment describes, as of that segment's upload. For example:
//
//	offset       0      100     200     300     400     600
//	local log    |------ store only ----|-files-|
//	stored log          |-------------------------------|
//	objects                     |-----------------------|
//
// Without a rebuild, the plan keeps the local log, and moves its start to 200 if retention has
// provably deleted the objects before that; see Manifest.ExpiredEnd. With a rebuild, the log
// becomes [200, 600) and has no local files. The offsets [100, 200) then count as Expired if there
// is such a proof, and otherwise as Skipped.

// RemoteRestore is a plan that makes a partition agree with its remote segments, after its
// directory was restored from a backup. The store may have changed in two ways since that backup:
//
//   - Retention has deleted segments that the restored manifest still counts. The plan moves the
//     log start past them.
//   - Leaders have uploaded records that the restored log lacks. The plan can then rebuild the log:
//     the manifest in the newest segment replaces the restored one; see remoteRebuild.
type RemoteRestore struct {
	// Highest is the highest epoch that has uploaded a segment, or NoEpoch. The next leader must be
	// above it.
	Highest logdir.Epoch
	// RemoteEnd is the end of the newest remote segment if the local log lacks records of it, and
	// otherwise 0. Only in the first case is a rebuild considered.
	RemoteEnd int64
	// Obstacle says why a rebuild would lose local records, or is empty.
	Obstacle string
	// Rebuilds means that the remote segments replace the log. Otherwise only the log start moves.
	Rebuilds bool
	// LogStart is the planned one. Expired counts the offsets that it skips, because a leader has
	// deleted their segments. It counts from the log start of the manifest that the plan continues.
	LogStart, Expired int64
	// Missing are the ranges of offsets, each as [first, end), that neither a local file nor the
	// store has.
	Missing [][2]int64
	// Skipped counts the offsets before LogStart whose segments are missing for an unknown reason. A
	// rebuild begins after them, so that the log is readable from its start.
	Skipped int64
	// Saved are the files in the partition's directory that preserve replaced segments whose records
	// the store may lack. They include those of earlier recoveries.
	Saved []string

	manifest *manifest.Manifest // that Apply writes
	save     []string           // the log files that Apply copies first
	copied   int                // how many of them it has copied, for a repetition after an error
}

// RemoteRestoreOptions are the arguments of PlanRemoteRestore.
type RemoteRestoreOptions struct {
	Store  remote.Store
	Prefix string // see RemotePrefix
	// LogEnd is that of the caller's own leadership, which it has ended with Partition.Handover.
	LogEnd int64
	// LastHeader is the header of the batch that ends there, if the volume has it.
	LastHeader string
	// Rebuild permits replacing a log that ends below the newest segment.
	Rebuild bool
}

// PlanRemoteRestore compares a partition with the store. It changes nothing.
func PlanRemoteRestore(ctx context.Context, dir vfs.Dir, o RemoteRestoreOptions) (*RemoteRestore, error) {
	names, m, err := manifest.ReadHighest(dir)
	if err != nil {
		return nil, err
	}
	// With a tail or a journal, the log could have records that the manifest does not count, and
	// that the comparison would overlook.
	if m == nil || m.RecoveryPoint != o.LogEnd || m.Journal != nil {
		return nil, fmt.Errorf("%s was not handed over at offset %d", dir.Path(), o.LogEnd)
	}
	segments, err := manifest.ListRemoteSegments(ctx, o.Store, o.Prefix)
	if err != nil {
		return nil, err
	}
	plan := &RemoteRestore{Highest: logdir.NoEpoch, LogStart: m.LogStart}
	if len(segments) > 0 {
		rebuild := remoteRebuild{RemoteRestoreOptions: o, dir: dir, local: m, segments: segments}
		if m, err = plan.choose(ctx, &rebuild, names); err != nil {
			return nil, err
		}
	}
	plan.Saved, err = listReplaced(dir, plan.save)
	if err != nil {
		return nil, err
	}
	v := m.Tiers()
	v.InUse = true
	v.LogStart = plan.LogStart
	// The next leader must not delete the store's objects merely because this manifest does not
	// know them.
	v.Adopted = max(v.Adopted, plan.Highest+1)
	// Objects may be gone whose records are still local. The runs then end before the first of them,
	// so that the next leader uploads those records again.
	if gaps := m.MissingRemote(segments, v.RemoteEnd(), v.NextUpload()); len(gaps) > 0 {
		v.Cut(max(gaps[0][0], v.LogStart), segments)
	}
	m.SetTiers(v)
	m.LeaderEpochs = m.LeaderEpochs.Trim(m.LogStart)
	m.PruneFiles()
	plan.Missing = m.MissingRemote(segments, m.LogStart, v.RemoteEnd())
	plan.manifest = m
	return plan, m.Validate()
}

// choose returns the manifest to continue from, and fills in the plan r. That is the stored
// manifest if the local log lacks records, nothing stands against a rebuild, and the caller permits
// one. Otherwise it is the local manifest.
func (r *RemoteRestore) choose(ctx context.Context, b *remoteRebuild, names *logdir.Listing) (_ *manifest.Manifest, err error) {
	newest := newestSegment(b.segments)
	_, b.stored, err = ReadObjectData(ctx, b.Store, b.Prefix, newest)
	if err != nil {
		return nil, err
	}
	local, stored := b.local, b.stored
	deleted := stored.ExpiredEnd(b.segments) // retention has deleted the segments below this offset
	r.Highest = newest.Epoch
	// Either manifest can show that retention has deleted objects, but each only for the runs that it
	// knows. The first argument is the local manifest's proof. The second applies the stored one's to
	// the local log, and stops at the first offset that an object or a local file still has.
	r.LogStart = max(local.ExpiredEnd(b.segments), local.FirstStored(b.segments, min(deleted, local.FirstLocal())))
	r.Expired = r.LogStart - local.LogStart
	if !local.Lacks(newest) {
		return local, nil
	}
	// The store has records that the volume lacks, so the stored log may have to replace the local
	// one.
	listing := repairPlan{old: local, names: names} // only to list the files of the local log
	listing.listSources()
	b.files = slices.DeleteFunc(listing.sources, func(s *repairSource) bool { return s.tail || !names.Has(s.name) })
	// A rebuilt log would begin at the first offset that the store still has.
	uploadedStart := stored.LogStart
	stored.LogStart = stored.FirstStored(b.segments, newest.End)
	obstacle, save, err := b.compare(ctx)
	r.RemoteEnd = newest.End
	r.Obstacle = obstacle
	if err != nil || obstacle != "" || !b.Rebuild {
		return local, err
	}
	r.Rebuilds = true
	r.save = save
	r.LogStart = stored.LogStart
	r.Expired = deleted - uploadedStart // since the newest segment was uploaded
	r.Skipped = max(r.LogStart-max(deleted, local.LogStart), 0)
	// The manifest of the highest epoch counts, so this one supersedes the local one.
	stored.Epoch = max(names.Highest, newest.Epoch) + 1
	index, err := readObjectIndex(ctx, b.Store, b.Prefix, newest)
	if err != nil {
		return nil, err
	}
	// An aborted transaction whose marker was not yet uploaded becomes open again, so that it gets
	// a new marker.
	stored.Producers = unfinishedAborts(index)
	// The index divides the object into blocks of batches. An empty last block means that the log
	// would end in a gap, and consumers would never reach its end. So the log gets an open
	// transaction without records, unless it has an open one already. Partition.SettleTransactions
	// aborts it, and the marker becomes the last batch. A mirror that is still copying gets its
	// next batch from its source instead.
	if last := index.Blocks[len(index.Blocks)-1]; last.Size == 0 && stored.Producers == nil && stored.Mirror.Phase != manifest.PhaseCopying {
		stored.Producers = []producers.Producer{producerWithTransaction(0, newest.End-1)}
	}
	return stored, nil
}

// Apply saves the replaced segments that the store may lack, and writes the planned manifest. The
// next takeover removes the other files that it does not name. Call Partition.SettleTransactions in
// that leadership.
//
// The plan takes effect with the manifest's rename, and Apply can be repeated after an error. All
// brokers must be stopped. The caller's takeover has fenced one that is only frozen.
func (r *RemoteRestore) Apply(dir vfs.Dir) error {
	for ; r.copied < len(r.save); r.copied++ {
		if err := saveReplaced(dir, r.save[r.copied]); err != nil {
			return err
		}
	}
	if _, err := r.manifest.Write(dir); err != nil {
		return err
	}
	for _, name := range r.save {
		_ = dir.Remove(name) // frees the space for the next partition's copies
	}
	return nil
}

// DescribeRemote returns the newest segment below a partition's prefix, with the
// RemoteConfig.Description that it was uploaded with. Without one the error is remote.ErrNotFound.
func DescribeRemote(ctx context.Context, store remote.Store, prefix string) (manifest.RemoteSegment, string, error) {
	segments, err := manifest.ListRemoteSegments(ctx, store, prefix)
	if err != nil {
		return manifest.RemoteSegment{}, "", err
	}
	if len(segments) == 0 {
		return manifest.RemoteSegment{}, "", fmt.Errorf("%s: %w", prefix, remote.ErrNotFound)
	}
	newest := newestSegment(segments)
	description, _, err := ReadObjectData(ctx, store, prefix, newest)
	return newest, description, err
}

// remoteRebuild compares a restored log with the later one in the store, which is to replace it.
// The rebuild is refused if the restored log provably has records that the store lacks. Otherwise
// each local file is saved, unless the store provably has all of its records.
type remoteRebuild struct {
	RemoteRestoreOptions

	dir           vfs.Dir
	local, stored *manifest.Manifest
	files         []*repairSource // of local
	segments      []manifest.RemoteSegment
}

// compare returns why the log must not be replaced, or else the files to save.
//
// One batch stands for the whole local log: if the store has the same batch at the same offset, the
// logs count as equal up to there. That is the last local batch. If the store does not have it, it
// may be from a repair, so the last batch from a producer is used instead. The cases are:
//
//	finding                                              result
//	the store has the same batch                         equal
//	its epoch is above that of the store's last leader   obstacle: a second history
//	the store has another batch at its offset            obstacle: the logs differ
//	the store has no batch at its offset                 unknown
//	no batch is from a producer, and the epochs differ   obstacle: a second history
//	no batch is from a producer otherwise                unknown
//
// In the last two rows, the epochs are those of the two logs just below the local start. An equal
// or unknown result still becomes an obstacle if the stored log has a gap where the local files
// have records. Otherwise, all files are saved if the result is unknown, and if it is equal, only
// those with records before the stored log's start.
func (r *remoteRebuild) compare(ctx context.Context) (obstacle string, save []string, err error) {
	last := batch.Batch(r.LastHeader)
	_, equal, err := r.findInStore(ctx, last)
	if err == nil && !equal {
		last, err = r.lastRecords(ctx)
	}
	if err != nil {
		return "", nil, err
	}
	end := r.local.FirstLocal() // the offset up to which the two logs must agree
	if last != nil {
		end = last.LastOffset() + 1
	}
	if !equal && end > r.local.LogStart {
		own, stored := r.local.LeaderEpochs.At(end-1), r.stored.LeaderEpochs.At(end-1)
		// A local epoch above that of the store's last leader proves a second history. Epochs that
		// merely differ count only if there is no batch to look up, because the stored epochs are
		// wrong in a gap that a repair has left.
		if own > r.stored.Epoch || (last == nil && stored != logdir.NoEpoch && stored != own) {
			return "it was written to after an earlier restore", nil, nil
		}
		// Equal epochs prove nothing, so the batch is compared too. A copy of the volume that started
		// without a repair uses the same epochs as its original, for other records.
		var covered bool
		covered, equal, err = r.findInStore(ctx, last)
		if err != nil || (covered && !equal) {
			return fmt.Sprintf("the volume and the store differ at offset %d", end-1), nil, err
		}
	}
	if gaps := r.stored.MissingRemote(r.segments, max(r.local.FirstLocal(), r.stored.LogStart), end); len(gaps) > 0 {
		return fmt.Sprintf("only the volume has offsets %d to %d", gaps[0][0], gaps[0][1]-1), nil, nil
	}
	for _, file := range r.files {
		if !equal || max(file.base, r.local.LogStart) < r.stored.LogStart {
			save = append(save, file.name.String())
		}
	}
	return "", save, nil
}

// lastRecords returns the header of the last local batch from a producer, or nil. Repairs write only
// markers and empty batches.
func (r *remoteRebuild) lastRecords(ctx context.Context) (header batch.Batch, err error) {
	for i := len(r.files) - 1; i >= 0 && header == nil && err == nil; i-- {
		err = r.files[i].eachIntactBatch(ctx, r.dir, func(b batch.Batch) {
			if b.Count() > 0 && !b.Control() {
				header = append(header[:0], b[:batch.HeaderSize]...)
			}
		})
	}
	return header, err
}

// findInStore looks a local batch up in the store. covered reports whether the store has a batch
// with its last offset, and equal whether that batch has the same header.
func (r *remoteRebuild) findInStore(ctx context.Context, header batch.Batch) (covered, equal bool, _ error) {
	if len(header) < batch.HeaderSize {
		return false, false, nil
	}
	last := header.LastOffset()
	v := r.stored.Tiers()
	i := slices.IndexFunc(r.segments, func(s manifest.RemoteSegment) bool { return v.Serves(s.RemoteKey, last) })
	if i < 0 {
		return false, false, nil
	}
	index, err := readObjectIndex(ctx, r.Store, r.Prefix, r.segments[i])
	if err != nil {
		return false, false, err
	}
	blocks := index.From(last)
	if len(blocks) == 0 || blocks[0].Size == 0 {
		return false, false, nil
	}
	key := r.Prefix + r.segments[i].String()
	data := make([]byte, blocks[0].Size)
	if err := ObjectReader(ctx, r.Store, key)(data, blocks[0].Position); err != nil {
		return false, false, fmt.Errorf("read %s: %w", key, err)
	}
	for b, rest, err := batch.Next(data); err == nil; b, rest, err = batch.Next(rest) {
		if b.BaseOffset() <= last && last <= b.LastOffset() && b.Count() > 0 {
			marker, _ := producers.MarkerOf(b)
			// The markers that a repair writes have no identity (batch.Marker.Identity). Such a
			// marker does not cover the offset, because it may stand in the place of a lost record.
			return marker == nil || marker.HasIdentity, bytes.HasPrefix(b, header), nil
		}
	}
	return false, false, nil // a repair has dropped that offset from the stored log
}

// replacedSuffix ends the name of a copy of a segment that a recovery has replaced. No release reads
// such a file.
const replacedSuffix = ".replaced.saved"

// saveReplaced copies a segment to its name with replacedSuffix. Renaming the segment instead would
// leave the old manifest without its file, if the restore stopped before it wrote the new one.
//
// The copy appears by a rename, so it is complete if it exists. A repetition writes the same bytes,
// because the segment is closed and all brokers are stopped.
func saveReplaced(dir vfs.Dir, name string) error {
	temporary := name + replacedSuffix + ".tmp"
	err := logdir.NilIfGone(dir.Remove(temporary))
	if err == nil {
		err = copyWithin(dir, name, temporary)
	}
	if err == nil {
		err = dir.Rename(temporary, name+replacedSuffix)
	}
	if err == nil {
		err = dir.Sync()
	}
	if err != nil {
		_ = dir.Remove(temporary) // frees the space; a repetition removes it too
		return &logdir.StorageError{Op: "save a copy of", Path: dir.Path() + "/" + name, Err: err}
	}
	return nil
}

func copyWithin(dir vfs.Dir, from, to string) error {
	source, err := logdir.OpenDirect(dir, from)
	if err != nil {
		return err
	}
	defer source.Close()
	size, err := source.Size()
	if err != nil {
		return err
	}
	target, err := dir.Create(to)
	if err != nil {
		return err
	}
	target = vfs.SyncInPieces(target)
	buffer := make([]byte, min(size+1, segment.ReadChunk)) // CopyBuffer refuses an empty one
	_, err = io.CopyBuffer(io.NewOffsetWriter(target, 0), io.NewSectionReader(source, 0, size), buffer)
	if err == nil {
		err = target.Sync()
	}
	return errors.Join(err, target.Close())
}

// listReplaced returns the names of the copies that exist, and of those that the segments will get.
func listReplaced(dir vfs.Dir, segments []string) (names []string, _ error) {
	entries, err := dir.List()
	if err != nil {
		return nil, &logdir.StorageError{Op: "list", Path: dir.Path(), Err: err}
	}
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name, replacedSuffix) {
			names = append(names, entry.Name)
		}
	}
	for _, name := range segments {
		names = append(names, name+replacedSuffix)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}
