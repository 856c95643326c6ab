package storage

// Most partitions of a large broker are idle, and housekeeping has nothing to do for them. Such a
// partition becomes dormant, and is not visited until something wakes it.
//
// Everything that can give housekeeping work calls wake: an append, a new configuration, a load, a
// background task, a failed compaction, and the opening of the partition's directory. The last one
// covers all other file access, because the directory of a dormant partition is closed.
//
// No durability depends on this. A missed wake-up would delay housekeeping until the next retention
// check, which visits all partitions.

import (
	"slices"
	"time"
)

// dormantAfter is how many visits in a row must find a partition quiet. With two, a wake-up that
// races with one visit is still followed by another, and needs no lock.
const dormantAfter = 2

// Awake returns the open partitions that are not dormant, in no order. A dormant partition has had
// no recent appends, is not tiered and follows no mirror. It has no records from the future, and no
// error from Damage, CompactionError, ProducerLimitError or RemoteError. So a monitor can skip it.
func (e *Engine) Awake() (awake []*Partition) {
	for _, p := range e.snapshot().all {
		if !p.isDormant() {
			awake = append(awake, p)
		}
	}
	return awake
}

// Troubled returns the open partitions that have records from the future, or an error from Damage,
// CompactionError, ProducerLimitError or RemoteError, in no order. It may return others too.
func (e *Engine) Troubled() []*Partition {
	return slices.DeleteFunc(e.Awake(), func(p *Partition) bool { return !p.hasProblem() && p.ProducerLimitError() == nil })
}

func (p *Partition) isDormant() bool { return p.quietVisits.Load() >= dormantAfter }

// wake makes housekeeping visit the partition again. It takes no lock.
func (p *Partition) wake() {
	if p.quietVisits.Load() != 0 {
		p.quietVisits.Store(0)
	}
}

// noteVisit ends a visit of housekeeping.
func (p *Partition) noteVisit(keepOpen bool) {
	if !p.isQuiet(keepOpen) || p.hasProblem() {
		p.wake()
		return
	}
	p.quietVisits.Add(1)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.checkpointer.dirty.verified = time.Time{} // the time until the next check of files starts with the next visit
}

// isQuiet reports whether further visits would do nothing, as long as keepOpen stays the same.
func (p *Partition) isQuiet(keepOpen bool) bool {
	return p.isSettled(keepOpen) && p.loader.isIdle() && p.journaling.isSettled() &&
		!p.Following() && !p.config.Load().Remote.Enabled && !p.tier.current().InUse
}

// isSettled reports whether all records are in the manifest, and all unused files are closed.
func (p *Partition) isSettled(keepOpen bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := &p.checkpointer
	checkpointed := c.dirty.bytes == 0 && !c.stored.outdated && !c.dirty.checkpointing
	synced := p.committer.idleLocked() && len(p.committer.unsynced.segments) == 0
	working := p.tidying || p.remover.retaining != nil || p.remover.removing != nil
	if time.Since(c.dirty.last) < p.engine.options.IdleAfter || !checkpointed || !synced || working {
		return false
	}
	return p.suspended.err == nil && !p.admission.crowded && !p.dir.Opened.Load() && !anyOpen(p.closableLocked(keepOpen))
}

func (p *Partition) hasProblem() bool {
	_, _, future := p.FirstSegmentAfter(time.Now().UnixMilli())
	return future || p.Damage() != nil || p.uncompacted.Load() != nil || p.RemoteError() != nil
}

// isIdle reports whether tick has nothing left to do.
func (l *loader) isIdle() bool {
	if l.p.volume.Local {
		return true
	}
	if !l.streams.Empty() {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.loads) == 0 && l.fresh.Load() == l.p.watermark.Load()
}

// isSettled reports whether the partition's binding stays right while the journalState is the same.
func (j *journaling) isSettled() bool {
	if j.journals == nil {
		return true
	}
	state := j.journals.state()
	return j.journals.admits(j.path) && !j.needsRebind(state.enabled, state.current)
}

// journalState is what the bindings of all partitions of a journalSet depend on. After a change,
// housekeeping visits the dormant partitions too.
type journalState struct {
	enabled     bool
	current     *ownJournal
	quarantined int
}

func (h *journalSet) state() journalState {
	enabled := h.engine.journals.currentOwner() != ""
	h.mu.Lock()
	defer h.mu.Unlock()
	return journalState{enabled: enabled, current: h.usableLocked(), quarantined: len(h.quarantined)}
}
