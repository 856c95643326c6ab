package storage

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// compactionSegment is small because the last segment is never compacted.
	compactionSegment = 4 << 20
	// maxDirtySegments bounds the files of a program that runs often: each run adds a segment.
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
	if c.Compact = true; c.SegmentBytes == DefaultLogConfig().SegmentBytes {
		c.SegmentBytes = compactionSegment
	}
	return c
}

func (l *Log) compactBeforeClose(ctx context.Context) {
	p := l.partition
	if !l.compacts || !p.Config().Compact || ctx.Err() != nil || p.engine.compactionInterval() < 0 || p.volume.Full() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, p.engine.options.IODeadline)
	defer cancel()
	err := vfs.BoundedCall{Go: p.spawn}.Run(ctx, func() error { return l.compactIfDue(ctx) })
	if err != nil && p.Err() == nil {
		p.logger().Warn().Err(err).Msg("log is closed without a compaction")
	}
}

func (l *Log) compactIfDue(ctx context.Context) error {
	p := l.partition
	// First, so that readers get every record even if ctx ends during the compaction.
	err := p.checkpointer.maintain(ctx, func() error {
		if !p.checkpointer.behindRecoveryPoint() {
			return nil
		}
		return p.checkpointer.checkpoint(ctx, func(*manifest.Manifest) {})
	})
	if err != nil {
		return err
	}
	if due, err := l.compactionDue(); !due || err != nil {
		return err
	}
	if err := p.compactNow(ctx); err != nil {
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

func (l *Log) compactionDue() (bool, error) {
	p := l.partition
	candidate, worth, err := p.worthCompacting(p.now())
	dirty := 0
	for _, s := range candidate.inputs {
		if s.End.Load() > candidate.firstDirty {
			dirty++
		}
	}
	return dirty >= maxDirtySegments || worth && candidate.dirty >= p.Config().SegmentBytes/2, err
}
