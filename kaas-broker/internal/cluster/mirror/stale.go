package mirror

import (
	"context"
	"math"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// pauseStale pauses the cleanup of the topics that have been out of date for long. A copy applies no
// retention while it follows, so its promotion would delete what may be the only records that are left.
//
// It precedes the promotion, so an interruption between the two leaves only a paused topic that follows.
func (m *mirror) pauseStale(ctx context.Context, rows []*assignment.Topic) error {
	m.measure(ctx)
	settings := m.Settings()
	var stale []*assignment.Topic
	m.observe(func(o *observations) {
		stale = filter(rows, func(row *assignment.Topic) bool {
			effective, _ := topicconfig.Resolve(settings, row.Config) // an invalid limit pauses the cleanup anyway
			return effective.NeedsPauseAfter(o.staleFor(row.ID, len(row.Partitions)))
		})
	})
	if len(stale) == 0 {
		return nil
	}
	if err := m.Topics.PauseCleanup(ctx, idsOf(stale)); err != nil {
		return err
	}
	m.log.Warn().Strs("topics", namesOf(stale)).Str("setting", topicconfig.CleanupPaused).
		Msg("retention and compaction are paused, because the copies may be long out of date; delete the setting to resume them")
	return nil
}

// staleFor returns how long ago a topic last had all of the source's records. If no leader has said
// that of one of its partitions, it may have been any time.
func (o *observations) staleFor(topic uuid.UUID, partitions int) time.Duration {
	var longest time.Duration
	for partition := range int32(partitions) {
		r, known := o.reports[assignment.Key{Topic: topic, Partition: partition}]
		if !known || r.Behind < 0 {
			return math.MaxInt64
		}
		longest = max(longest, r.age())
	}
	return longest
}
