package storage

// This file serves the records that only the remote store has. In a view (manifest.TierView), those
// are the offsets from LogStart to below RemoteEnd. The local files serve the later ones, even if
// they are uploaded too. Retention raises LogStart, and local retention raises RemoteEnd, both at
// any time during a read. There are two kinds of reads:
//
//   - Reads by offset (read) use only the cache, and never wait for the store.
//   - Lookups by time (firstSince, raiseNewest) wait for the store. They narrow the search by the
//     timestamps of runs, then of segments, and then of blocks.
//
// A block is the consecutive batches of a remote segment that are downloaded and cached together. A
// pin keeps a block in the cache. Entry.Release ends the pin, and its argument says whether the
// block was consumed, so that the cache need not protect it from eviction any longer. For views and
// runs, see tiering.

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"math"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/object"
	"github.com/kaas-rs/kaas/kaas-storage/internal/rangecache"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

// maxSectionBlocks bounds the work for a section of very small segments.
const maxSectionBlocks = 64

// remoteSection is the part of a Section that comes from the store: consecutive blocks, pinned in
// the cache. Section.offset is its position in the first one.
type remoteSection struct {
	blocks []*rangecache.Entry
	pinned int64 // the cache memory of blocks, in bytes
	whole  bool  // it reaches the end of its last block
}

// ReadWait is Read, but it waits for the remote store instead of returning ErrNotCached. It ignores
// ReadOptions.Pinned and ReadOptions.Loads.
func (p *Partition) ReadWait(ctx context.Context, offset int64, o ReadOptions) (*Section, error) {
	o.Pinned = 0
	o.Loads = nil
	if section, err := p.Read(offset, o); !errors.Is(err, ErrNotCached) {
		return section, err
	}
	loaded := make(chan struct{}, 1)
	defer p.Watch(loaded)()
	for {
		if section, err := p.Read(offset, o); !errors.Is(err, ErrNotCached) {
			return section, err
		}
		if err := logdir.Await(ctx, loaded); err != nil {
			return nil, err
		}
	}
}

// read serves a tiered offset from the cache. If its block is not cached, read starts a load and
// returns ErrNotCached. If the log has a gap at offset, there is no section, and next is the offset
// at which to read again. In all other cases next is 0.
func (r *remoteReader) read(offset int64, o ReadOptions) (section *Section, next int64, err error) {
	if start := r.tier.current().LogStart; offset < start {
		return nil, 0, belowLogStart(offset, start)
	}
	if o.MaxBytes <= 0 && !o.AtLeastOneBatch {
		return nil, 0, nil
	}
	first := r.blocks.Pin(offset)
	if first == nil {
		if err = r.p.Err(); err == nil {
			// The loader returns ErrNotCached, or the error of a load that has recently failed. It
			// gets an empty Loads, so that a slow store does not use up the request's limit on
			// loads, and delay its other partitions.
			_, err = r.p.loader.read(&r.p.loader.remote, nil, offset, ReadOptions{AtLeastOneBatch: true, Loads: &Loads{}})
		}
		return nil, 0, err
	}
	// All responses share one limit, or a few stalled consumers would pin the whole cache. o.Pinned
	// is what this response has pinned so far. Only its first block, for which that is 0, is exempt,
	// so that every consumer makes progress. A later one that exceeds the limit counts as not cached.
	shared := r.p.engine.remote
	data := blockOf(first).from(offset)
	pinLimit := shared.options.CacheBytes / 4
	pinnable := pinLimit - max(o.Pinned, shared.pinned.Load())
	switch {
	case len(data) == 0: // the block has no batch from offset on
		first.Release(false)
		return nil, first.End, nil
	case o.Pinned > 0 && first.Size > pinnable:
		first.Release(false)
		return nil, 0, ErrNotCached
	}
	size := o.cut(int64(len(data)), segment.BatchSize(data))
	if size == 0 {
		first.Release(false)
		return nil, 0, nil
	}
	s := &remoteSection{blocks: []*rangecache.Entry{first}, pinned: first.Size, whole: size == int64(len(data))}
	if s.whole {
		maxSize := o.cut(math.MaxInt64, 0) // what the options allow, however much is readable
		size += s.extend(r.blocks, maxSize-size, pinnable)
		for _, e := range s.blocks {
			e.MarkRead()
		}
		// The loader learns how far this reader has come, and may load the next blocks ahead.
		r.p.loader.streams.ReadRemote(first.First, s.end(), s.pinned, r.fillWindow)
	}
	shared.pinned.Add(s.pinned)
	more := !s.whole || s.end() < o.limit(r.p.Offsets())
	return &Section{partition: r.p, from: offset, remote: s, offset: int64(len(blockOf(first).data) - len(data)), size: size, more: more}, 0, nil
}

