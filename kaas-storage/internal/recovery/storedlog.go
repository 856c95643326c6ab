package recovery

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/object"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// This file lets a repair use the remote store. Each remote segment is an object, which holds its
// batches, an index, and a manifest as of its end. The first functions read those.
//
// If the local manifest is lost, ReadStoredLog reads the stored log before the repair begins, and
// attachStoredLog joins it to the local files before the scan. After the scan of any repair,
// useRemoteCopies replaces lost local records with their remote copies. In a repairPlan, rebuilt
// means that the manifest is lost, and old is then a substitute that these functions fill in.
//
// Their result is a manifest.TierView, which divides the offsets like this:
//
//	LogStart           RemoteEnd                  NextUpload
//	|------------------|--------------------------|------------>
//	| read from store  | local, and also uploaded | local only
//
// RemoteEnd is LocalStart, where the local files begin, or Repaired if that is higher. The runs
// list the remote segments up to NextUpload.
//
// For example, the manifest is lost, and the stored log has the offsets 0 to 299:
//
//	local files                  objects            LogStart  LocalStart  Repaired  lost
//	from 200                     all                0         200         -         none
//	from 200, 250-259 damaged    all                0         200         260       none
//	from 400                     all                0         300         -         300-399
//	from 200                     0-99 have expired  100       200         -         none
//	from 200                     0-99 are missing   100       200         -         0-99

// ObjectData lets a partition be rebuilt from its newest object.
type ObjectData struct {
	Description string          `json:"description"`
	Manifest    json.RawMessage `json:"manifest"` // of a log without files that ends with the object
}

// newestSegment returns the segment to recover from: the last one that the latest leader has
// uploaded. segments must not be empty.
func newestSegment(segments []manifest.RemoteSegment) manifest.RemoteSegment {
	return slices.MaxFunc(segments, func(a, b manifest.RemoteSegment) int {
		return cmp.Or(cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.End, b.End))
	})
}

// ReadObjectData returns RemoteConfig.Description and the manifest as of the end of a segment.
func ReadObjectData(ctx context.Context, store remote.Store, prefix string, s manifest.RemoteSegment) (description string, m *manifest.Manifest, err error) {
	key := prefix + s.String()
	var recovery ObjectData
	data, err := object.ReadRecovery(ObjectReader(ctx, store, key), s.Size)
	if err == nil {
		err = json.Unmarshal(data, &recovery)
	}
	if err == nil {
		m, err = manifest.Decode(recovery.Manifest)
	}
	if err == nil && (!m.Contains(s.RemoteKey) || m.FirstLocal() != s.End) {
		err = fmt.Errorf("%w: it belongs to another key", object.ErrDamaged)
	}
	if err != nil {
		return "", nil, fmt.Errorf("read recovery data of %s: %w", key, err)
	}
	return recovery.Description, m, nil
}

func readObjectIndex(ctx context.Context, store remote.Store, prefix string, s manifest.RemoteSegment) (*object.Index, error) {
	key := prefix + s.String()
	index, err := object.ReadIndex(ObjectReader(ctx, store, key), s.Size)
	if err != nil {
		return nil, fmt.Errorf("read index of %s: %w", key, err)
	}
	return index, nil
}

// unfinishedAborts returns, as open, the aborted transactions whose markers are past the end of an
// object. A log that continues there needs new markers for them, or consumers would skip their
// producers' next records. The index lists every abort, so all other transactions were committed.
func unfinishedAborts(index *object.Index) (open []producers.Producer) {
	for _, a := range index.Aborted {
		if a.LastOffset >= index.End() {
			open = append(open, producerWithTransaction(a.ProducerID, a.FirstOffset))
		}
	}
	return open
}

func producerWithTransaction(id, first int64) producers.Producer {
	state := producers.NoTransaction
	state.Start = first
	return producers.Producer{ID: id, Transaction: &state}
}

// ObjectReader returns a function that fills a buffer from a position of an object.
func ObjectReader(ctx context.Context, store remote.Store, key string) func([]byte, int64) error {
	return func(p []byte, position int64) error {
		return remote.ReadAt(ctx, store, key, p, position)
	}
}

// storedLog is what the remote store knows of a log whose manifest is lost. A manifest that was
// rebuilt from the files alone would begin after the remote segments, and they would be deleted.
type storedLog struct {
	segments []manifest.RemoteSegment
	manifest *manifest.Manifest // of the newest segment; nil without segments
	index    *object.Index      // of the newest segment
	skipped  []OffsetRange      // offsets at the log start whose objects are missing
}

