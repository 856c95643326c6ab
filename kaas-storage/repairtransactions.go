package storage

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// transactionOutcomes follows the transactions of a log while a repair reads it. Where batches are
// lost, an open transaction may have lost its marker, and the producer's next commit would commit it.
type transactionOutcomes struct {
	producers    producerTable
	transactions *transactions
	seen         int64

	// known has, by producer, the transactions that the indexes say were aborted, and the one that is
	// open at the recovery point.
	known map[int64][]AbortedTransaction
	// doomed has the producers whose transaction is aborted at their next marker, or at the log end.
	doomed map[int64]bool
	// changed is set once the repair has aborted a transaction in the present source.
	changed bool
	dense   int64 // no batch is missing from this offset on
}

func newTransactionOutcomes(old *manifest) transactionOutcomes {
	o := transactionOutcomes{
		producers: producerTable{}, transactions: newTransactions(nil), seen: time.Now().UnixMilli(),
		known: map[int64][]AbortedTransaction{}, doomed: map[int64]bool{}, dense: old.localStart(),
	}
	for _, p := range old.Producers {
		if first := p.transaction().Start; first >= 0 {
			o.known[p.ID] = append(o.known[p.ID], AbortedTransaction{ProducerID: p.ID, FirstOffset: first, LastOffset: unbounded})
		}
	}
	return o
}

// resume continues with the producers of the recovery point, which lack nothing.
func (o *transactionOutcomes) resume(stored []producer) {
	producers := newProducerTable(stored)
	for id := range o.doomed {
		producers[id] = o.producers[id]
	}
	o.producers, o.transactions = producers, newTransactions(producers)
	clear(o.known)
}

// markersFor returns the markers that take the place of the lost offsets from first to end.
func (s *sourceScan) markersFor(first, end int64) (markers []batch.Batch) {
	o := &s.outcomes
	placed := map[int64]batch.Batch{} // by offset
	for _, a := range s.source.stored {
		if a.LastOffset >= first && a.LastOffset < end {
			placed[a.LastOffset] = o.marker(a.ProducerID, a.LastOffset, false)
		}
	}
	free := first
	for _, open := range slices.Clone(o.transactions.ongoing) {
		id := open.producerID
		goesOn := func(a AbortedTransaction) bool { return a.FirstOffset < first && a.LastOffset >= first }
		if o.doomed[id] || slices.ContainsFunc(o.known[id], goesOn) {
			continue
		}
		// If sound indexes have no abort for it, it was committed. Consumers need no marker for that,
		// but a later repair would apply the producer's next abort to it.
		committed := s.source.trust != checksumExpected && !s.rebuilt
		for placed[free] != nil {
			free++
		}
		if free < end {
			placed[free] = o.marker(id, free, committed)
		}
		if committed {
			o.transactions.note(o.producers, o.marker(id, first, true), &batch.Marker{Commit: true}, o.seen)
		} else {
			o.doomed[id] = true
		}
	}
	for _, offset := range slices.Sorted(maps.Keys(placed)) {
		markers = append(markers, placed[offset])
	}
	return markers
}

// marker ends a producer's transaction as an administrator's abort does, without an identity.
func (o *transactionOutcomes) marker(id, offset int64, commit bool) batch.Batch {
	p := cmp.Or(o.producers[id], &producer{})
	marker := batch.Marker{Commit: commit, CoordinatorEpoch: max(p.transaction().CoordinatorEpoch, 0)}
	b, _ := batch.NewMarkerBatch(marker, id, p.Epoch, o.seen) // fails only for large records
	b.SetBaseOffset(offset)
	b.SetLeaderEpoch(int32(NoEpoch))
	return b
}

// noteTransaction learns from a batch. For the commit of a doomed transaction it returns an abort.
func (s *sourceScan) noteTransaction(b batch.Batch) (abort batch.Batch) {
	o, id := &s.outcomes, b.ProducerID()
	if b.Count() == 0 {
		return nil // compaction has emptied it
	}
	marker, _ := markerOf(b) // Append lets none in that cannot be read
	doomed := marker != nil && o.doomed[id]
	if doomed && marker.Commit {
		marker.Commit = false
		abort, _ = batch.NewMarkerBatch(*marker, id, b.ProducerEpoch(), b.MaxTimestamp())
		abort.SetBaseOffset(b.BaseOffset())
		abort.SetLeaderEpoch(b.LeaderEpoch())
	}
	aborted, is := o.transactions.note(o.producers, b, marker, o.seen)
	o.transactions.advance(b.LastOffset() + 1)
	if is {
		s.source.aborted = append(s.source.aborted, aborted)
	}
	if doomed {
		delete(o.doomed, id)
		s.report.Aborted, o.changed = append(s.report.Aborted, aborted), true
	}
	return abort
}

// abortsFrom describes the markers that end the doomed transactions, from offset on.
func (o *transactionOutcomes) abortsFrom(offset int64) (aborts []AbortedTransaction) {
	for _, open := range o.transactions.ongoing {
		if o.doomed[open.producerID] {
			aborts = append(aborts, AbortedTransaction{ProducerID: open.producerID, FirstOffset: open.first, LastOffset: offset + int64(len(aborts))})
		}
	}
	return aborts
}

// keeps reports whether a source's stored transaction index stays, now that the source has been read.
func (o *transactionOutcomes) keeps(source *repairSource) bool {
	changed := o.changed || len(o.doomed) > 0
	if o.changed = false; changed || source.trust != checksumUnknown {
		return !changed && source.trust == checksumVerified
	}
	// An index without a checksum must have each abort that the log shows. Only where batches are
	// missing can it know more.
	stored := source.stored
	for _, found := range source.aborted {
		for len(stored) > 0 && stored[0].LastOffset < found.LastOffset {
			stored = stored[1:]
		}
		if len(stored) == 0 {
			return false
		}
		a := stored[0]
		earlier := a.FirstOffset < found.FirstOffset && (a.FirstOffset < o.dense || source.name.generation > 0)
		if a.LastOffset != found.LastOffset || a.ProducerID != found.ProducerID || a.LastStable > found.LastStable ||
			a.FirstOffset != found.FirstOffset && !earlier {
			return false
		}
	}
	return true
}
