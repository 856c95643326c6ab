package stores

import (
	"context"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/logends"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// NextProducerBlock implements producerids.Source. It fails while the cluster directory is out of
// service: producer ids are unique only where mkdir is exclusive.
//
// The end of each block is stored like that of a log. A new block below a stored end shows that an older
// copy has replaced the counter. The stored end may be a second old, so the counter then skips far ahead.
func (s *Stores) NextProducerBlock(ctx context.Context) (first, count int64, err error) {
	if err := s.Volumes.Refusal(volumes.ClusterDir); err != nil {
		return 0, 0, err
	}
	// The lookup comes first, because other brokers may store the ends of later blocks at any time.
	used, err := s.LogEnds.Lookup(ctx, logends.ProducerIDs, time.Now())
	if err != nil {
		return 0, 0, fmt.Errorf("take a block of producer ids: %w", err)
	}
	first, count, err = s.Cluster.NextProducerBlock(ctx)
	if err == nil && first < used.Offset {
		s.options.Logger.Error().Int64("next", first).Int64("used_below", used.Offset).
			Msg("an older copy has replaced producer_ids in the cluster directory; the ids continue above all that can have been used")
		first, count, err = s.skipProducerIDs(ctx, used.Offset)
	}
	if err != nil {
		return 0, 0, err
	}
	s.LogEnds.Note(logends.ProducerIDs, storage.LogEnd{Offset: first + count})
	return first, count, nil
}

// skipProducerIDs takes a block far above the id used.
func (s *Stores) skipProducerIDs(ctx context.Context, used int64) (first, count int64, err error) {
	if err := s.Cluster.SkipProducerIDs(time.Now()); err != nil {
		return 0, 0, err
	}
	first, count, err = s.Cluster.NextProducerBlock(ctx)
	if err == nil && first < used {
		return 0, 0, fmt.Errorf("producer id %d may be in use: this machine's clock is behind that of an earlier repair", first)
	}
	return first, count, err
}