// ManifestLost reports whether a repair would have to rebuild the manifest.
func ManifestLost(dir vfs.Dir) (bool, error) {
	plan := &repairPlan{dir: dir}
	err := plan.readManifest()
	return plan.rebuilt, err
}

// ReadStoredLog adds to o what the store knows of a log whose manifest is lost. If the store has no
// segment of the log and mayBeWrongStore reports true, o stays without that knowledge, and the
// repair of a log that may be tiered fails.
func (o *Options) ReadStoredLog(ctx context.Context, store remote.Store, prefix string, mayBeWrongStore func() bool) error {
	segments, err := manifest.ListRemoteSegments(ctx, store, prefix)
	o.stored = &storedLog{segments: segments}
	if len(segments) == 0 && mayBeWrongStore() {
		o.stored = nil
	}
	if len(segments) > 0 {
		newest := newestSegment(segments)
		// The epochs of the store must not be used again, even if no local file shows them.
		o.MinEpoch = max(o.MinEpoch, newest.Epoch+1)
		_, o.stored.manifest, err = ReadObjectData(ctx, store, prefix, newest)
		if err == nil {
			o.stored.index, err = readObjectIndex(ctx, store, prefix, newest)
		}
	}
	return err
}

// attachStoredLog gives the substitute manifest the remote segments that precede the sources.
// guessSources has found those sources from the names of the local files. There is always at least
// one, because it adds an empty source if no file is left.
func (r *repairPlan) attachStoredLog(ctx context.Context, o Options) error {
	if o.stored == nil && o.MayBeTiered {
		return fmt.Errorf("%w: the manifest is lost, and only a broker that owns the remote store can rebuild it", logdir.ErrRemote)
	}
	if o.stored == nil || o.stored.manifest == nil {
		return nil
	}
	v, err := r.sharedTiers(ctx, o.stored)
	if err != nil {
		return err
	}
	// Only the lost manifest knew which objects are garbage, and which are the only copy of their
	// records. Objects of the epochs below Adopted are kept until the log start has passed them.
	v.Adopted = max(v.Adopted, o.stored.manifest.Epoch+1)
	if next, end := r.sources[0], v.NextUpload(); next.base > end {
		// Neither tier has the offsets in between. A source without a file stands for them, so that
		// the scan reports them as lost.
		name := logdir.SegmentName{Base: end, Epoch: next.name.Epoch, Suffix: logdir.LogSuffix}
		r.sources = slices.Insert(r.sources, 0, &repairSource{name: name, base: end, end: next.base, size: unbounded, counts: segment.Uncounted()})
		r.unfinished = unfinishedAborts(o.stored.index)
	}
	v.LocalStart = r.sources[0].base
	// The stored manifest is as old as the last upload, and retention may have deleted objects
	// since.
	v.LogStart = max(v.LogStart, min(o.stored.manifest.ExpiredEnd(o.stored.segments), v.LocalStart))
	// Objects may also be missing at the log start without proof that they have expired. Reads must
	// not begin there, so their offsets are skipped, and reported as lost.
	if first := o.stored.manifest.FirstStored(o.stored.segments, v.LocalStart); v.LogStart < min(first, v.LocalStart) {
		o.stored.skipped = []OffsetRange{{v.LogStart, first - 1}}
		v.LogStart = first
	}
	r.sources = slices.DeleteFunc(r.sources, func(s *repairSource) bool { return s.end != segment.OpenEnd && s.end <= v.LogStart })
	r.old.SetTiers(v)
	r.old.LeaderEpochs = o.stored.manifest.LeaderEpochs.Below(v.LocalStart)
	// Uploaded records were durable, so a log that ends before them is damaged, not torn.
	r.old.Synced = max(r.old.Synced, v.NextUpload())
	return nil
}

