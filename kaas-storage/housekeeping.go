package storage

// This file has the engine's periodic work, in two parts:
//
//   - For each partition, tendPartitions starts a checkpoint if it is idle, closes unused files,
//     checks that the active segment still exists, and starts retention and tiering.
//   - For each volume, refresh measures the free space and acts on it.

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
)

const (
	// shortTail is the size in bytes below which the tail of an idle partition may wait for
	// Options.CheckpointAfter. A takeover copies that much with one read and one write.
	shortTail = 1 << 20
	// lateCheckpoints is how many late checkpoints may begin in a second. Those are the ones that
	// save a takeover little; see startIfIdle. They need a limit because partitions often fall idle
	// together.
	lateCheckpoints = 8
)

// tendPartitions starts the checkpoints of idle partitions, closes their files and, with retain,
// starts retention. It is called once a second, and makes no file call itself. It visits the partitions
// of due, and those that gain or lose the right to keep their files open.
func (e *Engine) tendPartitions(partitions recency, due []*Partition, retain bool) {
	open := e.options.MaxOpenPartitions
	checkpoints := lateCheckpoints
	checkInterval := fileCheckInterval(due)
	if (open > 0 && len(partitions) > open) || e.options.CheckpointEarly {
		partitions.sort()
	}
	// After a sort, the partitions with the latest appends come first, and the first
	// MaxOpenPartitions keep their files open. The loop runs backward, so that the partition that
	// has been idle longest gets its checkpoint first. It is the least likely to get a new tail
	// soon.
	for i := len(partitions) - 1; i >= 0; i-- {
		p, keepOpen := &partitions[i], i < open
		if !p.due && p.keptOpen == keepOpen {
			continue
		}
		if p.checkpointer.startIfIdle(checkpoints > 0) {
			checkpoints--
		}
		p.loader.tick()
		p.housekeep(keepOpen, retain, checkInterval)
		p.noteVisit(keepOpen)
		p.keptOpen = keepOpen
		p.producerIDs, p.crowded = p.producerLoad()
	}
}

// startIfIdle starts a checkpoint if the partition has been idle for Options.IdleAfter, and has a
// tail or an outdated manifest.
//
// If Options.CheckpointAfter is above IdleAfter, a checkpoint that would save a takeover little
// waits longer, and is called late. The first row that matches gives the idle time that it needs:
//
//	the tail is                     late   idle time
//	smaller than a large manifest   yes    CheckpointAfter
//	below shortTail                 yes    CheckpointAfter, or IdleAfter if it may be early
//	any other                       no     IdleAfter
//
// It may be early with Options.CheckpointEarly, as far as the volume's budget allows. A late
// checkpoint starts only with mayBeLate, by which the caller limits their number, and one that is
// made early still counts as late. The result reports whether a late one has started.
func (c *checkpointer) startIfIdle(mayBeLate bool) (late bool) {
	c.p.mu.Lock()
	defer c.p.mu.Unlock()
	o := &c.p.engine.options
	idleFor := time.Since(c.dirty.last)
	if (c.dirty.bytes == 0 && !c.stored.outdated) || idleFor < o.IdleAfter || !c.mayStartLocked() {
		return false
	}
	costly := c.outweighsTailLocked()
	late = (c.dirty.bytes < shortTail || costly) && o.CheckpointAfter > o.IdleAfter
	if late && !mayBeLate {
		return false
	}
	if late && idleFor < o.CheckpointAfter {
		early := o.CheckpointEarly && !costly && c.p.volume.TakeEarlyCheckpoint()
		if !early {
			return false
		}
	}
	c.startLocked()
	return late
}

// housekeep closes files that are not in use, and begins a retention pass if asked to. With
// keepOpen, the files of the active segment stay open while the partition is idle.
func (p *Partition) housekeep(keepOpen, retain bool, checkInterval time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.err != nil || p.handover {
		return
	}
	idle := time.Since(p.checkpointer.dirty.last) >= p.engine.options.IdleAfter
	synced := idle && p.committer.idleLocked() && len(p.committer.unsynced.segments) == 0
	if idle && !keepOpen && len(p.committer.unsynced.segments) > 0 {
		p.committer.syncSoonLocked() // the file can be closed only after its sync
	}
	// The active segment may be closed only if the partition is idle and synced, and not kept open.
	closable := p.closableLocked(keepOpen || !synced)
	closeDirectory := synced && p.dir.Opened.Load()
	if !p.tidying && (closeDirectory || anyOpen(closable)) {
		p.tidying = true
		p.work.Go(func() { p.closeIdle(closable, closeDirectory) })
	}
	p.checkpointer.checkActiveIfDueLocked(checkInterval)
	p.tier.startIfDueLocked()
	if retain {
		p.remover.startRetentionLocked()
	}
}