// extend adds the next blocks that are cached and fit whole, and returns their size in bytes.
// remaining bounds that size, and pinnable bounds the cache memory of the whole section.
func (r *remoteSection) extend(cached *rangecache.Set, remaining, pinnable int64) (added int64) {
	for len(r.blocks) < maxSectionBlocks {
		e := cached.Pin(r.end())
		if e == nil {
			break
		}
		size := int64(len(blockOf(e).data))
		if e.First != r.end() || added+size > remaining || r.pinned+e.Size > pinnable || !r.abortsContinueIn(blockOf(e)) {
			e.Release(false)
			break
		}
		r.blocks = append(r.blocks, e)
		r.pinned += e.Size
		added += size
	}
	return added
}

// abortsContinueIn reports whether the next block knows each aborted transaction whose marker lies
// beyond the section. After a repair, the next block may lack such a marker. If the section
// included that block, a consumer would skip the producer's batches up to the end of the section.
func (r *remoteSection) abortsContinueIn(next *remoteBlock) bool {
	for _, a := range blockOf(r.blocks[len(r.blocks)-1]).aborted {
		if a.LastOffset >= r.end() && !slices.Contains(next.aborted, a) {
			return false
		}
	}
	return true
}

func (r *remoteSection) end() int64 { return r.blocks[len(r.blocks)-1].End }

func (r *remoteSection) copyTo(p []byte, position int64) {
	for _, e := range r.blocks {
		data := blockOf(e).data
		skipped := min(position, int64(len(data)))
		p = p[copy(p, data[skipped:]):]
		position -= skipped
	}
}

func (r *remoteSection) release(shared *remoteTier) {
	shared.pinned.Add(-r.pinned)
	for _, e := range r.blocks {
		e.Release(r.whole)
	}
}

// aborted lists the aborted transactions of the blocks, ordered by marker. It leaves out those
// whose marker is below the offset from: a consumer would never see that marker, and would skip the
// producer's next transaction.
func (r *remoteSection) aborted(from int64) (found []AbortedTransaction) {
	for _, e := range r.blocks {
		found = append(found, blockOf(e).aborted...)
	}
	found = slices.DeleteFunc(found, func(a AbortedTransaction) bool { return a.LastOffset < from })
	slices.SortStableFunc(found, func(a, b AbortedTransaction) int { return cmp.Compare(a.LastOffset, b.LastOffset) })
	return slices.Compact(found)
}

// remoteBlock is a verified block in the cache. It is served without its object's index.
type remoteBlock struct {
	data    []byte
	aborted []AbortedTransaction // that overlap it
}

func blockOf(e *rangecache.Entry) *remoteBlock {
	b, _ := e.Value.(*remoteBlock)
	return b
}

// from returns the batches that end at or after offset.
func (b *remoteBlock) from(offset int64) []byte {
	data := b.data
	for len(data) > 0 && batch.Batch(data).LastOffset() < offset {
		data = data[segment.BatchSize(data):]
	}
	return data
}

// searchTiers calls search with the current view, and repeats it with a new view in two cases:
//   - Local retention has removed files meanwhile. The records between the old and the new
//     RemoteEnd may then have been searched in neither tier. Only a result below them is certain.
//   - The search has failed while the log start moved, so retention may have caused the error.
func (r *remoteReader) searchTiers(ctx context.Context, search func(manifest.TierView) (TimestampOffset, error)) (TimestampOffset, error) {
	for {
		v := r.tier.current()
		found, err := search(v)
		now := r.tier.current()
		skipped := now.RemoteEnd() > v.RemoteEnd() && (found.Offset < 0 || found.Offset >= v.RemoteEnd())
		overtaken := err != nil && now.LogStart != v.LogStart
		if !skipped && !overtaken {
			return found, err
		}
		if ctx.Err() != nil {
			return noRecord, context.Cause(ctx)
		}
	}
}

// failedLookup returns the error of a lookup by time. It reports a damaged or missing object only
// if the log start has not moved since the view v, because retention may otherwise have deleted it.
func (r *remoteReader) failedLookup(ctx context.Context, v manifest.TierView, err error) error {
	if isDamagedObject(err) && r.tier.current().LogStart == v.LogStart {
		r.reportFailedRead(v.LogStart, err)
	}
	return cmp.Or(context.Cause(ctx), r.p.Err(), remoteError(err))
}

