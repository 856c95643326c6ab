package recovery

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

// transactionScan collects evidence about transactions while a repair reads the log. A transaction
// that is open at a gap may have lost its marker, and the producer's next marker would end it.
//
// The goal is that no record counts as committed without evidence. Each gap cuts the open
// transactions into fragments. After the scan, decideTransactions decides each fragment on its own,
// and puts new markers at lost offsets, so that no intact batch has to move.
//
// The evidence is the surviving markers, and the transaction index of each source, which lists the
// aborts whose markers lie in it. An index is verified if a checksum proves it. DecideOutcome has
// the rule:
//
//   - The last fragment follows the surviving marker, or stays open if there is none.
//   - An earlier fragment commits if verified indexes cover every offset at which its abort could
//     have been, and list none (Evidence.gapsIndexed). Otherwise it is aborted in doubt.
//
// For example, a producer has the fragment A at offsets 10 to 12, and B at 15 to 17. The offsets 13
// and 14 are lost, and a marker survives at 18:
//
//	marker at 18             index of the gap  A                B        new marker at 13
//	commit                   verified          commits          commits  commit, optional
//	commit                   not verified      aborts in doubt  commits  abort
//	abort, indexed from 15   verified          commits          aborts   commit, required
//	abort, indexed from 10   either            aborts           aborts   none
//
// In the last row the index proves that A and B are one transaction, so beginsAt joins them. The
// manifest can prove the same of a transaction that is open at the recovery point; see resume. A
// lost abort that a verified index lists needs no decision, because sourceScan.restoreAborts puts
// it back during the scan.
//
// A transaction that is still open never commits for lack of an indexed abort. If its gap is below
// the recovery point, resume joins its fragments into the last one. Above that point no index is
// verified, so its earlier fragments are aborted in doubt.
//
// The scan calls noteBatch, noteGap and resume in the order of the log. The offset unbounded stands
// for "none", and is above all others.
type transactionScan struct {
	producers    producers.Table
	transactions *producers.Transactions
	seen         int64 // time of the scan, in ms since 1970
	dense        int64 // no batch is missing from this offset on; see indexAgrees

	gaps    []*markerGap
	broken  []*brokenTransaction         // all that were open at a gap
	unended map[int64]*brokenTransaction // by producer: those without a marker so far
}

// markerGap is lost offsets that may have held markers.
type markerGap struct {
	source    *repairSource
	free, end int64 // the offsets from free up to end have no new marker yet
}

// brokenTransaction is a producer's records between two of its surviving markers, with gaps among
// them. Each fragment may have been a transaction of its own.
type brokenTransaction struct {
	producerID int64
	fragments  []*fragment
	marker     batch.Batch   // that follows them; nil at the log end
	source     *repairSource // that contains marker
}

// fragment is records that certainly belong to one transaction.
type fragment struct {
	first    int64              // the offset of its first record
	gap      int64              // the offset of the gap after it, or unbounded
	producer producers.Producer // as of that gap
	evidence Evidence
	ended    bool // its transaction ended before the recovery point, so later damage is irrelevant

	// decideTransactions sets these.
	outcome Outcome
	limit   int64         // a new marker must lie below it, or it would end later records too
	marker  int64         // the offset of the marker that ends it, once it has one
	source  *repairSource // that contains marker; nil while it has none
}

func newTransactionScan(start int64, open []producers.Producer) transactionScan {
	table := producers.NewTable(open)
	return transactionScan{
		producers: table, transactions: producers.NewTransactions(table), seen: time.Now().UnixMilli(),
		dense: start, unended: map[int64]*brokenTransaction{},
	}
}

// resume replaces the scanned producers with those of the manifest, when the scan reaches the
// recovery point. The manifest's state is complete, even if batches below that point are lost.
func (t *transactionScan) resume(m *manifest.Manifest) {
	t.producers = producers.NewTable(m.Producers)
	t.transactions = producers.NewTransactions(t.producers)
	// The manifest says where each producer's open transaction begins. The fragments before that
	// offset belong to transactions that have ended.
	for id, broken := range t.unended {
		broken.beginsAt(t.producer(id).TransactionState().Start)
		for _, f := range broken.fragments {
			f.ended = f.gap != unbounded
		}
	}
}

// producer returns a producer's scanned state, or an empty one that is not in the table.
func (t *transactionScan) producer(id int64) *producers.Producer {
	return cmp.Or(t.producers[id], &producers.Producer{ID: id})
}

