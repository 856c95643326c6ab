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

// repairSource is a file of the log, or the part of one after the recovery point, as a repair reads it.
type repairSource struct {
	name       logdir.SegmentName
	base, end  int64 // offsets; end is segment.OpenEnd for the last one
	from, size int64 // positions; size is unbounded where the whole file counts
	counts     segment.IndexState
	tail       bool // it has no durable indexes

	rewrite bool
	parts   []repairPart                 // what it holds after the repair
	stored  []segment.AbortedTransaction // in its transaction index
	trust   segment.AbortedTrust         // in stored; segment.ChecksumExpected if it is wrong
	aborted []segment.AbortedTransaction // as its batches say; after the scan, what its index shall hold
}

// repairPart is a run of intact batches in the source's file, or one batch from elsewhere.
type repairPart struct {
	offset         int64 // of its first batch
	position, size int64
	batch          []byte
}

const unbounded = math.MaxInt64

// listSources names the files that the manifest says there are, whether they exist or not.
func (r *repairPlan) listSources() {
	m := r.old
	var found []*repairSource
	for _, c := range m.Compacted {
		name := logdir.SegmentName{Base: c.Base, Epoch: c.Epoch, Generation: c.Generation, Suffix: logdir.LogSuffix}
		found = append(found, &repairSource{name: name, base: c.Base, end: c.End, size: c.ValidBytes, counts: c.IndexState})
	}
	byEpoch := map[logdir.Epoch][]logdir.SegmentName{}
	for _, name := range slices.Concat(r.names.Segments, r.old.Aborted.Names()) {
		byEpoch[name.Epoch] = append(byEpoch[name.Epoch], name)
	}
	for _, entry := range manifest.Successor(m, m.Epoch+1).Chain {
		bases := basesOfAnyFile(entry, byEpoch[entry.Epoch])
		for i, base := range bases {
			s := &repairSource{name: logdir.SegmentName{Base: base, Epoch: entry.Epoch, Suffix: logdir.LogSuffix}, base: base, end: entry.End, counts: entry.IndexState}
			if i+1 < len(bases) {
				s.end = bases[i+1]
				s.counts = segment.Uncounted()
			}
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
		if last.end > last.base {
			r.sources = append(r.sources, last)
		}
		name.Base = base
		last = &repairSource{name: name, base: base, end: segment.OpenEnd, size: unbounded, tail: true}
	}
	r.sources = append(r.sources, last)
}

// basesOfAnyFile includes the segments of which only an index is left, or its checksum.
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

// guessSources does without a manifest. A leader's first segment replaces what earlier leaders wrote
// from its offset on. The input of a compaction is preferred to an output, which may be unfinished.
func (r *repairPlan) guessSources() {
	logs := slices.DeleteFunc(slices.Clone(r.names.Segments), func(s logdir.SegmentName) bool {
		return s.Suffix != logdir.LogSuffix || s.Epoch > r.old.Epoch
	})
	slices.SortFunc(logs, func(a, b logdir.SegmentName) int {
		if a.Generation == 0 && b.Generation == 0 {
			return cmp.Or(cmp.Compare(a.Base, b.Base), cmp.Compare(b.Epoch, a.Epoch))
		}
		return cmp.Or(cmp.Compare(a.Base, b.Base), cmp.Compare(min(a.Generation, 1), min(b.Generation, 1)),
			cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Generation, b.Generation))
	})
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
	// A log ends in a compacted file only if the rest is lost, or a repair of that loss was interrupted.
	if last == nil || last.name.Generation > 0 {
		// Nothing says how far the log had come. The clock keeps a second loss above the first.
		base := resumeWithoutFiles + max(time.Now().UnixMicro(), 0)
		if last != nil {
			base = max(base, last.base+math.MaxInt32)
			last.end = base
		}
		last = &repairSource{name: logdir.SegmentName{Base: base, Suffix: logdir.LogSuffix}, base: base, end: segment.OpenEnd, size: unbounded}
		r.sources = append(r.sources, last)
		r.report.EndUnknown = true
	}
	last.tail = true
	r.old.LogStart = r.sources[0].base
	for _, name := range r.names.Segments {
		if name.Generation == 0 && name.Epoch == newest && name.Base > last.base { // an index has outlived its segment
			r.old.Synced = name.Base
			r.report.EndUnknown = true
		}
	}
}

// salvageReader finds the intact batches of a file, also after damage.
type salvageReader struct {
	file vfs.File // nil if it is missing
	size int64
	end  int64 // offset that no batch reaches, or segment.OpenEnd
	gaps bool  // the file is compacted

	window []byte
	at     int64
}

// next returns the first intact batch from position on that holds offset or a later one, and its
// position; nil if there is none. The batch is valid until the next call.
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
		switch {
		case size < batch.HeaderSize, at+size > r.size, header.LastOffsetDelta() < 0, header.Count() < 0:
			continue // no header
		case skipped < 0, !r.gaps && (skipped > 0) != (at > position):
			continue // without compaction, offsets are missing exactly where bytes were skipped
		case r.end == segment.OpenEnd && skipped > resumeAbove, r.end != segment.OpenEnd && header.LastOffset() >= r.end:
			continue // beyond the offsets that the file can have
		}
		b, err := r.intact(at, size, at > position || skipped > 0)
		if b != nil || err != nil {
			return at, b, err
		}
	}
	return 0, nil, nil
}

// intact returns the batch at a position if its checksum is right. One after a gap must also fit what
// follows it: it could be part of a record's value, or its offset could be wrong.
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
	if position < r.at || position+size > r.at+int64(len(r.window)) {
		want := min(max(size, segment.ReadChunk), r.size-position)
		if int64(cap(r.window)) < want {
			r.window = make([]byte, want)
		}
		r.window = r.window[:want]
		r.at = position
		if n, err := r.file.ReadAt(r.window, position); n < len(r.window) {
			r.window = r.window[:0]
			return nil, logdir.OrUnexpectedEOF(err)
		}
	}
	return r.window[position-r.at:][:size], nil
}

func checksumOf(b batch.Batch) uint32 { return crc32.Checksum(b[checksumFrom:], logdir.Castagnoli) }
