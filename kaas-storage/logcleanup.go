package storage

// This file has the retention and the compaction of a Log. The engine runs both periodically, but a
// program may end before the first period does. So with WithRetention or WithCompaction, the Log
// also starts them itself.

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// retentionSegments is how many segments WithRetention divides a limit into.
	retentionSegments = 8
	// The smallest segments that WithRetention chooses, because each one is up to four files.
	minRetentionSegment    = 4 << 10
	minRetentionSegmentAge = time.Second
)

// WithRetention deletes the oldest records once they are older than age, or while the log has at
// least bytes without them. So a busy log takes bytes, and up to about a quarter more. A limit of 0
// or less means none. It replaces the retention of WithConfig, in any order.
//
// Retention deletes whole segments. So this option also shortens them to an eighth of each limit,
// unless WithConfig has changed SegmentBytes or SegmentAge.
//
// It runs when the log is opened and closed, after each segment's worth of appends, and every
// Options.RetentionInterval, five minutes by default. If that is negative, it never runs.
func WithRetention(age time.Duration, bytes int64) LogOption {
	return func(l *logOptions) { l.retain = func(c Config) Config { return c.withRetention(age, bytes) } }
}

// withRetention applies WithRetention. In the result, a limit of -1 means none.
func (c Config) withRetention(age time.Duration, bytes int64) Config {
	c = c.withDefaults()
	defaults := DefaultLogConfig()
	c.Delete = true
	c.RetentionAge = -1
	c.RetentionBytes = -1
	if age > 0 {
		c.RetentionAge = age
		if c.SegmentAge == defaults.SegmentAge {
			c.SegmentAge = min(c.SegmentAge, max(age/retentionSegments, minRetentionSegmentAge))
		}
	}
	if bytes > 0 {
		c.RetentionBytes = bytes
		if c.SegmentBytes == defaults.SegmentBytes {
			c.SegmentBytes = min(c.SegmentBytes, max(bytes/retentionSegments, minRetentionSegment))
		}
	}
	return c
}

// applyRetention runs retention now, and waits until its files are removed. It does so only with
// WithRetention. A program that has its limits from WithConfig, and ends before the engine's first
// periodic retention, relies on keeping its records.
func (l *Log) applyRetention(ctx context.Context) {
	if l.retains {
		l.partition.remover.wait(ctx, true) // true starts a retention pass before the wait
	}
}

