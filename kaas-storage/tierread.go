package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/rangecache"
)

// maxSectionBlocks bounds the work for a section of very small segments.
const maxSectionBlocks = 64

// remoteSection is the part of a Section that comes from the store: consecutive blocks, pinned in
// the cache. Section.offset is its position in the first one.
type remoteSection struct {
	blocks []*rangecache.Entry
	pinned int64 // bytes
	whole  bool  // it reaches the end of its last block
}

// ReadWait is Read, but it waits for the remote store instead of returning ErrNotCached. It ignores
// ReadOptions.Pinned.
func (p *Partition) ReadWait(ctx context.Context, offset int64, o ReadOptions) (*Section, error) {
	o.Pinned = 0
	if section, err := p.Read(offset, o); !errors.Is(err, ErrNotCached) {
		return section, err
	}
	loaded := make(chan struct{}, 1)
	defer p.Watch(loaded)()
	for {
		if section, err := p.Read(offset, o); !errors.Is(err, ErrNotCached) {
			return section, err
		}
		if err := await(ctx, loaded); err != nil {
			return nil, err
		}
	}
}

// read reads from the cache. If the log has a gap at offset, next is the end of the gap.
func (r *remoteReader) read(offset int64, o ReadOptions) (section *Section, next int64, err error) {
	if start := r.tier.current().logStart; offset < start {
		return nil, 0, belowLogStart(offset, start)
	}
	if o.MaxBytes <= 0 && !o.AtLeastOneBatch {
		return nil, 0, nil
	}
	first := r.blocks.Pin(offset)
	if first == nil {
		return nil, 0, r.startLoad(offset)
	}
	data, pinnable := blockOf(first).from(offset), r.p.engine.remote.options.CacheBytes/4-o.Pinned
	switch {
	case len(data) == 0:
		first.Release(false)
		return nil, first.End, nil
	case o.Pinned > 0 && first.Size > pinnable:
		first.Release(false)
		return nil, 0, ErrNotCached
	}
	size := o.cut(int64(len(data)), batchSize(data))
	if size == 0 {
		first.Release(false)
		return nil, 0, nil
	}
	s := &remoteSection{blocks: []*rangecache.Entry{first}, pinned: first.Size, whole: size == int64(len(data))}
	if s.whole {
		size += s.extend(r.blocks, o.cut(unbounded, 0)-size, pinnable)
		r.readAhead(s)
	}
	more := !s.whole || s.end() < o.limit(r.p.Offsets())
	return &Section{partition: r.p, from: offset, remote: s, offset: int64(len(blockOf(first).data) - len(data)), size: size, more: more}, 0, nil
}

// extend adds the next blocks that are cached and fit whole, and returns their size.
func (r *remoteSection) extend(cached *rangecache.Set, room, pinnable int64) (added int64) {
	for len(r.blocks) < maxSectionBlocks {
		e := cached.Pin(r.end())
		if e == nil {
			break
		}
		size := int64(len(blockOf(e).data))
		if e.First != r.end() || added+size > room || r.pinned+e.Size > pinnable || !r.abortsContinueIn(blockOf(e)) {
			e.Release(false)
			break
		}
		r.blocks, r.pinned, added = append(r.blocks, e), r.pinned+e.Size, added+size
	}
	return added
}

// abortsContinueIn reports whether the next block has the same unfinished aborts. After a repair it
// may lack their markers, and a consumer would skip their producers to the end of the section.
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
		p, position = p[copy(p, data[skipped:]):], position-skipped
	}
}

func (r *remoteSection) release() {
	for _, e := range r.blocks {
		e.Release(r.whole)
	}
}

// aborted leaves out the markers below from: a consumer would never see them, and would skip the
// producer's next transaction.
func (r *remoteSection) aborted(from int64) (found []AbortedTransaction) {
	for _, e := range r.blocks {
		found = append(found, blockOf(e).aborted...)
	}
	found = slices.DeleteFunc(found, func(a AbortedTransaction) bool { return a.LastOffset < from })
	slices.SortStableFunc(found, func(a, b AbortedTransaction) int { return cmp.Compare(a.LastOffset, b.LastOffset) })
	return slices.Compact(found)
}

// Pinned is the memory of the remote cache that the section holds until Release, in bytes. It is 0
// for a section of a local file.
func (s *Section) Pinned() int64 {
	if s.remote == nil {
		return 0
	}
	return s.remote.pinned
}

// Aborted lists the aborted transactions that overlap a section that was read with
// ReadOptions.Committed, ordered by marker. Call it before Release.
//
// Errors: those of Partition.AbortedIn. ErrNotCached means that local retention has passed the
// section meanwhile: release it, and read again.
func (s *Section) Aborted() ([]AbortedTransaction, error) {
	if s.remote != nil {
		return s.remote.aborted(s.from), nil
	}
	p := s.partition
	end, err := s.End()
	if err != nil {
		return nil, err
	}
	found, err := p.AbortedIn(s.from, min(end, p.Offsets().LastStable))
	if start := p.tier.current().logStart; s.from < start {
		return nil, belowLogStart(s.from, start)
	}
	if errors.Is(err, ErrNotCached) {
		p.notify()
	}
	return found, err
}

func belowLogStart(offset, start int64) error {
	return fmt.Errorf("offset %d is below the log start %d: %w", offset, start, ErrOffsetOutOfRange)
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
		data = data[batchSize(data):]
	}
	return data
}
