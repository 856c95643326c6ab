package storage

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

// maxGroup bounds the bytes of one vectored write, so that the first waiter of a group is not
// delayed by a queue that keeps growing.
const maxGroup = 4 << 20

// committer takes the appends of one partition to the disk. Its goal is that no acknowledged record is
// lost, even if another leader takes over at any moment and this process does not know yet.
//
// Appends queue up in groups, and each group is one commit with two stages:
//
//  1. store writes the group, and syncs it or copies it into the journal.
//  2. confirm waits for a claim check, or for the journal, which makes one. The next commit can be
//     stored meanwhile.
//
// Then the group is published: the high watermark passes it, and its producers wake up.
//
// A direct commit syncs the segment itself. A journaled one leaves the segment unsynced, and its
// bytes may even stay in a write buffer of this process for a while; see
// JournalOptions.BufferBytes.
//
// These are the invariants:
//
//   - A commit's claim check begins after its sync has ended. A new leader removes the claim before it
//     reads the log, so it finds every record whose check has passed. With the check first, it could
//     read the log before the record is there. Only Config.FlushMessages above 1 publishes earlier.
//   - One goroutine at a time, the writer, is in the first stage. Two syncs of a file never overlap,
//     because the kernel reports a failed write-back to only one of them.
//   - Groups are published in the order of their offsets, although checks return in any order.
//   - If the journal refuses a group or fails, that group and all later ones in flight are committed
//     again, directly. Any other error fails every group that is not published. A failed sync is never
//     repeated, because the second one could report success for lost bytes.
//
// An idle partition has no goroutine. An append starts a writer, which gives that role up for the
// second stage, so that another goroutine can store the next group.
//
// A commit is in flight from begin until it is published or dropped. planLocked (commitplan.go)
// lets several be in flight only if they have the same segment, kind and journal. For example, the
// groups A, B and C are journaled, and the journal fails after it has stored A:
//
//	Event                   inFlight                 groups
//	all three are stored    A, B, C                  A, B, C
//	B ends, not durable     A, B (repeat), C         A, B, C
//	A ends, is published    B (repeat), C            B, C
//	C ends, not durable     none                     B, C
//
// B and C are then queued again, and the next writer commits them directly.
type committer struct {
	p          *Partition
	work       func()                          // calls run; made once, because every burst of appends starts it
	onDurable  func(LogEnd)                    // see TakeOptions.Durable
	confirming sync.WaitGroup                  // the commits in the second stage
	spareWatch atomic.Pointer[logdir.Watchdog] // kept for reuse by the next claim check
	// needsEvidence turns the write buffer off until this leader's first sync, if an older manifest
	// may still exist. Should this leader's manifest be lost, recovery.MissedManifest can detect
	// that only by a record of this epoch in a segment's file.
	needsEvidence atomic.Bool
	// urgent is set while appends are refused until the queued ones are synced, as in a handover.
	// The partition's commits then go first when they wait for bandwidth.
	urgent bandwidth.Urgency

	// Guarded by Partition.mu.
	groups    []*commitGroup // not yet published, oldest first
	inFlight  []*commit      // the commits of the first groups, or one that only syncs
	writing   bool           // there is a writer
	unsynced  unsynced
	synced    int64  // the offset after the last synced and checked record
	durable   LogEnd // like synced, but records in the journal count too
	syncWaits []syncWait

	// Only the writer uses these.
	watch       *logdir.Watchdog // ends the leadership if a file call of the first stage hangs
	lastWritten *segment.Segment // the segment of the latest write
	lastBegan   time.Time        // when the latest commit began; see awaitInterval
	burst       pace.Burst
}

// unsynced tracks writes that are not synced yet. Journaled commits stay unsynced until the journal
// is trimmed or their write buffer is due, and others for a second at most.
type unsynced struct {
	segments  []*segment.Segment // oldest first
	directory bool               // a segment's file is new, so the directory needs a sync
	bytes     int64              // only those that are not in a journal
	records   int64              // likewise
	due       bool               // syncSoonLocked has asked for a sync
	timer     *time.Timer        // see scheduleSyncLocked
	// unjournaled is set when a group was published without a sync or a journal entry.
	unjournaled bool

	bufferTimer   *time.Timer // runs from the first buffered group on
	bufferExpired bool        // bufferTimer has fired, so the next commit syncs the segment
}

// clear keeps the capacity of the list, which every commit fills again.
func (u *unsynced) clear() {
	u.stopTimer()
	clear(u.segments)
	*u = unsynced{segments: u.segments[:0]}
}

func (u *unsynced) stopTimer() {
	if u.timer != nil {
		u.timer.Stop()
	}
	if u.bufferTimer != nil {
		u.bufferTimer.Stop()
	}
}

// syncWait is a caller that needs everything below offset synced and checked, whatever
// FlushMessages says.
type syncWait struct {
	offset int64
	done   chan error // of capacity 1
}

func newCommitter(p *Partition, synced int64) *committer {
	c := &committer{p: p, synced: synced}
	c.watch = c.newWatchdog()
	c.work = func() {
		defer p.work.Done()
		c.run()
	}
	return c
}