// noteGap records that markers may be lost at the offsets from first up to end. That ends the
// growing fragment of each open transaction: its last one, to which batches were still being added.
func (t *transactionScan) noteGap(source *repairSource, first, end int64) {
	if first >= end {
		return
	}
	t.gaps = append(t.gaps, &markerGap{source, first, end})
	for _, open := range t.transactions.Ongoing {
		broken := t.unended[open.ProducerID]
		if broken == nil {
			broken = &brokenTransaction{producerID: open.ProducerID}
			broken.beginsAt(open.First)
			t.broken = append(t.broken, broken)
			t.unended[open.ProducerID] = broken
		}
		if f := broken.growing(); f != nil {
			f.gap = first
			f.producer = *t.producer(open.ProducerID).Clone()
			f.evidence.gapsIndexed = true // until lacksIndex says otherwise
		}
	}
	// Without a verified index, nothing would show an abort that was lost in this gap. That abort
	// could reach back across earlier gaps, so the older fragments lose their evidence too.
	if source.trust != segment.ChecksumVerified {
		for _, broken := range t.unended {
			broken.lacksIndex()
		}
	}
}

// noteBatch applies a batch to its producer and its transaction. It reports whether the batch is
// the marker of a broken transaction, which placeAborts may have to replace.
func (t *transactionScan) noteBatch(source *repairSource, b batch.Batch) bool {
	if b.Count() == 0 {
		return false // compaction has emptied it
	}
	marker, _ := producers.MarkerOf(b) // an append refuses a marker that cannot be parsed
	if entry, is := t.transactions.Note(t.producers, b, marker, t.seen); is {
		source.aborted = append(source.aborted, entry)
	}
	t.transactions.Advance(b.LastOffset() + 1)
	switch broken := t.unended[b.ProducerID()]; {
	case broken == nil:
	case marker != nil:
		broken.endWith(source, b, marker)
		delete(t.unended, b.ProducerID())
		return true
	case b.Transactional() && !b.Control() && broken.growing() == nil:
		// The producer's first records after a gap begin a new fragment.
		broken.beginsAt(b.BaseOffset())
	}
	return false
}

// endWith records the marker that follows the fragments. For an abort, a verified index says which
// records it ends.
func (b *brokenTransaction) endWith(source *repairSource, control batch.Batch, marker *batch.Marker) {
	b.marker = slices.Clone(control)
	b.source = source
	switch i, indexed := findAborted(source.stored, control.BaseOffset()); {
	case marker.Commit:
		// No index says where a committed transaction begins, so the fragments stay as they are.
	case source.trust != segment.ChecksumVerified:
		// The abort may reach back across the gaps, to any of the fragments.
		b.lacksIndex()
	case indexed:
		b.beginsAt(source.stored[i].FirstOffset)
	default:
		// The verified index has no entry for the marker, so it aborts no records.
		b.beginsAt(-1)
	}
}

// beginsAt records that the producer's present transaction has its records from the offset first
// on, across any gaps. One growing fragment replaces the fragments that this covers. If first is
// -1, the transaction has no records, and the growing fragment is only removed.
func (b *brokenTransaction) beginsAt(first int64) {
	b.fragments = slices.DeleteFunc(b.fragments, func(f *fragment) bool { return f.gap == unbounded || (first >= 0 && f.gap > first) })
	if first >= 0 {
		b.fragments = append(b.fragments, &fragment{first: first, gap: unbounded})
	}
}

// growing returns the last fragment, or nil if a gap has ended it.
func (b *brokenTransaction) growing() *fragment {
	if n := len(b.fragments); n > 0 && b.fragments[n-1].gap == unbounded {
		return b.fragments[n-1]
	}
	return nil
}

// lacksIndex records that the fragments so far may have been aborted without an index saying so.
// Those that resume has found ended keep their evidence, because no later abort can reach them.
func (b *brokenTransaction) lacksIndex() {
	for _, f := range b.fragments {
		f.evidence.gapsIndexed = f.evidence.gapsIndexed && f.ended
	}
}

