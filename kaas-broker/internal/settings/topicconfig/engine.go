package topicconfig

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Storage returns what the log engine needs to know of the topic.
func (e Effective) Storage() storage.Config {
	c := storage.DefaultConfig() // not a literal: a setting of 0 is a limit
	c.SegmentBytes, c.SegmentAge, c.IndexInterval = e.SegmentBytes, e.segmentAge(), e.IndexIntervalBytes
	c.RetentionAge, c.RetentionBytes = e.RetentionAge, e.RetentionBytes
	c.Delete, c.Compact = e.Delete && !e.CleanupPaused, e.Compact && !e.CleanupPaused
	c.FlushMessages, c.FlushInterval = e.FlushMessages, e.FlushInterval
	c.AppendTime, c.ProducerExpiry = e.AppendTime, e.ProducerExpiry
	c.MinCleanableDirtyRatio, c.DeleteRetention = e.MinCleanableRatio, e.DeleteRetention
	c.MinCompactionLag, c.MaxCompactionLag = e.MinCompactionLag, e.MaxCompactionLag
	c.CompressionLevels, c.VerifyTransactions = e.CompressionLevels, e.VerifyTransactions
	c.Remote = e.Remote
	c.Remote.DeleteOnDisable = e.Remote.DeleteOnDisable && !e.CleanupPaused
	return c
}

// segmentAge closes a segment early enough for compaction to reach its records in
// max.compaction.lag.ms (KIP-354): only closed segments are compacted.
func (e Effective) segmentAge() time.Duration {
	if e.Compact {
		return min(e.SegmentAge, e.MaxCompactionLag)
	}
	return e.SegmentAge
}

// Rules returns what the check of produced batches needs to know: version is the Produce request's,
// now the broker's clock. The bound on decompressed bytes is left at its default.
func (e Effective) Rules(version int16, now time.Time) batch.Rules {
	return batch.Rules{
		Version:      version,
		MaxBytes:     e.MaxMessageBytes,
		SegmentBytes: int(e.SegmentBytes),
		Compacted:    e.Compact,
		AppendTime:   e.AppendTime,
		Compression:  e.Compression,
		Levels:       e.CompressionLevels,
		Now:          now.UnixMilli(),
		MaxBefore:    e.TimestampBeforeMaxMs,
		MaxAfter:     e.TimestampAfterMaxMs,
	}
}
