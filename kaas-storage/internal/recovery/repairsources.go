package recovery

import (
	"cmp"
	"context"
	"hash/crc32"
	"math"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/internal/torn"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// This file finds what a repair reads. listSources names the sources from the manifest, and
// guessSources from the file names alone if the manifest is lost. A salvageReader then finds the
// intact batches in the file of one source. repairscan.go, called the scan here, decides what to do
// with them.

// repairSource is one file of the log as a repair reads it. The segment of the recovery point can
// be two sources: the part below that point, and the part after it.
type repairSource struct {
	name logdir.SegmentName
	// The source covers the offsets from base up to end. For the last source, end is
	// segment.OpenEnd until the scan has found the end of the log.
	base, end int64
	// Its batches lie at the byte positions from "from" up to size. size is unbounded if the whole
	// file counts.
	from, size int64
	// counts is what the manifest says of the valid bytes and index entries, or segment.Uncounted
	// if the files are valid to their ends.
	counts segment.IndexState
	tail   bool // it follows the recovery point, so it has no durable indexes

	rewrite bool         // the repair replaces the file
	parts   []repairPart // its batches after the repair, ascending by offset

	// stored are the entries of its transaction index, and trust says how far they can be believed:
	//
	//   - segment.ChecksumVerified: they are proven.
	//   - segment.ChecksumUnknown: no checksum covers them.
	//   - segment.ChecksumExpected: the expected proof is lacking, because the index is wrong or
	//     the source is part of the tail. stored is then nil.
	stored []segment.AbortedTransaction
	trust  segment.AbortedTrust
	// aborted are the aborted transactions that its batches show. After the scan, they are what its
	// transaction index must contain.
	aborted []segment.AbortedTransaction
}

// repairPart is either consecutive intact batches in the source's file, or one batch in memory.
type repairPart struct {
	offset         int64  // of its first batch
	position, size int64  // in bytes, of the batches in the file
	batch          []byte // nil if the batches are in the file
}

// unbounded stands for an offset, a size or a count that has no limit.
const unbounded = math.MaxInt64

// listSources names the files that the manifest says there are, whether they exist or not. The
// chain gives only the bounds of each epoch and its last segment, so the other segments are found
// by their file names, and each ends where the next begins.
//
// For example, epoch 3 wrote the segments 0, 100 and 200, and ended at offset 300. Compaction has
// replaced segment 0. Epoch 5 wrote 300, 400 and 500, and its manifest has the recovery point 450:
//
//	offsets     file            bytes that count
//	0 to 100    compacted file  the valid bytes in m.Compacted
//	100 to 200  segment 100     all
//	200 to 300  segment 200     the valid bytes in m.Chain; a dead tail may follow
//	300 to 400  segment 300     all
//	400 to 450  segment 400     those below m.Recovery.ValidBytes
//	450 to 500  segment 400     the rest (tail)
//	from 500    segment 500     all (tail)
//
// A segment can vanish without leaving a name. Its offsets then count as part of the previous
// segment of its epoch, whose file lacks them. If no source covers them, as for segment 100 or 300,
// they get one with a made-up file name.
func (r *repairPlan) listSources() {
	m := r.old
	var found []*repairSource
	for _, c := range m.Compacted {
		name := logdir.SegmentName{Base: c.Base, Epoch: c.Epoch, Generation: c.Generation, Suffix: logdir.LogSuffix}
		found = append(found, &repairSource{name: name, base: c.Base, end: c.End, size: c.ValidBytes, counts: c.IndexState})
	}
	// The manifest's names of transaction indexes reveal a segment even if all of its files are
	// lost.
	byEpoch := map[logdir.Epoch][]logdir.SegmentName{}
	for _, name := range slices.Concat(r.names.Segments, r.old.Aborted.Names()) {
		byEpoch[name.Epoch] = append(byEpoch[name.Epoch], name)
	}
	// m.Chain lists the files of the earlier epochs only. The chain of a successor also has m's own
	// epoch, up to the recovery point. This successor is never written.
	for _, entry := range manifest.Successor(m, m.Epoch+1).Chain {
		bases := basesOfAnyFile(entry, byEpoch[entry.Epoch])
		for i, base := range bases {
			s := &repairSource{name: logdir.SegmentName{Base: base, Epoch: entry.Epoch, Suffix: logdir.LogSuffix}, base: base, end: entry.End, counts: entry.IndexState}
			if i+1 < len(bases) {
				s.end = bases[i+1]
				s.counts = segment.Uncounted()
			}
			// Compacted files take precedence: a segment ends where the next of them begins, and is
			// left out if one has replaced it.
			s.end = m.UntilCompacted(base, s.end)
			s.size = s.counts.ValidBytes
			if s.end > m.FirstLocal() && !m.Replaced(base) {
				found = append(found, s)
			}
		}
	}
	slices.SortFunc(found, func(a, b *repairSource) int { return cmp.Compare(a.base, b.base) })
	next := m.FirstLocal()
	for _, s := range found {
		if s.base > next { // all files of a segment are missing
			name := logdir.SegmentName{Base: next, Epoch: s.name.Epoch, Suffix: logdir.LogSuffix}
			r.sources = append(r.sources, &repairSource{name: name, base: next, end: s.base, size: unbounded, counts: segment.Uncounted()})
		}
		r.sources = append(r.sources, s)
		next = s.end
	}
	r.listTailSources()
}

// listTailSources adds what follows the recovery point: the rest of its segment, and the later
// ones.
func (r *repairPlan) listTailSources() {
	m := r.old
	name := logdir.SegmentName{Base: m.RecoverySegment, Epoch: m.Epoch, Suffix: logdir.LogSuffix}
	last := &repairSource{name: name, base: m.RecoveryPoint, end: segment.OpenEnd, from: m.Recovery.ValidBytes, size: unbounded, tail: true}
	for _, base := range r.names.Bases(m.Epoch, m.RecoverySegment+1, unbounded) {
		last.end = base
		if last.end > last.base { // false if the recovery point is at the end of its segment
			r.sources = append(r.sources, last)
		}
		name.Base = base
		last = &repairSource{name: name, base: base, end: segment.OpenEnd, size: unbounded, tail: true}
	}
	r.sources = append(r.sources, last)
}

// basesOfAnyFile returns the base offsets of an epoch's segments, ascending. A segment counts if
// any of its files is among names, so that a lost log file is noticed by its indexes.
func basesOfAnyFile(entry manifest.ChainEntry, names []logdir.SegmentName) []int64 {
	bases := []int64{entry.LastSegment}
	for _, s := range names {
		if s.Generation == 0 && s.Base >= entry.First && s.Base < entry.LastSegment {
			bases = append(bases, s.Base)
		}
	}
	slices.Sort(bases)
	return slices.Compact(bases)
}

// guessSources names the files of the log from the listing alone, because the manifest is lost.
// r.old is then a stand-in for that manifest, and guessSources fills in what the names show. A
// leader's first segment replaces what earlier leaders wrote from its offset on. At most one file
// counts for each base offset; compareLogFiles says which is preferred.
//
// A file that a leader has appended to has generation 0. Compactions and repairs write higher
// generations.
//
// For example, epoch 3 has left the segments 0, 100 and 200, and epoch 5 the segment 150. Then the
// takeover of epoch 5 has copied the tail from offset 150 on. The sources are 0, 100 (which ends at
// 150) and 150, while 200 is superseded.
func (r *repairPlan) guessSources() {
	logs := slices.DeleteFunc(slices.Clone(r.names.Segments), func(s logdir.SegmentName) bool {
		return s.Suffix != logdir.LogSuffix || s.Epoch > r.old.Epoch
	})
	slices.SortFunc(logs, compareLogFiles)
	var last *repairSource
	newest := logdir.NoEpoch
	for _, name := range logs {
		duplicate := last != nil && name.Base == last.base
		superseded := name.Generation == 0 && name.Epoch < newest
		if duplicate || superseded {
			continue
		}
		if name.Generation == 0 {
			newest = name.Epoch
		}
		if last != nil {
			last.end = name.Base
		}
		last = &repairSource{name: name, base: name.Base, end: segment.OpenEnd, size: unbounded, counts: segment.Uncounted()}
		r.sources = append(r.sources, last)
	}
	// Compaction never takes the last segment, and a repair ends the log with a new one. So a log
	// ends in a compacted file only if the rest is lost, or a repair of that loss was interrupted.
	if last == nil || last.name.Generation > 0 {
		base := r.baseWithoutFiles()
		if last != nil {
			// The last file's batches can reach this far, since relative offsets have 32 bits.
			base = max(base, last.base+math.MaxInt32)
			last.end = base
		}
		last = &repairSource{name: logdir.SegmentName{Base: base, Suffix: logdir.LogSuffix}, base: base, end: segment.OpenEnd, size: unbounded}
		r.sources = append(r.sources, last)
		r.exact = false
		r.report.EndUnknown = true
	}
	last.tail = true
	r.old.LogStart = r.sources[0].base
	for _, name := range r.names.Segments {
		if name.Generation == 0 && name.Epoch == newest && name.Base > last.base { // an index has outlived its segment
			// The log has reached at least this offset. The scan continues it resumeAbove offsets
			// higher, which is more than a tail can have, so that no offset is used twice.
			r.old.Synced = name.Base
			r.report.EndUnknown = true
		}
	}
}

// baseWithoutFiles returns the offset from which a log continues if no file shows how far it had
// come. If it used an offset again, consumers that are past that offset would skip the new records.
// So it continues above resumeWithoutFiles, which no ordinary log reaches.
//
// An earlier repair may have done the same. Without a known end, the time in microseconds is
// therefore added as a number that keeps rising. It stays ahead of a log that grows by less than a
// million offsets a second.
func (r *repairPlan) baseWithoutFiles() int64 {
	if r.reached > 0 {
		return max(resumeWithoutFiles, r.reached)
	}
	return resumeWithoutFiles + max(time.Now().UnixMicro(), 0)
}

// compareLogFiles orders files by base offset. Among those with one base, the preferred one is
// first:
//
//  1. Files of generation 0, the highest epoch first, because a later leader's segment replaces an
//     earlier leader's.
//  2. Compacted files, the oldest first. The input of a compaction is preferred to its output,
//     which may be unfinished.
func compareLogFiles(a, b logdir.SegmentName) int {
	if a.Generation == 0 && b.Generation == 0 {
		return cmp.Or(cmp.Compare(a.Base, b.Base), cmp.Compare(b.Epoch, a.Epoch))
	}
	compactedLast := cmp.Compare(min(a.Generation, 1), min(b.Generation, 1))
	return cmp.Or(cmp.Compare(a.Base, b.Base), compactedLast,
		cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Generation, b.Generation))
}

