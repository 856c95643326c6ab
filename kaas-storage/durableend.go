package storage

import "path"

// This file serves TakeOptions.Durable, with which a caller keeps the end of a log outside of its
// directory. Only a takeover compares the two, so a leader whose directory was renamed makes way for
// one; see location.go.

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