// noteAppend starts retention after each segment's worth of appended bytes. Otherwise a fast writer
// would outgrow the size limit within Options.RetentionInterval.
func (l *Log) noteAppend(bytes int) {
	p := l.partition
	c := l.partition.config.Load()
	if !l.retains || c.RetentionBytes < 0 {
		return
	}
	appended := l.appended.Add(int64(bytes))
	if appended < c.SegmentBytes {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.err == nil && !p.handover && p.remover.startRetentionLocked() {
		l.appended.Store(0)
	}
}

// checkLiteral warns of ineffective retention in a Config that was written as a literal. It skips
// one that derives from DefaultConfig, which sets Config.complete. A broker's topics have such a
// Config, with Kafka's combinations of settings, such as an unused retention.ms when they are
// compacted.
func (p *Partition) checkLiteral(c Config) {
	if !c.complete {
		p.warnOfIneffectiveRetention(c.withDefaults())
	}
}

// warnOfIneffectiveRetention logs a warning if the retention limits have no effect, or the log can
// far exceed them because one segment is more than twice a limit. It does not correct the settings,
// because that would delete records which the program has kept so far.
func (p *Partition) warnOfIneffectiveRetention(c Config) {
	const wholeSegments = "retention deletes only whole segments, so the log can far exceed "
	switch {
	case c.RetentionAge < 0 && c.RetentionBytes < 0:
	case !c.Delete:
		p.logger().Warn().Msg("Config.RetentionAge and Config.RetentionBytes delete nothing without Config.Delete: " +
			"set it, or use storage.WithRetention")
	case c.RetentionBytes >= 0 && c.SegmentBytes/2 > max(c.RetentionBytes, minRetentionSegment):
		p.logger().Warn().Int64("retention_bytes", c.RetentionBytes).Int64("segment_bytes", c.SegmentBytes).
			Msg(wholeSegments + "Config.RetentionBytes: lower Config.SegmentBytes, or let storage.WithRetention choose it")
	case c.RetentionAge >= 0 && c.SegmentAge/2 > max(c.RetentionAge, minRetentionSegmentAge):
		p.logger().Warn().Stringer("retention_age", c.RetentionAge).Stringer("segment_age", c.SegmentAge).
			Msg(wholeSegments + "Config.RetentionAge: lower Config.SegmentAge, or let storage.WithRetention choose it")
	}
}

const (
	// compactionSegment is the segment size of WithCompaction. It is small because the last segment
	// is never compacted.
	compactionSegment = 4 << 20
	// maxDirtySegments is the number of uncompacted segments at which Close compacts, however small
	// they are. It bounds the files of a program that runs often, because each run adds a segment.
	maxDirtySegments = 16
)

// WithCompaction removes records that a later one of the same key has replaced. Every record then
// needs a key. One with a nil value is a tombstone, and is removed after Config.DeleteRetention. The
// option sets Config.Compact, and segments of 4 MiB unless another option has changed their size.
//
// An open log is compacted in the background. For programs that run only briefly, Close compacts too:
// at 16 uncompacted segments, or above Config.MinCleanableDirtyRatio with at least half a segment of
// uncompacted bytes. It spends at most Options.IODeadline on that, and only logs a failure. If
// Options.CompactionInterval is negative, nothing is compacted.
func WithCompaction() LogOption { return func(l *logOptions) { l.compact = true } }

func (c Config) withCompaction() Config {
	c = c.withDefaults()
	c.Compact = true
	if c.SegmentBytes == DefaultLogConfig().SegmentBytes {
		c.SegmentBytes = compactionSegment
	}
	return c
}

// compactBeforeClose is the compaction in Close that WithCompaction describes, or else the merge of
// small segments. It returns at its deadline even if a file call hangs.
func (l *Log) compactBeforeClose(ctx context.Context) {
	p := l.partition
	if ctx.Err() != nil || p.engine.compactionInterval() < 0 || p.volume.Full() {
		return
	}
	var compact func(context.Context) error
	switch {
	case l.compacts && p.Config().Compact:
		compact = l.compactIfDue
	case p.mayMerge():
		compact = l.mergeIfDue
	default:
		return
	}
	ctx, cancel := context.WithTimeout(ctx, p.engine.options.IODeadline)
	defer cancel()
	err := vfs.BoundedCall{Go: p.spawn}.Run(ctx, func() error { return l.compactAfterCheckpoint(ctx, compact) })
	if err != nil && p.Err() == nil {
		p.logger().Warn().Err(err).Msg("log is closed without a compaction")
	}
}

// compactAfterCheckpoint checkpoints the log, calls compact, and waits until the replaced files are
// removed.
func (l *Log) compactAfterCheckpoint(ctx context.Context, compact func(context.Context) error) error {
	p := l.partition
	// A Reader sees only the records below the recovery point. So the checkpoint comes first, in
	// case ctx ends during the compaction and Close can write nothing more.
	err := p.checkpointer.maintain(ctx, func() error {
		if !p.checkpointer.behindRecoveryPoint() {
			return nil
		}
		return p.checkpointer.checkpoint(ctx, func(*manifest.Manifest) {})
	})
	if err != nil {
		return err
	}
	if err := compact(ctx); err != nil {
		return err
	}
	p.mu.Lock()
	removing := p.remover.removing
	p.mu.Unlock()
	if removing == nil {
		return nil
	}
	return logdir.Await(ctx, removing) // the handover would stop the removal of the inputs
}

// compactIfDue compacts the log if WithCompaction says that Close does. Dirty segments and bytes are
// those that no compaction has seen yet.
func (l *Log) compactIfDue(ctx context.Context) error {
	p := l.partition
	candidate, worth, err := p.worthCompacting(p.now())
	dirtySegments := 0
	for _, s := range candidate.inputs {
		if s.End.Load() > candidate.firstDirty {
			dirtySegments++
		}
	}
	due := dirtySegments >= maxDirtySegments || (worth && candidate.dirtyBytes >= p.Config().SegmentBytes/2)
	if !due || err != nil {
		return err
	}
	return p.compactNow(ctx)
}
