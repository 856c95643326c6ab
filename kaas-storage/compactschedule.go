package storage

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// maxCompactionBackoff bounds the time between two tries of a partition whose compaction fails.
const maxCompactionBackoff = time.Hour

// compactionLimits bound the compactions of an engine.
type compactionLimits struct {
	interval atomic.Int64 // nanoseconds between passes; negative: none
	memory   atomic.Int64 // bytes for the key map of one compaction
	rate     pace.Limiter // of the bytes that all compactions read and write
}

// compactions is the state of compaction on one volume (Kafka's LogCleanerManager). Each volume has
// its own, so that a volume that hangs does not stop compaction on the others.
//
// A pass is one call of Engine.compactDue, which looks at every partition of the volume and
// compacts those that are due, one after another. A compaction on request (Partition.compactNow)
// runs outside a pass, so token is needed besides passing.
type compactions struct {
	token   chan struct{} // a lock of capacity 1, held by the running compaction
	passing atomic.Bool   // a pass is under way; its goroutine owns last and failing
	last    time.Time     // when the last pass ended
	failing map[*Partition]compactionFailure
}

// compactionFailure delays the next attempt for a partition whose compaction has failed.
type compactionFailure struct {
	until   time.Time
	backoff retry.Backoff
}

func newCompactions() *compactions {
	return &compactions{token: make(chan struct{}, 1), last: time.Now(), failing: make(map[*Partition]compactionFailure)}
}

// SetCompaction changes Options.CompactionInterval and Options.CompactionMemory at run time. A
// running compaction keeps the old values.
func (e *Engine) SetCompaction(interval time.Duration, memory int) {
	o := Options{CompactionInterval: interval, CompactionMemory: memory}.withDefaults()
	e.compaction.interval.Store(int64(o.CompactionInterval))
	e.compaction.memory.Store(int64(o.CompactionMemory))
}

func (e *Engine) compactionInterval() time.Duration {
	return time.Duration(e.compaction.interval.Load())
}

// compactIfDue begins a pass over a volume, on a goroutine of the engine, when the last one ended
// long enough ago.
func (e *Engine) compactIfDue(c *compactions, partitions []*Partition) {
	if e.compactionInterval() < 0 || !c.passing.CompareAndSwap(false, true) {
		return
	}
	if time.Since(c.last) < e.compactionInterval() {
		c.passing.Store(false)
		return
	}
	e.work.Go(func() {
		defer c.passing.Store(false)
		e.compactDue(c, partitions)
		c.last = time.Now()
	})
}

// compactDue makes one pass. It compacts each partition that is worth it, in descending order of
// their dirty ratios. That ratio is the share of bytes that no compaction has seen.
func (e *Engine) compactDue(c *compactions, partitions []*Partition) {
	type due struct {
		partition *Partition
		candidate compactionCandidate
	}
	var all []due
	for _, p := range partitions {
		if !p.Config().Compact || p.Err() != nil {
			continue
		}
		if p.volume.Full() && !p.essential {
			continue // the outputs need space before the inputs free any
		}
		if time.Now().Before(c.failing[p].until) {
			continue
		}
		candidate, worth, err := p.worthCompacting(p.now())
		if err != nil {
			e.compactionFailed(p, err)
		} else if worth {
			all = append(all, due{p, candidate})
		} else if _, failed := c.failing[p]; failed { // nothing is left to retry
			delete(c.failing, p)
			p.uncompacted.Store(nil)
		}
	}
	slices.SortStableFunc(all, func(a, b due) int {
		switch x, y := a.candidate.ratio(), b.candidate.ratio(); {
		case x > y:
			return -1
		case x < y:
			return 1
		}
		return 0
	})
	for _, d := range all {
		e.compactOne(d.partition)
	}
	c.forgetFailures(partitions)
}

// compactOne compacts a partition if its settings still ask for that, and it is still worth it. It
// chooses the inputs again, because the earlier compactions of the pass may have taken long.
func (e *Engine) compactOne(p *Partition) {
	select {
	case p.upkeep.compactions.token <- struct{}{}:
	case <-e.ctx.Done():
		return
	}
	defer func() { <-p.upkeep.compactions.token }()
	candidate, worth, err := p.worthCompacting(p.now())
	if err == nil && !worth {
		return // The next pass ends the report of an earlier failure.
	}
	if err == nil && (!candidate.config.Compact || !p.confirmCleanup(candidate.config)) {
		return
	}
	if err == nil {
		err = p.compact(e.ctx, candidate)
	}
	if err != nil {
		e.compactionFailed(p, err)
		return
	}
	delete(p.upkeep.compactions.failing, p)
}

// compactionFailed records an error for CompactionError, and delays the partition's next attempt,
// each time for twice as long. It logs only the first failure of a series. It ignores a compaction
// that was merely interrupted.
func (e *Engine) compactionFailed(p *Partition, err error) {
	if errors.Is(err, errInputsGone) || p.Err() != nil || errors.Is(err, ErrClosed) || errors.Is(err, context.Canceled) {
		return
	}
	// The failure concerns no particular offset, so no new log start may clear it.
	p.uncompacted.Store(&uncompacted{cause: err, end: math.MaxInt64})
	p.wake()
	failure, again := p.upkeep.compactions.failing[p]
	if !again {
		p.logger().Error().Err(err).Msg("compaction failed; the log is unchanged, and compaction will be retried")
	}
	failure.backoff.Initial = e.compactionInterval()
	failure.backoff.Max = maxCompactionBackoff
	failure.until = time.Now().Add(failure.backoff.Next())
	p.upkeep.compactions.failing[p] = failure
}

// forgetFailures forgets the failures of partitions that are no longer in the list.
func (c *compactions) forgetFailures(partitions []*Partition) {
	for p := range c.failing {
		if !slices.Contains(partitions, p) {
			delete(c.failing, p)
		}
	}
}

// worthCompacting returns the candidate, which is the segments that may be compacted. The bool
// reports whether its dirty ratio is above Config.MinCleanableDirtyRatio, or a dirty segment is
// older than Config.MaxCompactionLag (Kafka's LogToClean).
func (p *Partition) worthCompacting(now time.Time) (compactionCandidate, bool, error) {
	config := p.Config()
	c, err := p.compactable(now)
	if err != nil || c.dirtyBytes == 0 {
		return c, false, err
	}
	if c.ratio() > config.MinCleanableDirtyRatio {
		return c, true, nil
	}
	overdue := false
	err = p.unlessReplaced(func() (err error) {
		overdue, err = c.overdue(config.MaxCompactionLag, now)
		return err
	})
	return c, overdue, err
}

// ratio is the share of bytes that no compaction has seen.
func (c compactionCandidate) ratio() float64 {
	return float64(c.dirtyBytes) / float64(max(c.cleanBytes+c.dirtyBytes, 1))
}