// newMarker returns a marker that ends a producer's transaction. Like an administrator's abort, it
// has no identity, which is the number by which a coordinator's retry of a marker is recognized.
func (t *transactionScan) newMarker(p *producers.Producer, offset int64, epoch logdir.Epoch, commit bool) batch.Batch {
	marker := batch.Marker{Commit: commit, CoordinatorEpoch: max(p.TransactionState().CoordinatorEpoch, 0)}
	b, _ := batch.NewMarkerBatch(marker, p.ID, p.Epoch, t.seen) // fails only for large records
	b.SetBaseOffset(offset)
	b.SetLeaderEpoch(int32(epoch))
	return b
}

// newAbort is newMarker for an abort.
func (t *transactionScan) newAbort(p *producers.Producer, offset int64, epoch logdir.Epoch) batch.Batch {
	return t.newMarker(p, offset, epoch, false)
}

// findAborted searches a transaction index for the entry of the marker at an offset.
func findAborted(index []segment.AbortedTransaction, marker int64) (int, bool) {
	return slices.BinarySearchFunc(index, marker, func(a segment.AbortedTransaction, offset int64) int { return cmp.Compare(a.LastOffset, offset) })
}

// decideTransactions follows the scan. It decides each fragment, and puts a marker between
// fragments with different outcomes. The batches alone then show every outcome to a later repair.
func (r *repairPlan) decideTransactions() {
	// Gaps may have too few free offsets for all markers, so they are placed in the order of need:
	//
	//   - A committed fragment requires a marker unless the next fragment commits too.
	//   - An aborted fragment gets one if an offset is left; see placeAborts.
	//   - Between two committed fragments a marker is optional, because the later marker commits
	//     both.
	var required, optional []*fragment
	for _, b := range r.scanned.broken {
		b.decide()
		for i, f := range b.fragments[:len(b.fragments)-1] {
			if next := b.fragments[i+1]; f.outcome == OutcomeCommit && next.outcome != OutcomeCommit {
				required = append(required, f)
			} else if f.outcome == OutcomeCommit {
				optional = append(optional, f)
			}
		}
	}
	// Each required marker replaces one that was lost in a gap below the fragment's limit, so there
	// are enough offsets. All fragments find one if those with the lowest limits choose first.
	slices.SortStableFunc(required, func(a, b *fragment) int { return cmp.Compare(a.limit, b.limit) })
	for _, f := range required {
		r.placeMarker(f)
	}
	for _, b := range r.scanned.broken {
		r.placeAborts(b)
		r.recordOutcomes(b)
	}
	// An optional marker changes no outcome, so it may follow recordOutcomes.
	for _, f := range optional {
		if f.outcome == OutcomeCommit { // placeAborts may have changed it
			r.placeMarker(f)
		}
	}
	r.finishTransactionIndexes()
}

// decide sets the outcome and the limit of each fragment. It first ensures a last fragment that
// reaches the marker or the log end. Without records, that one begins at unbounded. If it reaches
// the log end, no gap follows it, so its marker is not lost but still to come.
func (b *brokenTransaction) decide() {
	if b.growing() == nil {
		b.beginsAt(unbounded)
	}
	last := b.growing()
	last.evidence.MarkerExpected = b.marker == nil
	limit := int64(unbounded)
	if b.marker != nil {
		last.evidence.marker, _ = producers.MarkerOf(b.marker)
		limit = b.marker.BaseOffset()
	}
	for _, f := range slices.Backward(b.fragments) {
		f.outcome = DecideOutcome(f.evidence)
		f.limit = limit
		limit = min(limit, f.first)
	}
}

// placeMarker ends a fragment at the first free offset of a gap after its records and below its
// limit. It reports whether there was such an offset.
func (r *repairPlan) placeMarker(f *fragment) bool {
	for _, gap := range r.scanned.gaps {
		// A segment's indexes hold offsets relative to its base, in 31 bits.
		if gap.free >= f.gap && gap.free < min(gap.end, f.limit, gap.source.base+math.MaxInt32) {
			f.marker = gap.free
			f.source = gap.source
			gap.free++
			f.source.put(r.scanned.newMarker(&f.producer, f.marker, max(r.epochs.At(f.marker), 0), f.outcome == OutcomeCommit))
			return true
		}
	}
	return false
}

