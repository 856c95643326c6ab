package storage

import "time"

const (
	// retentionSegments is how many segments WithRetention divides a limit into.
	retentionSegments = 8
	// The smallest segments that WithRetention chooses, because each one is up to four files.
	minRetentionSegment    = 4 << 10
	minRetentionSegmentAge = time.Second
)

// WithRetention deletes the oldest records once they are older than age, or while the log is larger
// than bytes. A limit of 0 or less means none. It replaces the retention of WithConfig, in any order.
//
// Retention runs every Options.RetentionInterval, five minutes by default, and deletes whole
// segments. So this option also shortens them to an eighth of each limit, unless WithConfig has
// changed SegmentBytes or SegmentAge.
func WithRetention(age time.Duration, bytes int64) LogOption {
	return func(l *logOptions) { l.retain = func(c Config) Config { return c.withRetention(age, bytes) } }
}

func (c Config) withRetention(age time.Duration, bytes int64) Config {
	c, defaults := c.withDefaults(), DefaultLogConfig()
	c.Delete, c.RetentionAge, c.RetentionBytes = true, -1, -1
	if age > 0 {
		if c.RetentionAge = age; c.SegmentAge == defaults.SegmentAge {
			c.SegmentAge = min(c.SegmentAge, max(age/retentionSegments, minRetentionSegmentAge))
		}
	}
	if bytes > 0 {
		if c.RetentionBytes = bytes; c.SegmentBytes == defaults.SegmentBytes {
			c.SegmentBytes = min(c.SegmentBytes, max(bytes/retentionSegments, minRetentionSegment))
		}
	}
	return c
}

// checkLiteral leaves a changed DefaultConfig alone: a broker's compacted topics have an unused
// retention.ms, as in Kafka.
func (p *Partition) checkLiteral(c Config) {
	if !c.complete {
		p.warnOfUnusedRetention(c.withDefaults())
	}
}

// warnOfUnusedRetention does not set Delete: a program that has kept its records so far would lose them.
func (p *Partition) warnOfUnusedRetention(c Config) {
	if !c.Delete && (c.RetentionAge >= 0 || c.RetentionBytes >= 0) {
		p.logger().Warn().Msg("Config.RetentionAge and Config.RetentionBytes delete nothing without Config.Delete: " +
			"set it, or use storage.WithRetention")
	}
}
