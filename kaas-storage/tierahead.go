package storage

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-storage/internal/object"
)

const (
	// One connection is too slow for a consumer, so read-ahead uses parallel GETs.
	readAheadGet  = 4 << 20
	aheadSegments = 32 // at once
)

// fillWindow loads the uncached part of window bytes, starting at offset.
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

// loadAhead starts the GETs for about the given number of bytes, starting at offset. It stops
// silently at an error, which the reader's own load reports.
func (r *remoteReader) loadAhead(ctx context.Context, offset, bytes, window int64) {
	v := r.tier.current()
	var segments []RemoteSegment
	// The indexes load in parallel, one window before their blocks. The first segment does not count.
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
		segments, next = append(segments, s), v.EndOf(s.RemoteKey)
	}
	for _, s := range segments {
		index, err := r.indexOf(ctx, s)
		if err != nil {
			return
		}
		if bytes = r.loadBlocksAhead(s.RemoteKey, index, offset, min(v.EndOf(s.RemoteKey), v.RemoteEnd()), bytes); bytes <= 0 {
			return
		}
	}
}

// loadBlocksAhead loads blocks of the offsets [from, to), and returns how much is left of bytes.
func (r *remoteReader) loadBlocksAhead(key RemoteKey, index *object.Index, from, to, bytes int64) int64 {
	var get []blockLoad
	for _, b := range index.From(from) {
		if b.First >= to {
			break
		}
		load := newBlockLoad(index, b)
		if bytes -= b.Size; bytes >= 0 || b.First <= from {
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
