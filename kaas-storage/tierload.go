package storage

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/object"
	"github.com/kaas-rs/kaas/kaas-storage/internal/rangecache"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
)

const (
	// cachedPage is how many keys a read lists.
	cachedPage = 128

	// Estimates of memory, in bytes: of a cache entry, and of an element of a listing or an index.
	entryMemory   = 512
	elementMemory = 56
)

// remoteReader is a partition's share of the remote cache, and the loads that fill it. A remote
// segment is one object in the store, and a run is a gapless series of them. The manifest lists
// only the runs, of which a manifest.TierView is a copy. So a read of an offset needs three things,
// each of which is cached by offset range:
//   - A listing of the store says which remote segment has the offset (segmentAt).
//   - That segment's index says which of its blocks has the offset (indexOf).
//   - The block has the batches, under one checksum (loadBlock). The offsets after a segment's last
//     batch have an empty block.
//
// load fetches them for a read that has missed the cache. fillWindow reads ahead of a consumer, so
// that its next reads do not miss.
//
// A block's cache entry is created before its download, so that all its readers share one GET. It
// cannot be evicted while a caller has pinned it, which lasts until Release. Once loaded, it is
// also protected from eviction until a reader has consumed it, or for rangecache.Protection.
type remoteReader struct {
	p    *Partition
	tier *tiering

	blocks, indexes, listings *rangecache.Set
	metadata                  singleflight.Group          // see loadMetadata
	failure                   atomic.Pointer[readFailure] // the last failed read
	warned                    atomic.Int64                // when a failure was last logged, in Unix nanoseconds
}

func (r *remoteReader) open(t *tiering) {
	r.p = t.p
	r.tier = t
	shared := t.p.engine.remote
	r.blocks, r.indexes, r.listings = shared.blocks.NewSet(), shared.metadata.NewSet(), shared.metadata.NewSet()
}

func (r *remoteReader) close() {
	r.blocks.Close()
	r.indexes.Close()
	r.listings.Close()
}

// remoteError returns an ErrRemote with only the text of the cause. If it wrapped the cause, callers
// would take the errors of a directory store for those of a volume.
func remoteError(cause error) error { return fmt.Errorf("%w: %s", ErrRemote, cause.Error()) }

// load runs in the background for a Partition.Read that has missed the cache; see source.load. It
// puts the block into the cache and returns no section, so after a success it returns ErrNotCached,
// which makes Read look again. It does the same if the leadership has ended or the log start has
// passed the offset, so that Read reports that instead of a failure of the store.
func (r *remoteReader) load(d *load) (*Section, error) {
	e, err := r.loadBlock(r.tier.ctx, d.offset)
	if err == nil {
		e.Release(false) // not consumed: the block stays protected for the read that follows
	}
	if err == nil || r.tier.ctx.Err() != nil || d.offset < r.tier.current().LogStart {
		return nil, ErrNotCached
	}
	r.reportFailedRead(d.offset, fmt.Errorf("offset %d: %w", d.offset, err))
	last := r.warned.Load()
	now := time.Now().UnixNano()
	if now-last >= int64(logInterval) && r.warned.CompareAndSwap(last, now) {
		r.p.logger().Warn().Err(err).Int64("offset", d.offset).Msg("read from remote store failed")
	}
	return nil, remoteError(err)
}

// loadBlock returns the block of a tiered offset, pinned. Without anything cached it makes three
// requests: for a listing, the index and the block.
//
// It always asks the index which block has the offset, and does not take just any cached block that
// has it. The cache may still have one from a run that was shortened since (TierView.Cut), which
// has the offset too, but ends earlier.
func (r *remoteReader) loadBlock(ctx context.Context, offset int64) (*rangecache.Entry, error) {
	s, err := r.segmentAt(ctx, r.tier.current(), offset)
	if err != nil {
		return nil, err
	}
	index, err := r.indexOf(ctx, s)
	if err != nil {
		return nil, err
	}
	load := newBlockLoad(index, index.From(offset)[0])
	e, created := r.blocks.Load(load.cacheRange())
	load.entry = e
	if created { // otherwise the block is cached, or another caller is downloading it
		r.startDownload(s.RemoteKey, []blockLoad{load})
	}
	if err := e.AwaitValue(ctx); err != nil {
		e.Release(false)
		return nil, err
	}
	return e, nil
}

// loadMetadata calls load once for all concurrent callers with the same name. The end of ctx ends
// only the wait of this caller, and the load goes on.
func loadMetadata[T any](ctx context.Context, r *remoteReader, name string, load func(context.Context) (T, error)) (value T, err error) {
	slots := r.p.engine.remote.metadataPermits
	loaded := r.metadata.DoChan(name, func() (any, error) {
		if err := slots.Acquire(r.tier.ctx, 1); err != nil {
			return nil, err
		}
		defer slots.Release(1)
		return load(r.tier.ctx)
	})
	select {
	case result := <-loaded:
		value, _ = result.Val.(T)
		return value, result.Err
	case <-ctx.Done():
		return value, context.Cause(ctx)
	}
}

