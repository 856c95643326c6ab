package recovery

import (
	"context"
	"encoding/binary"
	"errors"
	"io/fs"
	"slices"
	"sort"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/internal/torn"
)

// This file is the part of a repair that reads the batches. It writes nothing, and only fills in
// the repairPlan. In that plan, old is the last manifest, or a substitute if the manifest is lost,
// in which case rebuilt is set.
//
// A source (repairSource) should have the offsets from base to below end, in the bytes of its file
// between the positions from and size. Only the last source has an unknown end (segment.OpenEnd).
//
// sourceScan.run reads one source. It passes each intact batch to accept, and the damage between
// two of them to bridge. After the last batch, endSource checks that the source is complete, or
// endLog decides where the log ends.
//
// A repair writes its result as compacted files, which may have gaps, and it may put transaction
// markers of its own at lost offsets. If it is interrupted, those files stay without a manifest that
// names them. The next repair normally ignores them. But if the old manifest is lost, it chooses its
// sources by their names, and may read them. Several cases below keep it from overlooking the losses
// that such a file hides.

const (
	// resumeAbove is the number of offsets that a log skips if its end is unknown. It is more than
	// the records in the 16 MiB that can follow a recovery point, so no offset is used twice. The
	// comments call this skip the jump.
	resumeAbove = 1_000_000_000
	// resumeWithoutFiles is the least offset at which a log continues if no file shows how far it
	// had come. It is above the end of any log, and exact as a JavaScript number.
	resumeWithoutFiles = 1_000_000_000_000_000
)

// sourceScan reads one source of a repair, from one intact batch to the next.
//
// Within the source, repairPlan.next, the offset that is expected next, only rises. Each offset
// that it passes is either accepted with its batch, or given up by skipTo. A source whose batches
// and indexes are all sound keeps its files, unless it is part of the tail. Any other is marked for
// a rewrite.
type sourceScan struct {
	*repairPlan

	source    *repairSource
	file      *salvageReader
	journaled []batch.Batch // repairPlan.journal, split into batches
	indexes   *indexAudit   // nil for a source without durable indexes
	// standIns counts the markers that the scan has just accepted in a row, and that an earlier,
	// interrupted repair may have put in place of lost batches. If a gap follows them, skipTo
	// reports their offsets as lost too. A repair's marker is recognized by its compacted file, and
	// by the lack of the number that coordinators give their markers (batch.Marker.HasIdentity).
	//
	// For example, a repair loses the offsets 10 to 19, puts an abort marker at 10, and is
	// interrupted. The next one reads its file, and finds only 11 to 19 missing. With standIns at 1,
	// it still reports 10 to 19.
	standIns int64
}

// scan reads every source once, and decides what the repair writes.
func (r *repairPlan) scan(ctx context.Context) error {
	if err := r.readTransactionIndexes(); err != nil {
		return err
	}
	var journaled []batch.Batch
	for rest := r.journal.Batches; len(rest) > 0; {
		b, more, err := batch.Next(rest)
		if err != nil {
			break
		}
		journaled = append(journaled, b)
		rest = more
	}
	r.epochs = slices.Clone(r.old.LeaderEpochs)
	for _, source := range r.sources {
		if source.tail && source.base == r.old.RecoveryPoint && !r.rebuilt {
			// The manifest has the producers' state at this offset, complete even if earlier
			// batches are lost.
			r.scanned.resume(r.old)
		}
		r.next = source.base
		if err := (&sourceScan{repairPlan: r, source: source, journaled: journaled}).run(ctx); err != nil {
			return err
		}
	}
	r.decideTransactions()
	return nil
}

// decideNextOffset follows the scan. dryRun is the report that has led to this repair, or nil.
func (r *repairPlan) decideNextOffset(dryRun *Repair) {
	// The leader's handover can heal what the dry run has found, as by writing a lost manifest. The
	// repair still ends the log as predicted, unless that would seal a mirror for nothing.
	if len(r.report.Findings) == 0 && dryRun != nil && !r.mirror.Following() {
		r.report.Findings = dryRun.Findings
	}
	r.report.NextOffset = r.next
	if len(r.report.Findings) > 0 {
		// closeRepaired appends an empty batch and these abort markers.
		r.report.NextOffset += 1 + int64(len(r.finalAborts))
	}
}

