package storage

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
)

// This file decides what a partition's next commit is; committer describes how commits run. A
// commit takes the oldest queued group of appends, or has no group and only syncs earlier writes.
// It is in flight until it is published. planLocked asks three questions:
//
//   - Must the commit be durable before it is published (syncDueLocked)? If not, its kind is
//     withoutSync.
//   - If it must, how does it become durable (chooseLocked)?
//   - May it begin while earlier commits are in flight (mayOverlapLocked)?
//
// A durable commit costs a sync and a claim check. The kinds differ in which of the two they share
// with other partitions. The two kinds that sync the segment are called direct.
//
//	kind          syncs         checks the claim of  typical case
//	journaled     the journal   the journal          small groups of many partitions at once
//	journalClaim  the segment   the journal          bulk data of a bound partition
//	ownClaim      the segment   the partition        no journal, or alone on a local disk
//
// The journal's claim can stand in for that of a bound partition, because a takeover fences the
// journal that the manifest names before it reads the tail. The takeover then replays the journal:
// it continues the log with the journal's batches, up to the first gap in their offsets. So a group
// may be journaled only if every earlier record is synced or journaled too.

// planLocked returns the commit that can begin now, if there is one. Its kind is withoutSync, the
// zero value, unless a sync is due. It changes nothing.
func (c *committer) planLocked() (next commit, possible bool) {
	if !c.openLocked() {
		return commit{}, false
	}
	next.group = c.queuedLocked()
	if c.syncDueLocked(next.group) {
		next.kind, next.journal = c.chooseLocked(next.group)
	} else if next.group == nil {
		return commit{}, false
	}
	return next, len(c.inFlight) == 0 || c.mayOverlapLocked(next)
}

// queuedLocked returns the oldest group that is not in flight, or nil.
func (c *committer) queuedLocked() *commitGroup {
	if n := len(c.inFlight); n < len(c.groups) {
		return c.groups[n]
	}
	return nil
}

// mayOverlapLocked reports whether next may begin while earlier commits wait for a check or for the
// journal. It must wait until those have ended if it differs from them in its segment, its kind or
// its journal.
func (c *committer) mayOverlapLocked(next commit) bool {
	last := c.inFlight[len(c.inFlight)-1]
	switch {
	case len(c.inFlight) >= pace.MaxInFlight, !c.p.engine.mayOverlap(c.p.volume):
		return false
	case last.repeat:
		// The journal has refused the last group or failed, so that group will be committed again,
		// directly. A later group in the journal would follow a gap.
		return false
	case next.group == nil, last.group == nil, next.kind == withoutSync:
		return false
	}
	return next.group.segment == last.group.segment && next.kind == last.kind && next.journal == last.journal
}

// mayOverlap reports whether a commit on the volume may begin before the previous one has ended.
// Options.CommitInterval rules that out, because its purpose is to make fewer file calls.
func (e *Engine) mayOverlap(v *volume.Volume) bool {
	return e.options.CommitInterval <= 0 && v.Overlap.Allowed()
}

// syncDueLocked reports whether the next commit has to be durable before it is published. g is its
// group, or nil if no group is queued.
func (c *committer) syncDueLocked(g *commitGroup) bool {
	u := c.unsynced // a copy, to which g is added
	flush := c.p.config.Load().FlushMessages
	if g == nil && len(u.segments) == 0 {
		return false
	}
	if g != nil {
		// A queued group that is already written (inSegment) has failed in the journal, and its
		// producers still wait for it to be durable.
		if flush <= 1 || g.sync || g.inSegment {
			return true
		}
		u.bytes += g.bytes
		u.records += g.records
	}
	requested := u.due || len(c.syncWaits) > 0
	atLimit := u.records >= max(flush, 1) || u.bytes >= maxUnsynced || len(u.segments) >= maxUnsyncedSegments
	return requested || atLimit
}

// noteSyncLocked tells pace.Burst how many batches are unacknowledged at the end of a sync, from
// which it learns how many the next commit should wait for. With Config.FlushMessages above 1 it
// reports none, because producers then do not wait for syncs.
func (c *committer) noteSyncLocked(took time.Duration) {
	batches := 0
	bytes := int64(0)
	if c.p.config.Load().FlushMessages <= 1 {
		for _, g := range c.groups {
			batches += g.batches
			bytes += g.bytes
		}
	}
	c.burst.Synced(took, batches, bytes)
}

// chooseLocked decides how a commit that must be durable ends: through the journal if that saves
// calls, and else directly. It also returns the open journal that the partition is bound to, or
// nil.
func (c *committer) chooseLocked(g *commitGroup) (commitKind, *ownJournal) {
	// A commit may use a journal only while the manifest names it, or the next leader would neither
	// fence nor replay that journal. The binding is loaded under Partition.mu, so if a rebind
	// clears it later, the checkpoint of that rebind waits for this commit before it writes a
	// manifest without the journal.
	b := c.p.journaling.binding.Load()
	o := &c.p.engine.options
	if b == nil || b.journal.Err() != nil {
		return ownClaim, nil
	}
	// The journal saves calls only if other partitions commit at the same time. committing counts
	// the partitions that have commits in flight, which may include this one.
	others := b.journal.committing.Load()
	if len(c.inFlight) > 0 && c.inFlight[0].journal == b.journal {
		others--
	}
	shared := others > 0
	switch {
	case (shared || o.Journal.Always || o.CommitInterval > 0) && c.mayJournalLocked(g, b.journal):
		return journaled, b.journal
	case shared || b.journal.remote:
		return journalClaim, b.journal
	}
	// The partition commits alone, and not to a file server. A check of its own claim then asks no
	// server, and is cheaper than a shared one.
	return ownClaim, b.journal
}

// mayJournalLocked reports whether g may be acknowledged without a sync of its segment.
func (c *committer) mayJournalLocked(g *commitGroup, j *ownJournal) bool {
	p := c.p
	// The segment needs a sync if the commit is nothing but that, if the journal has failed to
	// store g, or if the records that the segment buffers in memory are due.
	if g == nil || g.inSegment || c.bufferDueLocked(g) {
		return false
	}
	// Bulk data bypasses the journal, so that it is written only once. The groups in flight count
	// too, because overlapping commits cut bulk data into small groups.
	if g.position+g.bytes-c.groups[0].position > p.engine.options.Journal.MaxGroupBytes {
		return false
	}
	// The first group of a segment is committed directly:
	//   - after a roll (lastWritten is set), because that syncs the previous segment, so that at
	//     most one has records that are durable only in the journal;
	//   - on a file server, because a killed process writes back each unsynced file before its
	//     sockets close, which after a new topic's first records would delay the failover by
	//     seconds;
	//   - in a compacted log, because compaction takes a segment only when the next has synced
	//     records.
	if g.position == 0 && (c.lastWritten != nil || j.remote || p.config.Load().Compact) {
		return false
	}
	// A group that was published without a sync or a journal entry (unjournaled) would be a gap for
	// the replay. If a caller waits for a sync anyway, g shares that sync.
	return !c.unsynced.unjournaled && len(c.syncWaits) == 0 && p.volume.HasJournalSpace()
}
