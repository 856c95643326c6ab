package recovery

// This file carries out a repairPlan. Each source either keeps its file, or is rewritten from its
// parts. A part is a series of intact batches in the old file, or one batch that the plan has in
// memory. The repaired log ends with a first segment of the new leader, and gets a new manifest.

import (
	"context"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// RepairGeneration is the generation in the names of a repair's files. Compactions of the same
// leadership use higher ones.
const RepairGeneration = 1

// repair finishes the takeover from step 3 on, unless the log is sound. Damaged segments and the tail
// become compacted files, which may have gaps.
//
// The repair takes effect with the manifest of step 5. Until then its files, which have the new
// epoch in their names, are garbage, and the old files stay. So an interrupted repair can begin
// anew.
func (t *Takeover) repair(ctx context.Context, dir vfs.Dir, o Options) error {
	r, err := planRepair(ctx, dir, o, t.Claim)
	if err != nil {
		return err
	}
	t.Repaired = &r.report
	if len(r.report.Findings) == 0 {
		return nil
	}
	if o.BeforeRepair != nil {
		if err := o.BeforeRepair(ctx, &r.report); err != nil {
			return err
		}
	}
	for _, part := range r.saved {
		if _, err := part.save(dir, o.Volume); err != nil {
			return err
		}
	}
	t.space.volume = o.Volume // makes removeCopy remove the new files if the repair fails
	m := &manifest.Manifest{Epoch: t.Claim.Epoch, LogStart: r.old.LogStart, Remote: r.old.Remote, Modified: r.old.Modified, Aborted: segment.AbortedSums{}}
	// The new manifest begins without files, and placeSource adds them in order. The chain will
	// begin at this offset, so it must include both the local start and the first file's base.
	m.OwnFirst = min(m.FirstLocal(), r.sources[0].base)
	m.LogID = r.old.LogID
	for _, source := range r.sources {
		s := r.segmentOf(source)
		if source.end <= source.base { // it covers no offset
			continue
		}
		if source.rewrite {
			s = segment.NewCompacted(dir, source.base, m.Epoch, RepairGeneration, segment.FileMissing)
			if err := r.rewrite(ctx, source, s, o.Volume); err != nil {
				return err
			}
		} else {
			// The index file stays as it is. m.Aborted.Add needs the entries for their checksum.
			s.Aborted.Recent = source.aborted
		}
		m.Aborted.Add([]*segment.Segment{s}, source.end)
		placeSource(m, s.Log.Name, source)
	}
	if len(m.Compacted) > 0 {
		// A rewrite removes no replaced keys, so Cleaned must not rise. It also must not
		// exceed the end of the compacted files.
		m.Cleaned = min(r.old.Cleaned, m.Compacted[len(m.Compacted)-1].End)
	}
	t.Manifest = m
	if err := t.closeRepaired(dir, r); err != nil {
		return err
	}
	return t.commit(ctx, dir, o, r.names)
}

// placeSource adds the next file of the log to m.
//
// m.Chain has one entry for each earlier epoch whose segments are in the log, and m.OwnFirst is the
// offset at which the new leader's epoch follows them. These ranges must leave no gap, although
// compacted files are listed apart, in m.Compacted. So only an uncompacted segment advances
// OwnFirst, and a new entry begins there. An entry thus also spans the compacted files before it,
// and the new leader's epoch spans those after the last entry. For example:
//
//	source                         added to m                 OwnFirst afterwards
//	[0, 100), rewritten            compacted file             0
//	[100, 200) of epoch 3, kept    chain entry [0, 200)       200
//	[200, 300), rewritten          compacted file             200
//	[300, 400) of epoch 5, kept    chain entry [200, 400)     400
//	[400, 450), the tail           compacted file             400
//
// closeRepaired then begins the new leader's first segment at 450.
func placeSource(m *manifest.Manifest, name logdir.SegmentName, source *repairSource) {
	if name.Generation > 0 { // a compacted file
		m.Compacted = append(m.Compacted, manifest.CompactedFile{Base: source.base, End: source.end, Epoch: name.Epoch, Generation: name.Generation, IndexState: source.counts})
		return
	}
	if n := len(m.Chain); n == 0 || m.Chain[n-1].Epoch != name.Epoch {
		m.Chain = append(m.Chain, manifest.ChainEntry{Epoch: name.Epoch, First: m.OwnFirst})
	}
	entry := &m.Chain[len(m.Chain)-1]
	entry.End = source.end
	entry.LastSegment = source.base
	entry.IndexState = source.counts
	m.OwnFirst = source.end
}

// rewrite writes the parts of a source to s, with new indexes. It syncs the files, but not the
// directory. It adds them to the listing r.names, from which commit builds the log's segments.
func (r *repairPlan) rewrite(ctx context.Context, source *repairSource, s *segment.Segment, v *volume.Volume) error {
	defer s.Close()
	file, err := s.Log.Acquire()
	if err != nil {
		return s.WrapError("make segment", err)
	}
	defer s.Log.Release()
	pieces := &pace.Writer{File: file, Pieces: &v.Bandwidth.WritePieces}
	out := segment.Writer{Segment: s, File: pieces, Space: v, Essential: true, IndexInterval: r.config.IndexInterval}
	old := r.segmentOf(source)
	defer old.Close()
	for _, part := range source.parts {
		if part.batch != nil {
			err = out.Add(part.batch)
		} else {
			err = rereadPart(ctx, old, part, out.Add)
		}
		if err != nil {
			return err
		}
	}
	s.Aborted.Recent = slices.Clone(source.aborted)
	if err := out.Finish(source.end); err != nil {
		return err
	}
	source.counts = s.Index.Counts()
	source.counts.ValidBytes = s.Size
	source.counts.AbortedEntries = s.Aborted.Count()
	for _, file := range s.Files() {
		if at, listed := r.names.Find(file.Name); !listed && !file.Missing() {
			r.names.Segments = slices.Insert(r.names.Segments, at, file.Name)
		}
	}
	return nil
}

// rereadPart visits the batches of a part, which the scan has found intact, from the old file.
func rereadPart(ctx context.Context, s *segment.Segment, part repairPart, visit func(batch.Batch) error) error {
	file, err := s.Log.Acquire()
	if err != nil {
		return s.WrapError("open segment", err)
	}
	defer s.Log.Release()
	reader := salvageReader{file: file, size: part.position + part.size}
	const afterGap = false // the batches of a part are consecutive
	for at := part.position; at < reader.size; {
		header, err := reader.view(at, batch.HeaderSize)
		var b batch.Batch
		if err == nil && segment.BatchSize(header) >= batch.HeaderSize && at+segment.BatchSize(header) <= reader.size {
			b, err = reader.intact(at, segment.BatchSize(header), afterGap)
		}
		switch {
		case err != nil:
			return s.WrapError("read segment", err)
		case b == nil:
			return s.Corrupt(at, "the batch has changed during the repair")
		case ctx.Err() != nil:
			return context.Cause(ctx)
		}
		if err := visit(b); err != nil {
			return err
		}
		at += int64(len(b))
	}
	return nil
}

// firstOwnOffset is for a repair that rebuilds a lost manifest. It returns the offset at which the
// batches of that manifest's epoch begin, or the log end if there are none.
//
// If the log is a clone or a promoted mirror, the batches below that offset may come from another
// log, and their producers may begin anew in this one. Only the lost manifest knew whether that is so.
func (r *repairPlan) firstOwnOffset() int64 {
	for _, e := range r.epochs {
		if e.Epoch >= r.old.Epoch {
			return e.First
		}
	}
	return r.next
}

// closeRepaired ends the repaired log. It writes the new leader's first segment, and completes
// t.Manifest with a recovery point at the end of that segment.
//
// The segment begins with an empty batch. Otherwise the log could end in a gap, and a consumer
// would wait in that gap. An abort marker follows for each producer in r.finalAborts.
func (t *Takeover) closeRepaired(dir vfs.Dir, r *repairPlan) error {
	m := t.Manifest
	scanned := &r.scanned
	if r.rebuilt { // the old manifest was lost or damaged
		scanned.producers.DoubtBelow(r.firstOwnOffset())
	}
	if r.rebuilt && r.config.Compact { // compaction may have removed a producer's last batches
		scanned.producers.Unconfirm()
	}
	// A retry of a lost batch must be refused, and not acknowledged as a duplicate.
	for _, lost := range r.report.Lost {
		scanned.producers.MarkLost(lost.First, lost.Last)
	}
	t.Tail = newTail(&manifest.Manifest{RecoveryPoint: r.next, LeaderEpochs: r.epochs, Producers: scanned.producers.Snapshot()}, m.Epoch, r.config, scanned.seen)
	r.mirror.Seal() // the batches below take offsets of the log that a mirror copies
	m.Mirror = r.mirror
	t.Tail.Mirror = r.mirror
	batches, err := emptyBatch(r.next, m.Epoch, scanned.seen)
	if err != nil {
		return err
	}
	for i, id := range r.finalAborts {
		offset := r.next + 1 + int64(i)
		batches = append(batches, scanned.newAbort(scanned.producer(id), offset, m.Epoch)...)
	}
	if err := t.Tail.append(dir, batches); err != nil {
		return err
	}
	s := t.Tail.Last()
	if err := s.FinishIndexes(t.Tail.End); err != nil {
		return err
	}
	m.RecoveryPoint = t.Tail.End
	m.RecoverySegment = s.Base
	m.Recovery = s.Index.Counts()
	m.Recovery.ValidBytes = s.Size
	m.Recovery.AbortedEntries = s.Aborted.Count()
	m.LeaderEpochs = t.Tail.Epochs.Trim(m.LogStart)
	m.SetTailEpochs(t.Tail.Epochs, t.Tail.End)
	m.Producers = t.Tail.Producers.Snapshot()
	m.Aborted.Add(t.Tail.segments, t.Tail.End)
	if err := m.Validate(); err != nil {
		return &logdir.CorruptionError{Dir: dir.Path(), File: logdir.ManifestName(m.Epoch), Offset: -1, Cause: "cannot be rebuilt: " + err.Error()}
	}
	return t.Tail.seal(dir)
}

// emptyBatch returns a batch that takes one offset and has no record. timestamp is in ms since
// 1970.
func emptyBatch(offset int64, epoch logdir.Epoch, timestamp int64) (batch.Batch, error) {
	builder := batch.NewBuilder()
	builder.BaseOffset = offset
	builder.LeaderEpoch = int32(epoch)
	builder.Add(timestamp, nil, nil)
	one, err := builder.Build()
	if err != nil {
		return nil, err
	}
	return one.Emptied(nil), nil
}
