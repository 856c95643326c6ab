package storage

import "time"

// WithCheckpointInterval limits how long a Reader must wait for acknowledged records. If there are
// new ones, a checkpoint starts that long after the last one has ended. Each takes up to five syncs.
//
// Negative means no limit, and zero the default. For OpenLog that is the larger of Options.IdleAfter
// and Options.CheckpointAfter, normally 5 s. For Engine.OpenLog it is no limit, because its logs
// may share their syncs in a journal.
func WithCheckpointInterval(d time.Duration) LogOption {
	return func(l *logOptions) { l.checkpointInterval = d }
}

// checkpointTimer starts the checkpoints of WithCheckpointInterval.
type checkpointTimer struct {
	interval time.Duration // 0 or less: none
	since    time.Time     // the end of the last checkpoint, so that a slow disk has time for appends
	pending  *time.Timer   // nil while there are no new records
}

func (c *checkpointer) setInterval(interval time.Duration) {
	c.p.mu.Lock()
	defer c.p.mu.Unlock()
	c.timer.interval = interval
	c.restartTimerLocked()
}

func (c *checkpointer) restartTimerLocked() {
	if c.timer.pending != nil {
		c.timer.pending.Stop()
	}
	c.timer.pending, c.timer.since = nil, time.Now()
	c.scheduleLocked()
}

// scheduleLocked sets the timer once. The end of the next checkpoint restarts it.
func (c *checkpointer) scheduleLocked() {
	t := &c.timer
	if t.interval <= 0 || t.pending != nil || c.dirty.bytes == 0 {
		return
	}
	t.pending = time.AfterFunc(max(t.interval-time.Since(t.since), time.Until(c.dirty.retryAt)), func() {
		c.p.mu.Lock()
		defer c.p.mu.Unlock()
		if t.pending = nil; c.dirty.bytes > 0 {
			c.startLocked()
		}
	})
}