// salvageReader finds the intact batches of a file, also after damage.
type salvageReader struct {
	file      vfs.File // nil if it is missing
	size      int64    // in bytes, of the part of the file that counts
	end       int64    // the file's batches lie below this offset; or segment.OpenEnd
	compacted bool     // offsets may be missing between its batches without any damage

	window   []byte // the bytes that were read last
	windowAt int64  // their position in the file
}

// next returns the first intact batch from position on that begins at offset or later, and its
// position; nil if there is none. Damage hides where the next batch begins, so it tries each byte.
// The batch is valid until the next call.
func (r *salvageReader) next(ctx context.Context, position, offset int64) (int64, batch.Batch, error) {
	for at := position; at+batch.HeaderSize <= r.size; at++ {
		if (at == position || at%segment.ReadChunk == 0) && ctx.Err() != nil {
			return 0, nil, context.Cause(ctx)
		}
		view, err := r.view(at, batch.HeaderSize)
		if err != nil {
			return 0, nil, err
		}
		if view[segment.MagicAt] != segment.Magic {
			continue
		}
		header := batch.Batch(view)
		size := segment.BatchSize(view)
		skipped := header.BaseOffset() - offset
		skipsOffsets := skipped > 0
		skipsBytes := at > position
		switch {
		case size < batch.HeaderSize, at+size > r.size, header.LastOffsetDelta() < 0, header.Count() < 0:
			continue // no header
		case skipped < 0, !r.compacted && skipsOffsets != skipsBytes:
			continue // without compaction, offsets are missing exactly where bytes were skipped
		// Without a known end, a jump by more than resumeAbove offsets, which no tail can have,
		// shows a damaged offset.
		case r.end == segment.OpenEnd && skipped > resumeAbove, r.end != segment.OpenEnd && header.LastOffset() >= r.end:
			continue // beyond the offsets that the file can have
		}
		b, err := r.intact(at, size, skipsBytes || skipsOffsets)
		if b != nil || err != nil {
			return at, b, err
		}
	}
	return 0, nil, nil
}

