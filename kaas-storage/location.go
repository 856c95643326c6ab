package storage

// Another program may rename a partition's directory, or remove its active segment, while it is led.
// The leader works on through its handles, and a commit makes no call that would notice. So each
// checkpoint, and a periodic check of each partition that takes appends, looks for both.
//
// These are the invariants:
//
//   - A leader that finds its directory displaced leaves every acknowledged record in it, so moving
//     the directory back loses nothing.
//   - Any other directory at that path is shorter than the stored end, and its takeover reports that;
//     see TakeOptions.Reached.

import (
	"context"
	"errors"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// A check costs several calls to a file server. So its interval grows with the number of partitions
// that take appends, between these bounds.
const (
	minFileCheckInterval = 5 * time.Second
	maxFileCheckInterval = time.Minute
	fileCheckSpacing     = time.Second / 2 // for each of those partitions
)

var errDisplaced = errors.New("another program has renamed or replaced it")

// fileCheckInterval returns how long a partition may take appends without a check of its files.
func fileCheckInterval(partitions []*Partition) time.Duration {
	var interval time.Duration
	for _, p := range partitions {
		p.mu.Lock()
		if p.checkpointer.needsFileChecksLocked() {
			interval += fileCheckSpacing
		}
		p.mu.Unlock()
	}
	return min(max(interval, minFileCheckInterval), maxFileCheckInterval)
}

// needsFileChecksLocked is false for an idle partition, which acknowledges nothing and whose
// checkpoint checks its files. The exception is one whose large manifest postpones that checkpoint.
func (c *checkpointer) needsFileChecksLocked() bool {
	return time.Since(c.dirty.last) < c.p.engine.options.IdleAfter || c.outweighsTailLocked()
}

// checkActiveIfDueLocked starts a checkpoint if the active segment's file is removed or displaced.
// checkFiles and checkLocation then handle that.
func (c *checkpointer) checkActiveIfDueLocked(interval time.Duration) {
	// Without a tail, the last checkpoint has checked the files after the last append.
	if c.dirty.bytes == 0 || c.dirty.verified.IsZero() {
		c.dirty.verified = time.Now()
	}
	if time.Since(c.dirty.verified) < interval || !c.needsFileChecksLocked() || c.p.active == nil {
		return
	}
	c.dirty.verified = time.Now()
	log := &c.p.active.Log
	c.p.work.Go(func() {
		if c.p.enterVolume() != nil {
			return
		}
		defer c.p.volume.Leave()
		if log.IsRemoved() || c.isDisplaced(log.Name.String()) {
			c.p.mu.Lock()
			defer c.p.mu.Unlock()
			c.startLocked()
		}
	})
}

// checkLocation ends the leadership unless the partition's path leads to the manifest that a checkpoint
// has just written. The caller holds maintenance.
func (c *checkpointer) checkLocation(ctx context.Context) {
	if c.location == "" {
		return
	}
	displaced := false
	err := c.withDeadline(func(watch *logdir.Watchdog) error {
		watch.Begin()
		displaced = c.isDisplaced(logdir.ManifestName(c.p.claim.Epoch))
		if !displaced {
			return nil
		}
		// A deletion removes the directory too, but the claim before it.
		return c.p.claim.Check()
	})
	if err != nil {
		c.p.fail(err)
		return
	}
	if displaced {
		c.p.fail(&StorageError{Op: "check directory", Path: c.p.dir.Path(), Err: errors.Join(errDisplaced, c.completeDirectory(ctx))})
	}
}

// completeDirectory refuses further appends, and stores the accepted ones in the directory itself. The
// journal is no place for them, because it is swept unless the directory that now has the path names it.
func (c *checkpointer) completeDirectory(ctx context.Context) error {
	if err := c.p.pauseAndSync(ctx); err != nil {
		return err
	}
	return c.p.journaling.bind(ctx, nil)
}

// isDisplaced reports whether the partition's path leads to an older version of one of this leader's
// files, or to none. The file only grows or is rewritten, so the same file, seen later, is never older.
// A call that fails for another reason shows nothing.
func (c *checkpointer) isDisplaced(name string) bool {
	if c.location == "" {
		return false
	}
	own, err := c.p.dir.Stat(name)
	if err != nil {
		return false
	}
	dir, err := c.p.volume.OpenDir(c.location)
	if err != nil {
		return logdir.IsGone(err)
	}
	defer dir.Close()
	found, err := dir.Stat(name)
	if err != nil {
		return logdir.IsGone(err)
	}
	return found.ModTime.Before(own.ModTime) || found.Size < own.Size
}
