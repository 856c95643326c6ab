package api

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// parallelRemoteSearches bounds the concurrent searches of one request. Each takes several round
// trips to the remote store.
const parallelRemoteSearches = 32

// searchesRemote reports whether a lookup may have to wait for the remote store.
func (h *Handlers) searchesRemote(topic *catalog.Topic, index int32, timestamp int64) bool {
	if !isSearch(timestamp) {
		return false
	}
	p, err := h.partition(topic, index)
	return err == nil && p.Tiers().Remote
}

// searchRemote is asLeader for searches of the remote store. The request's own timeout replaces the
// broker's (KIP-1075).
func (h *Handlers) searchRemote(ctx context.Context, r *protocol.Request, hasTimeout bool, searches []leaderQuery) {
	if !hasTimeout {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, h.values().RemoteStorage().ListOffsetsTimeout)
		defer cancel()
	}
	inParallel(parallelRemoteSearches, len(searches), func(i int) { h.runQuery(ctx, r, &searches[i]) })
}

// tieredOffset answers timeLatestTiered and timeEarliestPendingUpload, with -1 if there is none.
func tieredOffset(topic *catalog.Topic, p *storage.Partition, timestamp int64, isolation int8) (offset int64, epoch int32) {
	end, bounds := p.Tiers().TieredEnd, p.Offsets()
	offset = end - 1
	if timestamp == timeEarliestPendingUpload {
		offset = max(end, bounds.LogStart)
	}
	if !topic.Effective.Remote.Enabled || offset < 0 || offset >= readableEnd(bounds, isolation) {
		return -1, -1
	}
	return offset, int32(p.EpochForOffset(offset))
}