// segmentAt returns the remote segment that serves offset, from a cached listing or a new one.
func (r *remoteReader) segmentAt(ctx context.Context, v manifest.TierView, offset int64) (manifest.RemoteSegment, error) {
	cache := r.listings
	cached, _ := cache.Get(offset).([]manifest.RemoteSegment)
	if i := slices.IndexFunc(cached, func(s manifest.RemoteSegment) bool { return v.Serves(s.RemoteKey, offset) }); i >= 0 {
		return cached[i], nil
	}
	return loadMetadata(ctx, r, strconv.FormatInt(offset, 10), func(ctx context.Context) (manifest.RemoteSegment, error) {
		served, err := r.tier.listServed(ctx, v, offset, cachedPage)
		if err != nil {
			return manifest.RemoteSegment{}, err
		}
		cache.Add(rangecache.Range{First: served[0].Base, End: served[len(served)-1].End, Size: entryMemory + elementMemory*int64(cap(served))}, served)
		return served[0], nil
	})
}

type cachedIndex struct {
	key   manifest.RemoteKey
	index *object.Index
}

// cachedIndex returns nil if the index must be loaded.
func (r *remoteReader) cachedIndex(key manifest.RemoteKey) *object.Index {
	if cached, _ := r.indexes.Get(key.Base).(cachedIndex); cached.key == key {
		return cached.index
	}
	return nil
}

func (r *remoteReader) indexOf(ctx context.Context, s manifest.RemoteSegment) (*object.Index, error) {
	if index := r.cachedIndex(s.RemoteKey); index != nil {
		return index, nil
	}
	key := r.tier.prefix + s.String()
	return loadMetadata(ctx, r, key, func(ctx context.Context) (*object.Index, error) {
		index, err := object.ReadIndex(recovery.ObjectReader(ctx, r.tier.store, key), s.Size)
		if err == nil && (index.Base != s.Base || index.End() != s.End) {
			err = fmt.Errorf("%w: it has offsets %d to %d", object.ErrDamaged, index.Base, index.End()-1)
		}
		if err != nil {
			// The index is located by the listed size, which changes if an operator replaces a
			// truncated object. So the next attempt must list again.
			r.listings.Forget(s.Base)
			return nil, fmt.Errorf("read index of %s: %w", key, err)
		}
		size := entryMemory + elementMemory*int64(len(index.Blocks)+len(index.Aborted))
		r.indexes.Add(rangecache.Range{First: s.Base, End: s.End, Size: size}, cachedIndex{s.RemoteKey, index})
		return index, nil
	})
}

// blockLoad is a block on its way into the cache.
type blockLoad struct {
	object.Block

	aborted []AbortedTransaction // those that overlap the block
	entry   *rangecache.Entry
}

func newBlockLoad(index *object.Index, b object.Block) blockLoad {
	load := blockLoad{Block: b}
	for _, a := range index.Aborted {
		if b.Size > 0 && a.LastOffset >= b.First && a.FirstOffset < b.End {
			load.aborted = append(load.aborted, AbortedTransaction(a))
		}
	}
	return load
}

// cacheRange returns the offsets and the memory of the block. An empty block counts no memory,
// because a read needs it in the cache together with the next block.
func (l blockLoad) cacheRange() rangecache.Range {
	r := rangecache.Range{First: l.First, End: l.End}
	if l.Size > 0 {
		r.Size = l.Size + entryMemory + elementMemory*int64(len(l.aborted))
	}
	return r
}

// startDownload loads consecutive blocks of one object with one GET, and finishes their entries.
func (r *remoteReader) startDownload(k manifest.RemoteKey, loads []blockLoad) {
	key := r.tier.prefix + k.String()
	fail := func(rest []blockLoad, err error) {
		for _, l := range rest {
			l.entry.Finish(nil, fmt.Errorf("read %s: %w", key, err))
		}
	}
	if err := r.p.engine.start(func() { fail(r.download(r.tier.ctx, key, loads)) }); err != nil {
		fail(loads, err)
	}
}

// download finishes the cache entry of each block as it arrives. After an error, it returns the
// blocks whose entries are not finished.
func (r *remoteReader) download(ctx context.Context, key string, loads []blockLoad) (rest []blockLoad, err error) {
	first := loads[0]
	last := loads[len(loads)-1]
	if err := first.entry.AwaitMemory(ctx); err != nil {
		return loads, err
	}
	var body io.ReadCloser // an empty block does not read it
	if size := last.Position + last.Size - first.Position; size > 0 {
		if body, err = r.tier.store.Get(ctx, key, first.Position, size); err != nil {
			return loads, err
		}
		defer body.Close()
	}
	for i, l := range loads {
		data := make([]byte, l.Size)
		if _, err := io.ReadFull(body, data); err != nil {
			return loads[i:], err
		}
		if err := l.Verify(data); err != nil {
			return loads[i:], err
		}
		if err := r.checkBatches(data); err != nil {
			return loads[i:], err
		}
		r.clearFailure(l.Block)
		l.entry.Finish(&remoteBlock{data: data, aborted: l.aborted}, nil)
	}
	return nil, nil
}