func (c *committer) newWatchdog() *logdir.Watchdog {
	return &logdir.Watchdog{Deadline: c.p.engine.options.IODeadline, Expired: func() {
		c.p.fail(fmt.Errorf("commit of %s: %w", c.p.label, ErrStalled))
	}}
}

// openGroupLocked returns the group that takes the next append to s.
func (c *committer) openGroupLocked(s *segment.Segment, size int64) *commitGroup {
	if n := len(c.groups); n > 0 {
		g := c.groups[n-1]
		if !g.started && g.segment == s && g.bytes+size <= min(maxGroup, c.largestSync()) {
			return g
		}
	}
	g := newCommitGroup(s)
	c.groups = append(c.groups, g)
	return g
}

// groupOfLocked returns the group that contains offset, or nil if that group is published.
func (c *committer) groupOfLocked(offset int64) *commitGroup {
	for _, g := range c.groups {
		if offset < g.end {
			return g
		}
	}
	return nil
}

// openLocked reports whether commits may begin and be published. They may not after the leadership
// has ended, or while it is suspended: a commit has found no space, and only reads are served.
func (c *committer) openLocked() bool { return c.p.err == nil && c.p.suspended.err == nil }

// idleLocked reports whether no commit is under way, or none can be published any more.
func (c *committer) idleLocked() bool { return !c.openLocked() || (!c.writing && len(c.inFlight) == 0) }

// startLocked starts a writer if a commit can begin. Otherwise the end of a commit in flight does.
func (c *committer) startLocked() {
	if c.writing {
		return
	}
	_, c.writing = c.planLocked()
	if c.writing {
		c.p.work.Add(1)
		go c.work()
	}
}

// run commits groups until none can begin. Its goroutine starts as the writer, and gives that role
// up for the second stage of each commit. It returns if another goroutine has taken the role
// meanwhile.
func (c *committer) run() {
	// After a lazy takeover, the manifest of this epoch must be written before its first record.
	if err := c.p.completion.await(c.p.engine.ctx); err != nil {
		c.p.fail(err)
		return
	}
	for {
		c.measureIfDue()
		c.awaitInterval()
		c.awaitBurst()
		next := c.begin()
		if next == nil {
			return
		}
		err := c.store(next)
		if logdir.IsFull(err) {
			err = c.storeWhenFull(next, err)
		}
		if err != nil {
			c.fail(err)
			return
		}
		if !c.finish(next) {
			return
		}
	}
}

// begin puts the next commit in flight and returns it. If none can begin, it gives up the writer's
// role and returns nil.
func (c *committer) begin() *commit {
	c.p.mu.Lock()
	defer c.p.mu.Unlock()
	planned, possible := c.planLocked()
	if !possible {
		c.writing = false
		return nil
	}
	next := new(planned)
	next.began = time.Now()
	c.lastBegan = next.began
	if next.group != nil {
		next.group.started = true
	}
	// committing counts the partitions that have commits in flight, so only the first commit adds
	// to it; the later ones have the same journal. From that count, chooseLocked learns whether the
	// journal would save calls.
	if len(c.inFlight) == 0 && next.journal != nil {
		next.journal.committing.Add(1)
	}
	c.inFlight = append(c.inFlight, next)
	return next
}

// finish is the second stage of a commit. It reports whether the caller is the writer again.
func (c *committer) finish(stored *commit) (writer bool) {
	mu := &c.p.mu
	c.confirming.Add(1)
	defer c.confirming.Done()

	// The next group can be stored while this one waits for its check. A refusal by the journal,
	// which leaves the commit without an entry, is recorded first. The next writer must not journal
	// a later group, because a replay stops at a gap.
	mu.Lock()
	stored.repeat = stored.kind == journaled && stored.entry == nil
	c.writing = false
	c.startLocked()
	mu.Unlock()

	durable, err := c.confirm(stored)
	// The commit gives up its share of the volume's bandwidth.
	c.leaveWindow(stored, durable)
	if err != nil {
		if logdir.IsFull(err) {
			c.p.volume.NoteRefusal(err)
		}
		c.fail(err)
		return false
	}

	mu.Lock()
	defer mu.Unlock()
	stored.ended = true
	stored.repeat = !durable
	c.publishEndedLocked()
	if c.writing {
		return false
	}
	// Groups may have waited for this commit, and no other goroutine would look at them.
	c.writing = true
	return true
}

// publishEndedLocked publishes the commits in flight in order, and stops at the first that has not
// ended or has to be repeated. A commit to repeat goes back into the queue with all later ones, as
// soon as all of them have ended.
func (c *committer) publishEndedLocked() {
	for len(c.inFlight) > 0 && c.inFlight[0].ended && !c.inFlight[0].repeat {
		c.publishLocked(c.inFlight[0])
		c.dropInFlightLocked(1)
	}
	running := slices.ContainsFunc(c.inFlight, func(other *commit) bool { return !other.ended })
	if !running {
		// Their groups are still in c.groups, so the writer plans them again.
		c.dropInFlightLocked(len(c.inFlight))
	}
}

