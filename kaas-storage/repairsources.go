package storage

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// repairSource is a file of the log, or the part of one after the recovery point, as a repair reads it.
type repairSource struct {
	name       segmentName
	base, end  int64 // offsets; end is openEnd for the last one
	from, size int64 // positions; size is unbounded where the whole file counts
	counts     indexState
	tail       bool // it has no durable indexes

	rewrite bool
	parts   []repairPart         // what it holds after the repair
	stored  []AbortedTransaction // in its transaction index
	trust   abortedTrust         // in stored; checksumExpected if it is wrong
	aborted []AbortedTransaction // as its batches say; after the scan, what its index shall hold
}

// repairPart is a run of intact batches in the source's file, or one batch from elsewhere.
type repairPart struct {
	offset         int64 // of its first batch
	position, size int64
	batch          []byte
}

const unbounded = math.MaxInt64

func uncounted() indexState { return indexState{unbounded, unbounded, unbounded, unbounded} }

// listSources names the files that the manifest says there are, whether they exist or not.
func (r *repairPlan) listSources() {
	m := r.old
	var found []*repairSource
	for _, c := range m.Compacted {
		name := segmentName{base: c.Base, epoch: c.Epoch, generation: c.Generation, suffix: logSuffix}
		found = append(found, &repairSource{name: name, base: c.Base, end: c.End, size: c.ValidBytes, counts: c.indexState})
	}
	for _, entry := range succeedManifest(m, m.Epoch+1).Chain {
		bases := r.basesOfAnyFile(entry)
		for i, base := range bases {
			s := &repairSource{name: segmentName{base: base, epoch: entry.Epoch, suffix: logSuffix}, base: base, end: entry.End, counts: entry.indexState}
			if i+1 < len(bases) {
				s.end, s.counts = bases[i+1], uncounted()
			}
			if s.end, s.size = m.untilCompacted(base, s.end), s.counts.ValidBytes; s.end > m.localStart() && !m.replaced(base) {
				found = append(found, s)
			}
		}
	}
	slices.SortFunc(found, func(a, b *repairSource) int { return cmp.Compare(a.base, b.base) })
	next := m.localStart()
	for _, s := range found {
		if s.base > next { // all files of a segment are missing
			name := segmentName{base: next, epoch: s.name.epoch, suffix: logSuffix}
			r.sources = append(r.sources, &repairSource{name: name, base: next, end: s.base, size: unbounded, counts: uncounted()})
		}
		r.sources, next = append(r.sources, s), s.end
	}
	name := segmentName{base: m.RecoverySegment, epoch: m.Epoch, suffix: logSuffix}
	last := &repairSource{name: name, base: m.RecoveryPoint, end: openEnd, from: m.Recovery.ValidBytes, size: unbounded, tail: true}
	for _, name.base = range r.names.bases(m.Epoch, m.RecoverySegment+1, unbounded) {
		if last.end = name.base; last.end > last.base {
			r.sources = append(r.sources, last)
		}
		last = &repairSource{name: name, base: name.base, end: openEnd, size: unbounded, tail: true}
	}
	r.sources = append(r.sources, last)
}

// basesOfAnyFile includes the segments of which only an index is left, or its checksum.
func (r *repairPlan) basesOfAnyFile(entry chainEntry) []int64 {
	bases := []int64{entry.LastSegment}
	for _, s := range slices.Concat(r.names.segments, r.old.Aborted.names()) {
		if s.generation == 0 && s.epoch == entry.Epoch && s.base >= entry.First && s.base < entry.LastSegment {
			bases = append(bases, s.base)
		}
	}
	slices.Sort(bases)
	return slices.Compact(bases)
}

// guessSources does without a manifest. A leader's first segment replaces what earlier leaders wrote
// from its offset on. The input of a compaction is preferred to an output, which may be unfinished.
func (r *repairPlan) guessSources() {
	logs := slices.DeleteFunc(slices.Clone(r.names.segments), func(s segmentName) bool {
		return s.suffix != logSuffix || s.epoch > r.old.Epoch
	})
	slices.SortFunc(logs, func(a, b segmentName) int {
		if a.generation == 0 && b.generation == 0 {
			return cmp.Or(cmp.Compare(a.base, b.base), cmp.Compare(b.epoch, a.epoch))
		}
		return cmp.Or(cmp.Compare(a.base, b.base), cmp.Compare(min(a.generation, 1), min(b.generation, 1)),
			cmp.Compare(a.epoch, b.epoch), cmp.Compare(a.generation, b.generation))
	})
	var last *repairSource
	newest := NoEpoch
	for _, name := range logs {
		if last != nil && name.base == last.base || name.generation == 0 && name.epoch < newest {
			continue
		}
		if name.generation == 0 {
			newest = name.epoch
		}
		if last != nil {
			last.end = name.base
		}
		last = &repairSource{name: name, base: name.base, end: openEnd, size: unbounded, counts: uncounted()}
		r.sources = append(r.sources, last)
	}
	// A log ends in a compacted file only if the rest is lost, or a repair of that loss was interrupted.
	if last == nil || last.name.generation > 0 {
		// Nothing says how far the log had come. The clock keeps a second loss above the first.
		base := resumeWithoutFiles + max(time.Now().UnixMicro(), 0)
		if last != nil {
			base = max(base, last.base+math.MaxInt32)
			last.end = base
		}
		last = &repairSource{name: segmentName{base: base, suffix: logSuffix}, base: base, end: openEnd, size: unbounded}
		r.sources, r.report.EndUnknown = append(r.sources, last), true
	}
	last.tail, r.old.LogStart = true, r.sources[0].base
	for _, name := range r.names.segments {
		if name.generation == 0 && name.epoch == newest && name.base > last.base { // an index has outlived its segment
			r.old.Synced, r.report.EndUnknown = name.base, true
		}
	}
}
