package push

import (
	"context"
	"math"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// markerBytes is the size of a marker's batch.
const markerBytes = 78

// retention says which records a cluster may delete. It does so by whole segments, so two clusters
// with equal settings keep an expired record for different times.
type retention struct{ millis, bytes int64 }

func newRetention(values map[string]string) retention {
	if !strings.Contains(values[cleanupPolicy], "delete") || values[topicconfig.CleanupPaused] == "true" {
		return retention{math.MaxInt64, math.MaxInt64}
	}
	return retention{number(values, retentionMs), number(values, retentionBytes)}
}

// hasExpired reports whether retention may delete all records below an offset.
func (s span) hasExpired(ctx context.Context, kept retention, below int64) (bool, error) {
	now, expired := time.Now(), true
	err := s.scan(ctx, s.start, below, func(r record) bool {
		expired = isOlder(r.timestamp, kept.millis, now)
		return expired
	})
	if err != nil || expired {
		return err == nil, err
	}
	return s.fills(ctx, below, kept.bytes, false)
}

// fills reports whether the log from an offset on has at least a size. With markers, that is the
// estimated size of its copy.
func (s span) fills(ctx context.Context, from, size int64, markers bool) (bool, error) {
	if size == math.MaxInt64 {
		return false, nil
	}
	for c, err := range s.chunks(ctx, from, s.stable) {
		if err != nil {
			return false, err
		}
		taken := int64(c.bytes)
		if markers {
			holes := c.next - c.from
			taken = 0
			for _, b := range c.batches {
				taken, holes = taken+int64(len(b)), holes-int64(b.Count())
			}
			taken += max(holes, 0) * markerBytes
		}
		if size -= taken; size <= 0 {
			return true, nil
		}
	}
	return false, nil
}
