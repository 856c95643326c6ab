package storage

import (
	"errors"
	"path"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// This file serves TakeOptions.Durable, with which a caller keeps the end of a log outside of its
// directory. Only a takeover compares the two. A leader whose directory was renamed would work on
// through its handles, and acknowledge records that no later leader finds. So it checks now and then
// that its path still leads to its files, and otherwise makes way for a takeover.

var errDisplaced = errors.New("another program has renamed or replaced it")

// followDurable applies TakeOptions.Durable to a new partition.
func (p *Partition) followDurable(o *TakeOptions) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.committer.onDurable = o.Durable
	if o.Durable != nil && o.Path != "" && p.volume.FS != nil {
		p.checkpointer.location = path.Join(o.JournalRoot, o.Path)
	}
	p.committer.durable = LogEnd{Epoch: p.claim.Epoch, Start: p.logStart.Load()}
	p.committer.noteDurableLocked()
}

// noteDurableLocked records that every later leader finds the records below the high watermark. A
// journaled commit proves that too, because no group is journaled after one that is not durable.
func (c *committer) noteDurableLocked() {
	c.durable.Offset = c.p.watermark.Load()
	if c.onDurable != nil {
		c.onDurable(c.durable)
	}
}

// noteStartLocked records the log start of a manifest whose claim check has passed.
func (c *committer) noteStartLocked(start int64) {
	if start == c.durable.Start {
		return
	}
	c.durable.Start = start
	if c.onDurable != nil {
		c.onDurable(c.durable)
	}
}

// checkLocation ends the leadership unless the partition's path leads to the manifest that a checkpoint
// has just written. The caller holds maintenance.
func (c *checkpointer) checkLocation() {
	if c.location == "" {
		return
	}
	err := c.withDeadline(func(watch *logdir.Watchdog) error {
		watch.Begin()
		if !c.isDisplaced(logdir.ManifestName(c.p.claim.Epoch)) {
			return nil
		}
		// A deletion removes the directory too, but the claim before it.
		if err := c.p.claim.Check(); err != nil {
			return err
		}
		return &StorageError{Op: "check directory", Path: c.p.dir.Path(), Err: errDisplaced}
	})
	if err != nil {
		c.p.fail(err)
	}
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