// dropInFlightLocked forgets the oldest commits in flight. With the last of them, the partition
// stops counting in ownJournal.committing.
func (c *committer) dropInFlightLocked(count int) {
	dropsLast := count > 0 && count == len(c.inFlight)
	if dropsLast && c.inFlight[0].journal != nil {
		c.inFlight[0].journal.committing.Add(-1)
	}
	c.inFlight = slices.Delete(c.inFlight, 0, count)
}

// fail ends every commit in flight. It also ends the leadership, unless the error is a lack of
// space and Partition.suspend can keep serving reads.
func (c *committer) fail(err error) {
	if c.p.suspend(err) {
		return
	}
	// A file may be missing because the next leader has removed it, and Explain then returns
	// ErrFenced. If a file is missing although the claim exists, the checkpointer records how far
	// the log was durable.
	err = c.p.claim.Explain(err)
	if logdir.IsGone(err) {
		c.p.checkpointer.noteRemovalInCommit()
	}
	c.p.fail(err)
}

// syncSoonLocked asks for a sync of what is written, and does not wait for it.
func (c *committer) syncSoonLocked() {
	c.unsynced.due = true
	c.startLocked()
}

// syncTo waits until everything below offset is synced and checked.
func (c *committer) syncTo(ctx context.Context, offset int64) error {
	p := c.p
	p.mu.Lock()
	if p.err != nil {
		defer p.mu.Unlock()
		return p.err
	}
	if c.synced >= offset {
		p.mu.Unlock()
		return nil
	}
	if err := p.suspended.err; err != nil {
		p.mu.Unlock()
		return err
	}
	wait := syncWait{offset: offset, done: make(chan error, 1)}
	c.syncWaits = append(c.syncWaits, wait)
	c.startLocked()
	p.mu.Unlock()
	select {
	case err := <-wait.done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// finishSyncWaitsLocked wakes the callers whose offset is synced, or all of them with an error.
func (c *committer) finishSyncWaitsLocked(err error) {
	kept := c.syncWaits[:0]
	for _, w := range c.syncWaits {
		if err == nil && w.offset > c.synced {
			kept = append(kept, w)
			continue
		}
		w.done <- err
	}
	c.syncWaits = kept
}

// failLocked fails every group that is not published, and every wait for a sync.
func (c *committer) failLocked(err error) {
	for _, g := range c.groups {
		c.p.volume.Space.Written.Add(g.bytes) // they no longer count as writes under way
		g.finish(err)
	}
	c.groups = nil
	c.dropInFlightLocked(len(c.inFlight))
	c.unsynced.stopTimer()
	c.finishSyncWaitsLocked(err)
}

// progress returns the offset after the last synced and checked record, and the last segment of
// this leader's epoch that has a batch, or nil.
func (c *committer) progress() (synced int64, last *segment.Segment) {
	c.p.mu.Lock()
	defer c.p.mu.Unlock()
	return c.synced, c.p.lastOwn.segment
}

// scheduleSyncLocked bounds how long published records stay unsynced.
func (c *committer) scheduleSyncLocked() {
	if c.unsynced.timer != nil {
		return
	}
	c.unsynced.timer = time.AfterFunc(c.p.config.Load().syncDelay(), func() {
		c.p.mu.Lock()
		defer c.p.mu.Unlock()
		c.syncSoonLocked()
	})
}

// awaitInterval delays a small commit until Options.CommitInterval has passed since the previous
// one began, so that its group can grow. A partition that is bound to a journal does not wait here,
// because the journal keeps the interval.
func (c *committer) awaitInterval() {
	p := c.p
	o := &c.p.engine.options
	if o.CommitInterval <= 0 || p.journaling.binding.Load() != nil || p.config.Load().FlushMessages > 1 {
		return
	}
	p.mu.Lock()
	small := len(c.groups) == 1 && c.groups[0].bytes <= o.Journal.MaxGroupBytes
	p.mu.Unlock()
	if wait := o.CommitInterval - time.Since(c.lastBegan); small && wait > 0 {
		select {
		case <-time.After(wait):
		case <-p.ended:
		}
	}
}

// minBurst is the least number of expected batches that is worth a wait.
const minBurst = 2

// awaitBurst lets the next group grow to the number of batches that pace.Burst expects. A client
// sends several requests as soon as it has its responses, and a short wait lets them share one
// sync.
func (c *committer) awaitBurst() {
	batches, deadline := c.burst.Expected()
	if batches < minBurst || !time.Now().Before(deadline) {
		return
	}
	c.p.mu.Lock()
	g := c.queuedLocked()
	canGrow := g != nil && !g.started && g == c.groups[len(c.groups)-1]
	if !canGrow || g.batches >= batches {
		c.p.mu.Unlock()
		return
	}
	grown := make(chan struct{})
	g.expected = batches
	g.grown = grown
	c.p.mu.Unlock()
	select {
	case <-grown:
		c.burst.Waited(true)
	case <-time.After(time.Until(deadline)):
		c.burst.Waited(false)
	case <-c.p.ended:
	}
}
