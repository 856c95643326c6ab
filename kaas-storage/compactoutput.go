package storage

import (
	"context"
	"math"
	"sort"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/compaction"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
)

// This file is the writing phase of a compaction (compactionRun, in compact.go). The inputs are the
// segments that are compacted, and the outputs are the new segments that will replace them. The
// plan (compaction.Plan) decides which records stay. abortedFilter decides the same for the index
// entries of aborted transactions.

// filter writes the outputs, each from as many inputs as fit into one segment (Kafka's
// groupSegmentsBySize).
func (r *compactionRun) filter(ctx context.Context) error {
	rest := r.inputs
	for len(rest) > 0 {
		n := groupSize(rest, r.p.Config().SegmentBytes)
		if err := r.filterInto(ctx, rest[:n]); err != nil {
			return err
		}
		rest = rest[n:]
	}
	return nil
}

// groupSize returns how many of the first inputs go into one output, at least one. Together they
// have at most limit bytes, and their positions and relative offsets fit into the 32 bits of an
// index entry.
func groupSize(inputs []*segment.Segment, limit int64) int {
	bytes := inputs[0].Committed.Load()
	n := 1
	for n < len(inputs) {
		bytes += inputs[n].Committed.Load()
		if bytes > min(limit, math.MaxInt32) || inputs[n].End.Load()-inputs[0].Base > math.MaxInt32 {
			break
		}
		n++
	}
	return n
}

// filterInto writes the surviving batches of a group of inputs to one output, and syncs it. It
// closes the file, because nothing reads an output before a manifest names it.
func (r *compactionRun) filterInto(ctx context.Context, group []*segment.Segment) error {
	first := group[0]
	last := group[len(group)-1]
	// FileMissing makes the first Acquire create the file.
	s := segment.NewCompacted(r.p.dir, first.Base, r.p.claim.Epoch, r.generation, segment.FileMissing)
	// The output inherits the age of its newest input, by which retention judges a segment without
	// timestamps.
	s.Modified.Store(last.Modified.Load())
	r.outputs = append(r.outputs, s)
	r.p.volume.Space.ChargeFiles(volume.FilesOfSegment)
	defer s.Log.CloseUnused()
	file, err := s.Log.Acquire()
	if err != nil {
		return s.WrapError("make segment", err)
	}
	defer s.Log.Release()
	// The output is written and synced in pieces, each of which waits for background bandwidth.
	pieces := &pace.Writer{File: r.paced(ctx, file), Pieces: &r.p.volume.Bandwidth.WritePieces, Turn: r.p.volume.Bandwidth.Background(ctx, bandwidth.Compaction)}
	out := segment.Writer{Segment: s, File: pieces, Space: r.p.volume, Essential: r.p.essential, IndexInterval: r.p.Config().IndexInterval}
	for _, input := range group {
		err := r.batches(ctx, input, func(placed segment.PlacedBatch) error {
			if r.merges {
				return mergeBatch(input, placed, &out)
			}
			return r.filterBatch(placed.Batch, &out)
		})
		if err != nil {
			return err
		}
	}
	for _, a := range r.aborted.upTo(last.End.Load()) {
		s.Aborted.Add(a)
	}
	return out.Finish(last.End.Load())
}

// filterBatch adds to the output what the plan keeps of a batch. It also keeps an abort marker that
// the plan would remove, if abortedFilter still needs it.
func (r *compactionRun) filterBatch(b batch.Batch, out *segment.Writer) error {
	r.aborted.see(b)
	unreadable := r.plan.Stats().Unreadable
	result, err := r.plan.Filter(b, r.memory)
	// The plan counts each batch that it cannot read, and keeps it as it is. One with a wrong
	// checksum is damage, which is reported at its position in the output, because the input will
	// be gone.
	if r.damage == nil && r.plan.Stats().Unreadable > unreadable && !b.ValidCRC() {
		r.damage = out.Segment.WrongChecksum(out.Segment.Size, b)
	}
	switch {
	case err != nil:
		return err
	case (result.Fate == compaction.Dropped || result.Fate == compaction.Emptied) && r.aborted.stays(b):
		return out.Add(b)
	case result.Batch == nil: // nothing of it stays
		return nil
	}
	// If the plan has rebuilt the batch in other memory, the next batch can reuse that memory.
	if &result.Batch[0] != &b[0] {
		r.memory = result.Batch[:0]
	}
	return out.Add(result.Batch)
}

// abortedFilter decides which index entries of aborted transactions go from the inputs of a
// compaction to its outputs.
//
// An entry stays if the inputs have a record of its transaction, although the outputs drop that
// record. The reason is that a fetch may read the inputs, and ask what was aborted only after the
// outputs have replaced them. A later compaction drops the entry, once no fetch reads the replaced
// files.
type abortedFilter struct {
	entries []*abortedEntry           // ascending by marker
	of      map[int64][]*abortedEntry // by producer, ascending
	next    int                       // the index of the first entry that upTo has not passed
	keepAll bool                      // every entry stays, even without a record in the inputs
}

type abortedEntry struct {
	AbortedTransaction
	seen bool // the inputs have a record of the transaction
}

// newAbortedFilter reads the entries of the inputs. The caller sets keepAll while a fetch may still
// read files that an earlier compaction has replaced, because those can have aborted records that
// the inputs lack.
func newAbortedFilter(inputs []*segment.Segment, keepAll bool) (*abortedFilter, error) {
	f := &abortedFilter{of: make(map[int64][]*abortedEntry), keepAll: keepAll}
	for _, s := range inputs {
		err := s.VisitAborted(s.Base, func(a AbortedTransaction) bool {
			entry := &abortedEntry{AbortedTransaction: a}
			f.entries = append(f.entries, entry)
			f.of[a.ProducerID] = append(f.of[a.ProducerID], entry)
			return true
		})
		s.Transactions.CloseUnused()
		if err != nil {
			return nil, err
		}
	}
	return f, nil
}

// see marks an entry as seen if the batch has records of its transaction.
func (f *abortedFilter) see(b batch.Batch) {
	if !b.Transactional() || b.Control() || b.Count() == 0 {
		return
	}
	of := f.of[b.ProducerID()]
	i := sort.Search(len(of), func(i int) bool { return of[i].LastOffset >= b.BaseOffset() })
	if i < len(of) && of[i].FirstOffset <= b.LastOffset() {
		of[i].seen = true
	}
}

// stays reports whether the batch is the abort marker of an entry that stays. A marker must last as
// long as its entry. A client that is told of an aborted transaction skips that producer's records
// until it meets the marker, so without one it would skip later transactions too.
func (f *abortedFilter) stays(b batch.Batch) bool {
	if !b.Control() {
		return false
	}
	i := sort.Search(len(f.entries), func(i int) bool { return f.entries[i].LastOffset >= b.LastOffset() })
	return i < len(f.entries) && f.entries[i].LastOffset == b.LastOffset() && (f.keepAll || f.entries[i].seen)
}

// upTo returns the entries that stay and whose markers are below the offset end. Each call
// continues where the previous one has stopped.
func (f *abortedFilter) upTo(end int64) []AbortedTransaction {
	var kept []AbortedTransaction
	for ; f.next < len(f.entries) && f.entries[f.next].LastOffset < end; f.next++ {
		if entry := f.entries[f.next]; f.keepAll || entry.seen {
			kept = append(kept, entry.AbortedTransaction)
		}
	}
	return kept
}
