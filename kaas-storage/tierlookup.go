package storage

import (
	"cmp"
	"context"
	"iter"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/object"
)

// searchTiers repeats a search if local retention has removed files under it, which it would have
// skipped, or if it has failed while the log start moved.
func (r *remoteReader) searchTiers(ctx context.Context, search func(tierView) (TimestampOffset, error)) (TimestampOffset, error) {
	for {
		v := r.tier.current()
		found, err := search(v)
		now := r.tier.current()
		skipped := now.remoteEnd() > v.remoteEnd() && (found.Offset < 0 || found.Offset >= v.remoteEnd())
		if !skipped && (err == nil || now.logStart == v.logStart) {
			return found, err
		}
		if ctx.Err() != nil {
			return noRecord, context.Cause(ctx)
		}
	}
}

func (r *remoteReader) failedLookup(ctx context.Context, v tierView, err error) error {
	if isDamagedObject(err) && r.tier.current().logStart == v.logStart { // or retention may have deleted it
		r.reportFailedRead(v.logStart, err)
	}
	return cmp.Or(context.Cause(ctx), r.p.Err(), remoteError(err))
}

// segmentsSince iterates over the segments that only the store has, and that may have a record of
// the time ms or later.
func (r *remoteReader) segmentsSince(ctx context.Context, v tierView, ms int64) iter.Seq2[RemoteSegment, error] {
	return func(yield func(RemoteSegment, error) bool) {
		if v.maxTimestampBelow(v.remoteEnd()) < ms {
			return
		}
		for _, run := range v.Runs {
			if run.MaxTimestamp < ms {
				continue
			}
			for s, err := range r.tier.heldSegments(ctx, v, max(run.First, v.logStart), min(run.End, v.remoteEnd())) {
				if (err != nil || s.Timestamp >= ms) && !yield(s, err) {
					return
				}
			}
		}
	}
}

// firstSince is Partition.firstSince for the records that only the store has.
func (r *remoteReader) firstSince(ctx context.Context, v tierView, ms, limit int64) (TimestampOffset, error) {
	found := noRecord
	search := func(b batch.Batch) error {
		if found.Offset >= 0 || b.MaxTimestamp() < ms || b.Count() == 0 {
			return nil
		}
		leave, err := r.p.volume.enterDecode(ctx)
		if err != nil {
			return err
		}
		defer leave()
		found, err = r.p.searchRecords(b, ms, limit)
		return err
	}
	for s, err := range r.segmentsSince(ctx, v, ms) {
		var blocks []object.Block
		if err == nil {
			blocks, err = r.searchedBlocks(ctx, v, s)
		}
		for _, b := range blocks {
			if err == nil && found.Offset < 0 && b.MaxTimestamp >= ms {
				err = r.eachBatch(ctx, max(b.First, v.logStart), limit, search)
			}
		}
		if err != nil {
			return noRecord, r.failedLookup(ctx, v, err)
		}
		if found.Offset >= 0 {
			break
		}
	}
	return found, nil
}

// raiseNewest raises newest to the largest timestamp of the records that only the store has. A key
// gives only an upper bound, so the indexes of the most promising segments decide.
func (r *remoteReader) raiseNewest(ctx context.Context, v tierView, newest, limit int64) (int64, error) {
	var candidates []RemoteSegment
	for s, err := range r.segmentsSince(ctx, v, newest+1) {
		if err != nil {
			return 0, r.failedLookup(ctx, v, err)
		}
		candidates = append(candidates, s)
	}
	slices.SortFunc(candidates, func(a, b RemoteSegment) int { return cmp.Compare(b.Timestamp, a.Timestamp) })
	for _, s := range candidates {
		if s.Timestamp <= newest {
			break
		}
		blocks, err := r.searchedBlocks(ctx, v, s)
		for _, b := range blocks {
			if b.First >= v.logStart && b.End <= limit {
				newest = max(newest, b.MaxTimestamp)
			} else if err == nil && b.First < limit {
				err = r.eachBatch(ctx, max(b.First, v.logStart), limit, func(b batch.Batch) error {
					newest = max(newest, recordTimestamp(b))
					return nil
				})
			}
		}
		if err != nil {
			return 0, r.failedLookup(ctx, v, err)
		}
	}
	return newest, nil
}

// searchedBlocks returns the blocks of a segment that reads are served from.
func (r *remoteReader) searchedBlocks(ctx context.Context, v tierView, s RemoteSegment) ([]object.Block, error) {
	index, err := r.indexOf(ctx, s)
	if err != nil {
		return nil, err
	}
	end := min(v.endOf(s.RemoteKey), v.remoteEnd())
	return slices.DeleteFunc(slices.Clone(index.From(v.logStart)), func(b object.Block) bool { return b.First >= end }), nil
}

// eachBatch visits the batches of one block, from offset to below limit.
func (r *remoteReader) eachBatch(ctx context.Context, offset, limit int64, visit func(batch.Batch) error) error {
	e, err := r.loadBlock(ctx, offset)
	if err != nil {
		return err
	}
	defer e.Release(true)
	for data := blockOf(e).from(offset); len(data) > 0 && batch.Batch(data).BaseOffset() < limit; data = data[batchSize(data):] {
		if err := visit(data[:batchSize(data)]); err != nil {
			return err
		}
	}
	return nil
}