// segmentsSince iterates over the segments that only the store has, and that may have a record of
// the time ms or later.
func (r *remoteReader) segmentsSince(ctx context.Context, v manifest.TierView, ms int64) iter.Seq2[manifest.RemoteSegment, error] {
	return func(yield func(manifest.RemoteSegment, error) bool) {
		if v.MaxTimestampBelow(v.RemoteEnd()) < ms {
			return
		}
		for _, run := range v.Runs {
			if run.MaxTimestamp < ms {
				continue
			}
			for s, err := range r.tier.servedSegments(ctx, v, max(run.First, v.LogStart), min(run.End, v.RemoteEnd())) {
				if (err != nil || s.Timestamp >= ms) && !yield(s, err) {
					return
				}
			}
		}
	}
}

// firstSince returns the first record below limit whose timestamp is at least ms, or noRecord. It
// searches the records that only the store has.
func (r *remoteReader) firstSince(ctx context.Context, v manifest.TierView, ms, limit int64) (TimestampOffset, error) {
	found := noRecord
	search := func(b batch.Batch) error {
		if found.Offset >= 0 || b.MaxTimestamp() < ms || b.Count() == 0 {
			return nil
		}
		var damage, err error
		found, damage, err = r.p.decodeAndSearch(ctx, b, ms, limit)
		return errors.Join(damage, err)
	}
	for s, err := range r.segmentsSince(ctx, v, ms) {
		var blocks []object.Block
		if err == nil {
			blocks, err = r.searchedBlocks(ctx, v, s)
		}
		for _, b := range blocks {
			if err == nil && found.Offset < 0 && b.MaxTimestamp >= ms {
				err = r.eachBatch(ctx, max(b.First, v.LogStart), limit, search)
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

// raiseNewest raises newest to the largest timestamp of the records that only the store has. The
// timestamp in a segment's key is only an upper bound, so the indexes of the most promising
// segments decide.
func (r *remoteReader) raiseNewest(ctx context.Context, v manifest.TierView, newest, limit int64) (int64, error) {
	var candidates []manifest.RemoteSegment
	for s, err := range r.segmentsSince(ctx, v, newest+1) {
		if err != nil {
			return 0, r.failedLookup(ctx, v, err)
		}
		candidates = append(candidates, s)
	}
	slices.SortFunc(candidates, func(a, b manifest.RemoteSegment) int { return cmp.Compare(b.Timestamp, a.Timestamp) })
	for _, s := range candidates {
		if s.Timestamp <= newest {
			break
		}
		blocks, err := r.searchedBlocks(ctx, v, s)
		for _, b := range blocks {
			// The index answers for a block that is wholly within the bounds. One that the log start
			// or limit cuts must be read.
			if b.First >= v.LogStart && b.End <= limit {
				newest = max(newest, b.MaxTimestamp)
			} else if err == nil && b.First < limit {
				err = r.eachBatch(ctx, max(b.First, v.LogStart), limit, func(b batch.Batch) error {
					newest = max(newest, segment.RecordTimestamp(b))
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

// searchedBlocks returns those blocks of a segment that a lookup searches. It leaves out blocks
// below the log start, beyond the end of the run, or with offsets that the local files serve.
func (r *remoteReader) searchedBlocks(ctx context.Context, v manifest.TierView, s manifest.RemoteSegment) ([]object.Block, error) {
	index, err := r.indexOf(ctx, s)
	if err != nil {
		return nil, err
	}
	end := min(v.EndOf(s.RemoteKey), v.RemoteEnd())
	return slices.DeleteFunc(slices.Clone(index.From(v.LogStart)), func(b object.Block) bool { return b.First >= end }), nil
}

// eachBatch visits the batches of one block, from offset to below limit.
func (r *remoteReader) eachBatch(ctx context.Context, offset, limit int64, visit func(batch.Batch) error) error {
	e, err := r.loadBlock(ctx, offset)
	if err != nil {
		return err
	}
	defer e.Release(true)
	for data := blockOf(e).from(offset); len(data) > 0 && batch.Batch(data).BaseOffset() < limit; data = data[segment.BatchSize(data):] {
		if err := visit(data[:segment.BatchSize(data)]); err != nil {
			return err
		}
	}
	return nil
}