// placeAborts gives each aborted fragment a marker. Where no offset is free for one, the fragment
// shares the marker of the next, which must then abort too. In the second row of the example at
// transactionScan, if other markers had taken 13 and 14, the commit at 18 would become an abort.
// Left alone, it would commit A without evidence.
//
// placeAborts also records the marker of the last fragment.
func (r *repairPlan) placeAborts(b *brokenTransaction) {
	for i, next := range b.fragments[1:] {
		f := b.fragments[i]
		if !f.outcome.aborts() || f.source != nil {
			continue
		}
		placed := r.placeMarker(f)
		if placed || next.outcome.aborts() {
			continue
		}
		next.outcome = OutcomeAbortInDoubt
		if next.source != nil { // replaces its commit marker
			next.source.put(r.scanned.newAbort(&next.producer, next.marker, max(r.epochs.At(next.marker), 0)))
		}
	}
	last := b.growing()
	switch {
	case b.marker != nil:
		last.marker = b.marker.BaseOffset()
		last.source = b.source
		if last.outcome == OutcomeAbortInDoubt {
			b.source.put(asAbort(b.marker))
		}
	case last.outcome.aborts():
		// The transaction is open at the log end, and an abort has extended to it. closeRepaired
		// writes its marker after the log end, behind one empty batch.
		last.marker = r.next + 1 + int64(len(r.finalAborts))
		r.finalAborts = append(r.finalAborts, b.producerID)
	}
}

// asAbort turns a surviving commit marker into an abort at the same offset. It keeps the identity,
// so that a retry of the commit remains a duplicate.
func asAbort(commit batch.Batch) batch.Batch {
	marker, _ := producers.MarkerOf(commit)
	marker.Commit = false
	abort, _ := batch.NewMarkerBatch(*marker, commit.ProducerID(), commit.ProducerEpoch(), commit.MaxTimestamp())
	abort.SetBaseOffset(commit.BaseOffset())
	abort.SetLeaderEpoch(commit.LeaderEpoch())
	return abort
}

// recordOutcomes updates the transaction indexes, the report and the producer's state. In the
// repaired log, the fragments up to each marker are one transaction, which gets an index entry if
// it aborts records. The fragments after the last marker are the producer's open transaction.
func (r *repairPlan) recordOutcomes(b *brokenTransaction) {
	// These describe the records since the last marker that are not committed.
	first := int64(unbounded)
	inDoubt := false
	for _, f := range b.fragments {
		if f.outcome != OutcomeCommit {
			first = min(first, f.first)
			inDoubt = inDoubt || f.outcome == OutcomeAbortInDoubt
		}
		if f.source == nil && f != b.growing() {
			continue // it has no marker of its own, so it ends together with the next fragment
		}
		entry := segment.AbortedTransaction{ProducerID: b.producerID, FirstOffset: first, LastOffset: f.marker, LastStable: first}
		if inDoubt {
			r.report.Aborted = append(r.report.Aborted, entry)
		}
		if f.source != nil {
			f.source.setAborted(entry)
		} else {
			r.scanned.leaveOpen(b.producerID, first)
		}
		first = unbounded
		inDoubt = false
	}
}

// leaveOpen sets where a producer's open transaction begins; unbounded if it has none.
func (t *transactionScan) leaveOpen(id, first int64) {
	p := t.producer(id)
	state := p.TransactionState()
	state.Start = first
	if first == unbounded {
		state.Start = -1
	}
	p.Transaction = &state
	t.producers[id] = p
	if state == producers.NoTransaction && len(p.Batches) == 0 {
		delete(t.producers, id) // its sequence is unknown, so it may continue with any
	}
}

// put adds a batch to the parts of which the repaired source will consist, and marks the source for
// a rewrite. If a part begins at the same offset, that part must be a single batch in memory, and b
// replaces it.
func (s *repairSource) put(b batch.Batch) {
	i, found := slices.BinarySearchFunc(s.parts, b.BaseOffset(), func(p repairPart, offset int64) int { return cmp.Compare(p.offset, offset) })
	if !found {
		s.parts = slices.Insert(s.parts, i, repairPart{offset: b.BaseOffset()})
	}
	s.parts[i].batch = b
	s.rewrite = true
}

// setAborted sets the index entry of a marker. A marker that aborts no records, which a FirstOffset
// of unbounded says, gets none.
func (s *repairSource) setAborted(entry segment.AbortedTransaction) {
	switch i, found := findAborted(s.aborted, entry.LastOffset); {
	case found && entry.FirstOffset == unbounded:
		s.aborted = slices.Delete(s.aborted, i, i+1)
	case found:
		s.aborted[i].FirstOffset = entry.FirstOffset
	case entry.FirstOffset != unbounded:
		s.aborted = slices.Insert(s.aborted, i, entry)
	}
}