// run accepts each intact batch of the source, and bridges the damage between them.
func (s *sourceScan) run(ctx context.Context) error {
	source := s.source
	file, size, err := logdir.OpenSized(s.dir, source.name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if file != nil {
		defer file.Close()
	}
	s.file = &salvageReader{file: file, size: min(size, source.size), end: source.end, compacted: source.name.Generation > 0}
	s.indexes, err = s.auditIndexes()
	if err != nil {
		return err
	}
	truncated := source.size != unbounded && size < source.size
	source.rewrite = source.tail || file == nil || truncated
	position := source.from
	for source.end == segment.OpenEnd || s.next < source.end {
		found, b, err := s.file.next(ctx, position, s.next)
		if err != nil {
			return &logdir.StorageError{Op: "read segment", Path: s.dir.Path() + "/" + source.name.String(), Err: err}
		}
		if b == nil {
			break
		}
		if found > position {
			b = slices.Clone(b) // it points into the reader's window
			if err := s.bridge(position, found, b.BaseOffset()); err != nil {
				return err
			}
		}
		s.accept(b, found)
		position = found + int64(len(b))
	}
	if source.end == segment.OpenEnd {
		err = s.endLog(position, size)
	} else {
		err = s.endSource(position, size)
	}
	source.counts.ValidBytes = position
	s.judgeIndexes()
	return err
}

// endSource handles what is missing after the last intact batch of a source that is not the last.
// position is the byte after that batch, and size is that of the file.
func (s *sourceScan) endSource(position, size int64) error {
	// whole says that the file exists, is not truncated, and has no bytes that count after position.
	whole := s.file.file != nil && position == s.file.size && (s.source.size == unbounded || size >= s.source.size)
	switch {
	case s.file.compacted && whole && (!s.rebuilt || s.config.Compact):
		// Nothing is lost: an undamaged compacted file may end below the source's end. This case is
		// not taken if the manifest is lost and the topic is not compacted. The missing offsets may
		// then have been in a file that is gone, so the next case reports them.
	case s.next < s.source.end:
		return s.bridge(position, max(s.file.size, position), s.source.end)
	case !whole && !s.source.tail && !s.rebuilt:
		// Without a manifest, further bytes are no damage: they may be a tail that a takeover has
		// copied, which stays in the old file.
		s.damagedf(s.source.name.String(), position, "the file does not end after its last batch")
		s.source.rewrite = true
	}
	return nil
}

// endLog decides where the log ends. position is the byte after the last intact batch of the last
// source, and size is that of its file.
//
// The log first continues with the journal's batches. It may still fall short of the proven end,
// which is the higher of the journal's end and the offset that the manifest calls Synced. The
// question is then whether offsets beyond those that are known can have been acknowledged. If so,
// the end is unknown, and the log jumps. The answer depends on the bytes after the last batch:
//
//	bytes                           proven end           the log ends
//	none, zeros or a torn write     reached              after the last batch, without a loss
//	only one damaged batch, with a  Synced reached with  after that batch or at the journal's
//	credible count of records       that batch           end, whichever is higher
//	any other damaged batch         any                  with the jump
//	any other bytes but zeros       not reached          with the jump
//	none or zeros                   Synced not reached   with the jump
//	none or zeros                   only Synced reached  at the journal's end
//
// The log also jumps if an earlier step has set EndUnknown, or if the file ends before the recovery
// point while records below that point are needed.
//
// An end that is known from outside of the directory counts as Synced. If it is exact, the log never
// jumps. A dry run beside a leader therefore predicts the end that the repair finds after that
// leader's handover, although the handover moves the recovery point.
func (s *sourceScan) endLog(position, size int64) error {
	name := s.source.name.String()
	dead := s.old.RecoveryPoint <= s.old.FirstLocal() // no record below the recovery point is needed
	if size < s.source.from && !dead {
		s.damagedf(name, size, "the file ends before the recovery point, and may have held later records")
		s.report.EndUnknown = true
	}
	var rest []byte
	if position < size {
		var err error
		if rest, err = readRest(s.dir, s.source.name, position); err != nil {
			return err
		}
	}
	for b := s.journaledAt(s.next); b != nil; b = s.journaledAt(s.next) {
		s.accept(b, notInFile)
		position += int64(len(b))
		rest = rest[min(len(b), len(rest)):]
	}
	synced := max(s.old.Synced, s.reached)
	end := max(s.next, s.journal.End, synced) // the log is known to have reached this offset
	used := int64(len(torn.TrimZeros(rest)))  // bytes after the last intact batch
	// cause is empty unless rest begins with a whole batch that is damaged and not torn.
	damagedSize, cause := damagedBatch(rest, position, s.next, s.old)
	b := batch.Batch(rest)
	// The number of records is credible if two fields of the header agree on it.
	oneBatch := cause != "" && used <= damagedSize && b.Count() > 0 && b.Count() == b.LastOffsetDelta()+1
	switch {
	case oneBatch && s.next+int64(b.Count()) >= synced:
		used = damagedSize
		end = max(end, s.next+int64(b.Count()))
	case cause != "", end > s.next && used > 0:
		// The bytes after the last intact batch are damaged, and do not show how many offsets they
		// held.
		s.report.EndUnknown = true
	case end > s.next && synced > s.next:
		// The file ends below an offset that was synced in it, so it has been cut short. Synced is
		// only a lower bound, and later commits may be missing too.
		s.report.EndUnknown = true
	}
	if s.rebuilt {
		// Only the manifest knew the last segment, so later ones may be lost with it. But in a log that
		// reaches its stored end, nothing suggests a lost marker. Aborting its open transactions would
		// undo those whose commit is decided already.
		s.jumpIsPrecaution = !s.report.EndUnknown && s.reached > 0 && end == s.next
		s.report.EndUnknown = true
	}
	if s.exact {
		s.report.EndUnknown = false
	}
	if s.report.EndUnknown {
		end += resumeAbove
	}
	s.source.end = end
	if end > s.next {
		return s.bridge(position, position+used, end)
	}
	if used > 0 && len(s.report.Findings) > 0 {
		// These bytes are a torn write, which is no damage. A repair without a finding continues as a
		// normal takeover, which saves nothing.
		s.save(FilePart{name, position, used})
	}
	return nil
}

// journaledFrom returns the journal's batches that begin at offset or later.
func (s *sourceScan) journaledFrom(offset int64) []batch.Batch {
	return s.journaled[sort.Search(len(s.journaled), func(i int) bool { return s.journaled[i].BaseOffset() >= offset }):]
}

func (s *sourceScan) journaledAt(offset int64) batch.Batch {
	if rest := s.journaledFrom(offset); len(rest) > 0 && rest[0].BaseOffset() == offset {
		return rest[0]
	}
	return nil
}

// bridge advances to the offset end, where the file has no intact batch between the positions from
// and to. It takes what it can from the journal, or by mending the bytes, and gives up the rest.
func (s *sourceScan) bridge(from, to, end int64) error {
	s.source.rewrite = true
	part := FilePart{s.source.name.String(), from, to - from}
	first := s.next
	lossesBefore := len(s.report.Lost)
	var data []byte
	if part.Size > 0 && part.Size <= maxExamined {
		var err error
		if data, err = part.read(s.dir); err != nil {
			return err
		}
	}
	// The journal is the first choice. It is of no use for a compacted file, because it has the
	// batches as they were before the compaction.
	for _, b := range s.journaledFrom(s.next) {
		if b.LastOffset() >= end || s.file.compacted {
			break
		}
		s.skipTo(b.BaseOffset(), true) // the offsets before b may have had markers
		s.accept(b, notInFile)
	}
	if s.next == end && lossesBefore == len(s.report.Lost) && s.source.tail {
		return nil // no damage: a power cut can leave such a gap, and the journal has filled it
	}
	// The bytes stand for the offsets from first on, so a mended batch fits only if the journal has
	// supplied none of those.
	mended, markerless := mend(data, s.next, end)
	if mended != nil && s.next == first && !s.file.compacted {
		s.accept(mended, notInFile)
	}
	s.skipTo(end, !markerless && !s.jumpIsPrecaution)
	switch {
	case s.file.file == nil && (!s.source.tail || s.source.from > 0):
		// The file should have had batches below the recovery point. The absence of a file that is
		// wholly in the tail is left to the next cases.
		s.damagedf(part.Name, -1, "the file is missing")
	case part.Size > 0:
		s.damagedf(part.Name, from, "%d bytes hold no intact batch", part.Size)
	case lossesBefore < len(s.report.Lost):
		s.damagedf(part.Name, from, "the batches from offset %d on are missing", first)
	}
	if len(torn.TrimZeros(data)) > 0 || part.Size > maxExamined {
		s.save(part)
	}
	return nil
}

// mend tries to restore one batch from damaged bytes that should contain the offsets from first up
// to end. It succeeds if only the base offset, the length or the magic byte is wrong, which the
// checksum does not cover, or if the bytes are a control batch with one wrong bit. Otherwise mended
// is nil, and markerless reports whether the bytes are known to be one batch that is not a marker.
func mend(data []byte, first, end int64) (mended batch.Batch, markerless bool) {
	if len(data) < batch.HeaderSize {
		return nil, false
	}
	b := batch.Batch(slices.Clone(data))
	single := segment.BatchSize(b) == int64(len(b)) // by its stored length, data is exactly one batch
	b.SetBaseOffset(first)
	b[segment.MagicAt] = segment.Magic
	binary.BigEndian.PutUint32(b[segment.LengthAt:], uint32(len(b)-segment.LengthOverhead))
	if b.ValidCRC() && b.LastOffset() < end {
		return b, false
	}
	if len(b) > producers.MaxMarkerSize {
		return nil, single
	}
	// The bytes are few enough to be a marker. In so few, it is very unlikely that other damage looks
	// like one wrong bit.
	bit, found := torn.WrongBit(b[checksumFrom:], b.CRC())
	switch {
	case !found:
		return nil, false
	case bit < 0:
		binary.BigEndian.PutUint32(b[checksumAt:], checksumOf(b)) // the wrong bit is in the checksum
	default:
		b[checksumFrom+bit/8] ^= 1 << (bit % 8)
	}
	if !b.Control() {
		return nil, true
	}
	return b, false
}

// skipTo gives up the offsets from s.next up to end, and reports them as lost. mayHoldMarkers is
// false if they are known to have had no transaction marker.
func (s *sourceScan) skipTo(end int64, mayHoldMarkers bool) {
	if s.next >= end {
		return
	}
	last := end - 1
	if s.report.EndUnknown && s.source == s.sources[len(s.sources)-1] && end == s.source.end {
		// This is the last gap of the log, to whose end endLog has added the jump. The offsets of the
		// jump never had records, so they are not reported as lost.
		last -= resumeAbove
	}
	if first := max(s.next-s.standIns, s.old.FirstLocal()); first <= last {
		s.report.Lost = append(s.report.Lost, OffsetRange{first, last})
	}
	if mayHoldMarkers {
		s.restoreAborts(end)
		s.scanned.noteGap(s.source, s.next, end)
	}
	s.next = end
	// An entry of a transaction index can be checked only against a log without gaps, which begins
	// again here.
	s.scanned.dense = end
	s.standIns = 0
}

// restoreAborts puts back the lost abort markers below end that the source's transaction index
// lists. It drops an index (source.stored) that no checksum has verified, because a log with a gap
// cannot confirm it.
func (s *sourceScan) restoreAborts(end int64) {
	if s.source.trust != segment.ChecksumVerified {
		s.source.stored = nil
	}
	for _, a := range s.source.stored {
		if a.LastOffset >= s.next && a.LastOffset < end {
			s.scanned.noteGap(s.source, s.next, a.LastOffset)
			s.accept(s.scanned.newAbort(s.scanned.producer(a.ProducerID), a.LastOffset, logdir.NoEpoch), notInFile)
		}
	}
}

// notInFile is the position of a batch that cannot be copied from the source's file as it is.
const notInFile = -1

// accept adds a batch to the repaired log. position is where the source's file has it, or
// notInFile.
func (s *sourceScan) accept(b batch.Batch, position int64) {
	if position >= 0 {
		s.indexes.pass(b, position)
	}
	if epoch := s.epochOf(b); epoch != logdir.Epoch(b.LeaderEpoch()) {
		if position >= 0 {
			s.damagedf(s.source.name.String(), position, "the batch at offset %d has leader epoch %d, not %d", b.BaseOffset(), b.LeaderEpoch(), epoch)
		}
		b = slices.Clone(b)
		position = notInFile
		b.SetLeaderEpoch(int32(epoch))
	}
	if marker, _ := producers.MarkerOf(b); s.rebuilt && s.file.compacted && marker != nil && !marker.HasIdentity {
		s.standIns++
	} else {
		s.standIns = 0
	}
	mayChange := s.scanned.noteBatch(s.source, b)
	s.epochs = s.epochs.Note(logdir.Epoch(b.LeaderEpoch()), b.BaseOffset())
	s.next = b.LastOffset() + 1
	s.mirror.Note(b)
	s.noteCommit(b)
	// The parts say where the rewritten file gets its bytes: from a batch in memory, or from a
	// range of the old file, which grows while batches are adjacent.
	parts := s.source.parts
	switch n := len(parts); {
	case position < 0:
		s.source.put(b)
	case mayChange: // a marker that the repair may yet turn into an abort; see placeAborts
		s.source.parts = append(parts, repairPart{offset: b.BaseOffset(), batch: slices.Clone(b)})
	case n > 0 && parts[n-1].batch == nil && parts[n-1].position+parts[n-1].size == position:
		parts[n-1].size += int64(len(b))
	default:
		s.source.parts = append(parts, repairPart{offset: b.BaseOffset(), position: position, size: int64(len(b))})
	}
}

// epochOf returns the leader epoch that a batch must have. No checksum covers that field, so it can
// be wrong in an intact batch. The manifest decides, as far as it knows. Elsewhere the
// batch's own epoch counts, unless it is impossible or lower than that of the batches before it.
func (s *sourceScan) epochOf(b batch.Batch) logdir.Epoch {
	known := s.epochs.At(b.LastOffset())
	if known != logdir.NoEpoch && b.LastOffset() < s.old.RecoveryPoint {
		return known
	}
	if inTail := s.old.TailEpochs.At(b.BaseOffset()); inTail != logdir.NoEpoch {
		return inTail
	}
	if !s.old.AllowsEpoch(b) {
		return max(known, 0)
	}
	return max(known, logdir.Epoch(b.LeaderEpoch()))
}
