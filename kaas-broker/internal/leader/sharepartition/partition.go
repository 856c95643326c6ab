package sharepartition

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

type phase int

const (
	loading phase = iota
	failed        // to load; it is unloaded after loadBackoff
	loaded
	unloaded
)

// Partition is a share-partition during one leadership and one state epoch.
type Partition struct {
	manager *Manager
	group   *group
	source  Source
	start   int64 // for the next load; belongs to the goroutine that queues or sends that

	reading     chan struct{}    // a mutex that can be awaited with a timeout
	skipped     atomic.Bool      // the release of reading must wake the fetches
	recordBytes int64            // average of the last acquisition; guarded by reading
	slowCheck   chan checkResult // of a claim check that a fetch has left behind; guarded by reading

	mu       sync.Mutex
	phase    phase
	ranges   ranges
	counted  int64 // its part of Manager.unfinished
	used     time.Time
	timer    *time.Timer // for the first lock's expiry, or the end of loadBackoff
	watchers map[chan<- struct{}]struct{}
	full     bool // a fetch has found no capacity for new records
	awaited  bool // a fetch waits for confirmed to rise

	letters share.DeadLetters
	due     []share.Range // the waiting records of the last durable state
	sending bool          // queued for their letters, or writing them

	epoch            int64
	sequence, stored int64         // of the last change, and of the last durable one
	queued           bool          // for a write
	sent, confirmed  Mark          // when the last call began, and the last successful one
	progressed       chan struct{} // closed when confirmed rises or the partition is unloaded
}

// Ticket stands for acknowledgements that may not be durable yet. The zero Ticket has none.
type Ticket struct {
	partition *Partition
	applied   Mark
}

// Wait returns nil when the acknowledgements are durable, else ErrUnloaded or the cause of ctx.
func (t Ticket) Wait(ctx context.Context) error {
	p := t.partition
	if p == nil {
		return nil
	}
	for {
		p.mu.Lock()
		confirmed, phase, progressed := p.confirmed, p.phase, p.progressed
		p.mu.Unlock()
		switch {
		case confirmed > t.applied:
			return nil
		case phase == unloaded:
			return ErrUnloaded
		}
		select {
		case <-progressed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// Watch sends to ch, without blocking, when Manager.Open and Acquire are worth calling again. Give ch
// a buffer of one.
func (p *Partition) Watch(ch chan<- struct{}) (stop func()) {
	stopLog := p.source.Log.Watch(ch)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.watchers[ch] = struct{}{}
	if p.phase == unloaded {
		p.wakeLocked()
	}
	return func() {
		stopLog()
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.watchers, ch)
	}
}

func (p *Partition) wakeLocked() {
	p.full, p.awaited = false, false
	for ch := range p.watchers {
		select {
		case ch <- struct{}{}:
		default:
		}
	}
}

// changedLocked must follow each change of the ranges.
func (p *Partition) changedLocked(t tally) {
	growth := p.ranges.unfinished - p.counted
	p.counted += growth
	p.manager.unfinished.Add(growth)
	p.manager.report(p.source, t)
	if p.full && growth < 0 || t.records[released]+t.records[expired] > 0 {
		p.wakeLocked()
	}
	switch expiry, locked := p.ranges.nextExpiry(); {
	case locked && p.timer == nil:
		p.timer = time.AfterFunc(time.Until(expiry), p.expire)
	case locked:
		p.timer.Reset(time.Until(expiry))
	case p.timer != nil:
		p.timer.Stop()
	}
}

func (p *Partition) expire() {
	now := time.Now()
	p.unlock(func(l lock) bool { return !l.expires.After(now) }, expired)
}

// unlock does nothing after the leadership has ended: members cannot acknowledge then, which must
// not cost their records an attempt.
func (p *Partition) unlock(match func(lock) bool, why outcome) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ranges.unfinished == 0 || p.source.Log.Err() != nil {
		return
	}
	t := p.ranges.unlock(match, why, rulesOf(p.manager.options.Settings(p.source.Group)))
	p.changedLocked(t)
	if t.records[why]+t.records[dropped] > 0 {
		p.storeLocked()
	}
}

// sweep unloads the partition if it is no longer needed, and otherwise checks its state epoch.
func (p *Partition) sweep() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.phase != loaded {
		return
	}
	_, locked := p.ranges.nextExpiry()
	idle := len(p.watchers) == 0 && time.Since(p.used) >= idleTimeout
	ended, durable := p.source.Log.Err() != nil, p.stored == p.sequence
	if ended && (durable || idle) || idle && durable && !locked && !p.sending {
		p.unloadLocked()
	} else {
		p.queueWriteLocked()
	}
}

func (p *Partition) unload() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unloadLocked()
}

func (p *Partition) unloadLocked() {
	if p.phase == unloaded {
		return
	}
	p.phase, p.ranges = unloaded, ranges{}
	p.manager.remove(p)
	p.changedLocked(tally{})
	p.wakeLocked()
	close(p.progressed)
}
