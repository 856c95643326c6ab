package storage

import (
	"cmp"
	"math"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// settleTransactions follows the scan. It decides each fragment, and puts a marker between fragments
// with different outcomes. The batches alone then show every outcome to a later repair.
func (r *repairPlan) settleTransactions() {
	var required, optional []*fragment
	for _, b := range r.scanned.broken {
		b.decide()
		for i, f := range b.fragments[:len(b.fragments)-1] {
			if next := b.fragments[i+1]; f.outcome == outcomeCommit && next.outcome != outcomeCommit {
				required = append(required, f)
			} else if f.outcome == outcomeCommit {
				optional = append(optional, f)
			}
		}
	}
	// Each of these had its own marker in a gap below its limit, so in this order all find an offset.
	slices.SortStableFunc(required, func(a, b *fragment) int { return cmp.Compare(a.limit, b.limit) })
	for _, f := range required {
		r.placeMarker(f)
	}
	for _, b := range r.scanned.broken {
		r.placeAborts(b)
		r.recordOutcomes(b)
	}
	for _, f := range optional {
		if f.outcome == outcomeCommit {
			r.placeMarker(f)
		}
	}
	r.finishTransactionIndexes()
}

// decide also ensures a last fragment that reaches the marker or the log end. Without records, that
// one begins at unbounded.
func (b *brokenTransaction) decide() {
	if b.growing() == nil {
		b.beginsAt(unbounded)
	}
	last, limit := b.growing(), int64(unbounded)
	if last.evidence.markerExpected = b.marker == nil; b.marker != nil {
		last.evidence.marker, _ = markerOf(b.marker)
		limit = b.marker.BaseOffset()
	}
	for _, f := range slices.Backward(b.fragments) {
		f.outcome, f.limit = decideOutcome(f.evidence), limit
		limit = min(limit, f.first)
	}
}

// placeMarker ends a fragment at the first free offset of a gap, if there is one below its limit.
func (r *repairPlan) placeMarker(f *fragment) bool {
	for _, gap := range r.scanned.gaps {
		// A segment's indexes hold offsets relative to its base, in 31 bits.
		if gap.free >= f.gap && gap.free < min(gap.end, f.limit, gap.source.base+math.MaxInt32) {
			f.marker, f.source = gap.free, gap.source
			gap.free++
			f.source.put(r.scanned.newMarker(&f.producer, f.marker, max(r.epochs.holder(f.marker), 0), f.outcome == outcomeCommit))
			return true
		}
	}
	return false
}

// placeAborts extends an abort to the next fragment where no offset is free for its marker.
func (r *repairPlan) placeAborts(b *brokenTransaction) {
	for i, next := range b.fragments[1:] {
		f := b.fragments[i]
		if !f.outcome.aborts() || f.source != nil || r.placeMarker(f) || next.outcome.aborts() {
			continue
		}
		if next.outcome = outcomeAbortInDoubt; next.source != nil { // replaces its commit marker
			next.source.put(r.scanned.newMarker(&next.producer, next.marker, max(r.epochs.holder(next.marker), 0), false))
		}
	}
	last := b.growing()
	switch {
	case b.marker != nil:
		if last.marker, last.source = b.marker.BaseOffset(), b.source; last.outcome == outcomeAbortInDoubt {
			b.source.put(asAbort(b.marker))
		}
	case last.outcome.aborts():
		last.marker = r.next + 1 + int64(len(r.finalAborts)) // see closeRepaired
		r.finalAborts = append(r.finalAborts, b.producerID)
	}
}

// asAbort keeps the identity of a commit marker, so that a retry of it remains a duplicate.
func asAbort(commit batch.Batch) batch.Batch {
	marker, _ := markerOf(commit)
	marker.Commit = false
	abort, _ := batch.NewMarkerBatch(*marker, commit.ProducerID(), commit.ProducerEpoch(), commit.MaxTimestamp())
	abort.SetBaseOffset(commit.BaseOffset())
	abort.SetLeaderEpoch(commit.LeaderEpoch())
	return abort
}

// recordOutcomes updates the transaction indexes, the report and the producer's state.
func (r *repairPlan) recordOutcomes(b *brokenTransaction) {
	first, inDoubt := int64(unbounded), false // of the records since the last marker that are not committed
	for _, f := range b.fragments {
		if f.outcome != outcomeCommit {
			first, inDoubt = min(first, f.first), inDoubt || f.outcome == outcomeAbortInDoubt
		}
		if f.source == nil && f != b.growing() {
			continue
		}
		entry := AbortedTransaction{ProducerID: b.producerID, FirstOffset: first, LastOffset: f.marker, LastStable: first}
		if inDoubt {
			r.report.Aborted = append(r.report.Aborted, entry)
		}
		if f.source != nil {
			f.source.setAborted(entry)
		} else {
			r.scanned.leaveOpen(b.producerID, first)
		}
		first, inDoubt = unbounded, false
	}
}

// leaveOpen sets where a producer's open transaction begins; unbounded if it has none.
func (t *transactionScan) leaveOpen(id, first int64) {
	p := t.producer(id)
	state := p.transaction()
	if state.Start = first; first == unbounded {
		state.Start = -1
	}
	if p.Transaction, t.producers[id] = &state, p; state == noTransaction && len(p.Batches) == 0 {
		delete(t.producers, id) // its sequence is unknown, so it may continue with any
	}
}

// put adds a batch to the source, or replaces the one that is a part of its own.
func (s *repairSource) put(b batch.Batch) {
	i, found := slices.BinarySearchFunc(s.parts, b.BaseOffset(), func(p repairPart, offset int64) int { return cmp.Compare(p.offset, offset) })
	if !found {
		s.parts = slices.Insert(s.parts, i, repairPart{offset: b.BaseOffset()})
	}
	s.parts[i].batch, s.rewrite = b, true
}

// setAborted sets the index entry of a marker. One that aborts no records gets none.
func (s *repairSource) setAborted(entry AbortedTransaction) {
	switch i, found := findAborted(s.aborted, entry.LastOffset); {
	case found && entry.FirstOffset == unbounded:
		s.aborted = slices.Delete(s.aborted, i, i+1)
	case found:
		s.aborted[i].FirstOffset = entry.FirstOffset
	case entry.FirstOffset != unbounded:
		s.aborted = slices.Insert(s.aborted, i, entry)
	}
}