// intact returns the batch of size bytes at a position if its checksum is right, and otherwise nil.
//
// afterGap means that bytes or offsets were skipped before the batch. It must then also be followed
// by the header of a later batch, by zeros or by the end of the file. Its checksum alone is not
// enough: the batch could be part of a record's value, and the checksum does not cover its offset.
func (r *salvageReader) intact(position, size int64, afterGap bool) (batch.Batch, error) {
	header, err := r.view(position, batch.HeaderSize)
	if err != nil {
		return nil, err
	}
	stored := batch.Batch(header).CRC()
	last := batch.Batch(header).LastOffset()
	// The checksum is computed in pieces, because a damaged length can claim any amount of memory.
	var sum uint32
	for at := position + checksumFrom; at < position+size; at += segment.ReadChunk {
		piece, err := r.view(at, min(segment.ReadChunk, position+size-at))
		if err != nil {
			return nil, err
		}
		sum = crc32.Update(sum, logdir.Castagnoli, piece)
	}
	if sum != stored {
		return nil, nil
	}
	data, err := r.view(position, min(size+batch.HeaderSize, r.size-position))
	if err != nil {
		return nil, err
	}
	after := data[size:]
	follows := len(after) == batch.HeaderSize && after[segment.MagicAt] == segment.Magic && batch.Batch(after).BaseOffset() > last
	if afterGap && !follows && len(torn.TrimZeros(after)) > 0 {
		return nil, nil
	}
	return batch.Batch(data[:size]), nil
}

// view returns bytes of the file, which are valid until the next call.
func (r *salvageReader) view(position, size int64) ([]byte, error) {
	if position < r.windowAt || position+size > r.windowAt+int64(len(r.window)) {
		want := min(max(size, segment.ReadChunk), r.size-position)
		if int64(cap(r.window)) < want {
			r.window = make([]byte, want)
		}
		r.window = r.window[:want]
		r.windowAt = position
		if n, err := r.file.ReadAt(r.window, position); n < len(r.window) {
			r.window = r.window[:0]
			return nil, logdir.OrUnexpectedEOF(err)
		}
	}
	return r.window[position-r.windowAt:][:size], nil
}

func checksumOf(b batch.Batch) uint32 { return crc32.Checksum(b[checksumFrom:], logdir.Castagnoli) }