// closableLocked returns all segments, or with keepActive all but the active one.
func (p *Partition) closableLocked(keepActive bool) []*segment.Segment {
	segments := *p.segments.Load()
	if keepActive && len(segments) > 0 && segments[len(segments)-1] == p.active {
		return segments[:len(segments)-1]
	}
	return segments
}

func anyOpen(segments []*segment.Segment) bool {
	for _, s := range segments {
		for _, file := range s.Files() {
			if file.Opened.Load() {
				return true
			}
		}
	}
	return false
}

// closeIdle closes the handles that were not used since the last time. Closing may wait for the
// file server, so no lock of the partition is held.
func (p *Partition) closeIdle(segments []*segment.Segment, directory bool) {
	for _, s := range segments {
		for _, file := range s.Files() {
			file.CloseIdle()
		}
	}
	if directory {
		p.dir.CloseIdle()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.tidying = false
}

// volumeUpkeep is the state of the engine's background work on one volume.
type volumeUpkeep struct {
	compactions *compactions
	garbage     chan struct{} // holds a token while the garbage of a takeover is removed

	takeovers     atomic.Int32 // under way
	refreshing    atomic.Bool  // Engine.refresh is running
	reserving     atomic.Bool  // Engine.reserveForBuffers is running
	loggedFull    atomic.Bool  // the state that was logged last
	loggedFailure time.Time    // when a failed refresh was logged last; guarded by refreshing
}

func newVolumeUpkeep() *volumeUpkeep {
	return &volumeUpkeep{compactions: newCompactions(), garbage: make(chan struct{}, 1)}
}

// logInterval is the least time between two lines of the log about a volume that fails.
const logInterval = time.Minute

// refresh measures a volume's free space and time, and acts on the result. It starts checkpoints
// for tails that a takeover might lack the space to copy. It also ends the leaderships that only
// serve reads since a commit found no space, once their takeover fits.
//
// count is the number of the volume's partitions. partitions lacks the dormant ones, which have no tail.
func (e *Engine) refresh(v *volume.Volume, u *volumeUpkeep, count int, partitions []*Partition) {
	countTails(&v.Space, count, partitions)
	if err := errors.Join(v.Refresh(), v.RefreshClock()); err != nil && time.Since(u.loggedFailure) >= logInterval {
		u.loggedFailure = time.Now()
		e.options.Logger.Warn().Err(err).Str("volume", v.ID).Msg("free space or time of volume's file system is unknown")
	}
	e.logWhetherFull(v, u)
	for _, p := range partitions {
		p.checkpointer.shortenTail()
	}
	endSuspended(v, partitions)
}

// reserveForBuffers enlarges the volume's reserve in the background, to cover the write buffers of
// all brokers. It does not begin during takeovers, which may need the space and the bandwidth.
func (e *Engine) reserveForBuffers(v *volume.Volume, u *volumeUpkeep, brokers int) {
	if !e.buffersOn(v) || u.takeovers.Load() > 0 || e.journals.currentOwner() == "" {
		return
	}
	e.startUnless(&u.reserving, func() {
		if err := v.ReserveForBuffers(e.ctx, e.buffers.Limit, int64(brokers)); err != nil && e.ctx.Err() == nil {
			e.options.Logger.Warn().Err(err).Str("volume", v.ID).Msg("the reserve could not be enlarged, so write buffers stay smaller")
		}
	})
}

// logWhetherFull logs once when a volume becomes full, and once when it has space again. Producers
// see only errors that they retry, so the log has to give the cause.
func (e *Engine) logWhetherFull(v *volume.Volume, u *volumeUpkeep) {
	err := v.FullError()
	full := err != nil
	wasFull := u.loggedFull.Swap(full)
	if full == wasFull {
		return
	}
	if err != nil {
		e.options.Logger.Error().Err(err).Str("volume", v.ID).Int64("wanted_bytes", v.ReopensAt()).
			Msg("volume is full: writes are refused until it has free space, reads continue")
		return
	}
	e.options.Logger.Info().Str("volume", v.ID).Msg("volume has free space again: writes resume")
}