// sharedTiers returns the part of the stored log that the local batches do not contradict. After a
// restore, the newest object can be from a history that was abandoned. For example, epoch 4 has
// uploaded the offsets 200 to 299, the log was restored to offset 200, and epoch 6 has written
// other records there. The stored log then stays only below 200.
//
// An epoch has only one writer, so two logs are equal up to a batch that has the same offsets and
// epoch in both. Such a batch therefore overrules all earlier ones that disagree.
func (r *repairPlan) sharedTiers(ctx context.Context, stored *storedLog) (manifest.TierView, error) {
	m := stored.manifest
	v := m.Tiers()
	first := r.sources[0].base
	// These are the ends of the last local batches that agree, and that disagree, with the stored
	// epochs.
	equalEnd, differentEnd := first, first
	err := r.eachIntactBatch(ctx, func(b batch.Batch) {
		switch epoch, known := logdir.Epoch(b.LeaderEpoch()), m.LeaderEpochs.At(b.LastOffset()); {
		case b.BaseOffset() >= v.NextUpload(), !r.old.AllowsEpoch(b):
			// The batch proves nothing: it is past the stored log, or its epoch is damaged.
		case epoch > m.Epoch, known != logdir.NoEpoch && known != epoch:
			differentEnd = max(differentEnd, b.LastOffset()+1)
		default:
			equalEnd = max(equalEnd, b.LastOffset()+1)
		}
	})
	switch {
	case differentEnd <= equalEnd:
		// No batch disagrees after the last one that agrees, so the whole stored log stays.
	case v.LogStart > first:
		// The logs differ, and the stored one begins after the local files do. None of it stays.
		v.LogStart = first
		v.Runs = nil
	default:
		// The logs differ, so the stored one stays only up to the last batch that agrees.
		v.Cut(equalEnd, stored.segments)
	}
	return v, err
}

// eachIntactBatch visits the batches of the journal and of the sources, which may overlap.
func (r *repairPlan) eachIntactBatch(ctx context.Context, visit func(batch.Batch)) error {
	for b, rest, err := batch.Next(r.journal.Batches); err == nil; b, rest, err = batch.Next(rest) {
		visit(b)
	}
	for _, source := range r.sources {
		if err := source.eachIntactBatch(ctx, r.dir, visit); err != nil {
			return err
		}
	}
	return nil
}

func (s *repairSource) eachIntactBatch(ctx context.Context, dir vfs.Dir, visit func(batch.Batch)) error {
	file, size, err := logdir.OpenSized(dir, s.name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer file.Close()
	reader := salvageReader{file: file, size: size, end: s.end, compacted: s.name.Generation > 0}
	position, offset := s.from, s.base
	for {
		found, b, err := reader.next(ctx, position, offset)
		if err != nil {
			return &logdir.StorageError{Op: "read segment", Path: dir.Path() + "/" + s.name.String(), Err: err}
		}
		if b == nil {
			return nil
		}
		visit(b)
		position = found + int64(len(b))
		offset = b.LastOffset() + 1
	}
}

// useRemoteCopies follows the scan. It removes the offsets that the remote store still has from
// Repair.Lost, and raises RemoteState.Repaired, so that reads take them from the store. Repaired is
// a single offset, so the intact local records below it are then read from the store too.
func (r *repairPlan) useRemoteCopies(o Options) {
	stored := o.stored // It is set only if the manifest is rebuilt.
	v := r.old.Tiers()
	if !v.InUse {
		return
	}
	tiered := v.NextUpload() // the store has the offsets below this one
	// Reads below Repaired use only the store, so Repaired must not pass a missing object.
	if r.rebuilt {
		if gaps := r.old.MissingRemote(stored.segments, v.FirstLocal(), tiered); len(gaps) > 0 {
			tiered = gaps[0][0]
		}
	}
	for i := range r.report.Lost {
		if lost := &r.report.Lost[i]; lost.First < tiered && !o.DropsRemote {
			lost.First = min(lost.Last+1, tiered)
			v.Repaired = max(v.Repaired, lost.First)
		}
	}
	r.report.Lost = slices.DeleteFunc(r.report.Lost, func(lost OffsetRange) bool { return lost.First > lost.Last })
	if r.rebuilt {
		r.report.Lost = slices.Concat(stored.skipped, r.report.Lost)
		v.Repaired = max(v.Repaired, r.rewrittenEnd(tiered))
		// Only the lost manifest knew whether the newest objects are copies of the local files. So
		// the runs keep only the offsets that must be read from the store, and the next upload
		// begins at RemoteEnd.
		v.Cut(v.RemoteEnd(), stored.segments)
	}
	r.old.SetTiers(v)
	r.old.PruneRuns()
}

// rewrittenEnd returns the end of the last compacted file that begins below tiered, but at most
// tiered, or 0 without such a file. An earlier repair may have written that file, and left out
// records that the store still has.
func (r *repairPlan) rewrittenEnd(tiered int64) (end int64) {
	for _, s := range r.sources {
		if s.name.Generation > 0 && s.base < tiered {
			end = min(s.end, tiered)
		}
	}
	return end
}