// checkBatches lets the readers of a block trust its batches. An upload verifies them, and the
// block's checksum covers them from then on. But uploads of v0.0.10 and earlier could include a
// wrong leader epoch. No repair changes an object, so that field is corrected here.
func (r *remoteReader) checkBatches(data []byte) error {
	for len(data) > 0 {
		b, rest, err := batch.Next(data)
		if err != nil {
			return err
		}
		if !b.ValidCRC() {
			return fmt.Errorf("%w: the batch at offset %d has a wrong checksum", object.ErrDamaged, b.BaseOffset())
		}
		if known := r.p.loader.epochAt(b.LastOffset()); known != NoEpoch && known != Epoch(b.LeaderEpoch()) {
			r.p.logger().Warn().Int64("offset", b.BaseOffset()).Msg("remote batch has a wrong leader epoch, and is served with the right one")
			b.SetLeaderEpoch(int32(known))
		}
		data = rest
	}
	return nil
}

const (
	// readAheadGet is the size in bytes of one GET of read-ahead. One connection is too slow for a
	// consumer, so a window is split into GETs that run in parallel.
	readAheadGet = 4 << 20
	// aheadSegments is the most remote segments that one call of loadAhead covers.
	aheadSegments = 32
)

// fillWindow reads ahead. The window is the number of bytes from offset on that should be cached,
// up to this partition's share of the cache, and fillWindow loads its uncached part. It does
// nothing unless a whole GET or half of the window is missing, and so makes no small requests.
func (r *remoteReader) fillWindow(offset, window int64) {
	window = min(window, r.blocks.Share())
	next, bytes := r.blocks.Missing(offset, window)
	if bytes > readAheadGet {
		bytes -= bytes % readAheadGet
	}
	if bytes > 0 && bytes >= min(readAheadGet, window/2) {
		r.loadAhead(r.tier.ctx, next, bytes, window)
	}
}

// loadAhead starts the GETs for about the given number of bytes, starting at offset, which is the
// window's first uncached offset. window is the size of the whole window, and decides only how far
// ahead indexes are loaded. loadAhead stops silently at an error, which the reader's own load
// reports.
func (r *remoteReader) loadAhead(ctx context.Context, offset, bytes, window int64) {
	v := r.tier.current()
	var segments []manifest.RemoteSegment
	// The first loop finds the segment of offset, and about one window of segments after it. It
	// loads the indexes of the latter in parallel, so that they are cached before their blocks are
	// due. The second loop loads only the blocks that fit into bytes.
	for next, left := offset, window; next >= v.LogStart && next < v.RemoteEnd() && left > 0 && len(segments) < aheadSegments; {
		s, err := r.segmentAt(ctx, v, next)
		if err != nil {
			break
		}
		if len(segments) > 0 {
			left -= s.Size
			if r.cachedIndex(s.RemoteKey) == nil {
				_ = r.p.engine.start(func() { _, _ = r.indexOf(ctx, s) })
			}
		}
		segments = append(segments, s)
		next = v.EndOf(s.RemoteKey)
	}
	for _, s := range segments {
		index, err := r.indexOf(ctx, s)
		if err != nil {
			return
		}
		bytes = r.loadBlocksAhead(s.RemoteKey, index, offset, min(v.EndOf(s.RemoteKey), v.RemoteEnd()), bytes)
		if bytes <= 0 {
			return
		}
	}
}

// loadBlocksAhead starts the GETs for blocks of the offsets [from, to), and returns how much is
// left of bytes. A result of 0 or less ends the read-ahead.
//
// The block of from is loaded even if it exceeds bytes, and is skipped if it gets no new cache
// entry. A GET needs consecutive blocks, so no later block is skipped: one that exceeds bytes, is
// already cached or gets no memory ends the read-ahead.
func (r *remoteReader) loadBlocksAhead(key manifest.RemoteKey, index *object.Index, from, to, bytes int64) int64 {
	var get []blockLoad // the blocks of the next GET
	for _, b := range index.From(from) {
		if b.First >= to {
			break
		}
		load := newBlockLoad(index, b)
		bytes -= b.Size
		if bytes >= 0 || b.First <= from {
			load.entry = r.blocks.LoadAhead(load.cacheRange())
		}
		if load.entry == nil {
			if b.First <= from { // the reader has asked for it meanwhile
				continue
			}
			bytes = 0
			break
		}
		if len(get) > 0 && b.Position+b.Size-get[0].Position > readAheadGet {
			r.startDownload(key, get)
			get = nil
		}
		get = append(get, load)
	}
	if len(get) > 0 {
		r.startDownload(key, get)
	}
	return bytes
}
