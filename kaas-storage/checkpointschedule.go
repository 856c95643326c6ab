package storage

// A checkpoint shortens the tail, whose size is checkpointer.dirty.bytes. That leaves a takeover
// less to copy, and shows the records to Readers. But it costs several syncs and writes the whole
// manifest, so it needs a reason. The usual one, that a tail has reached its limit, is in
// checkpointer.startIfDueLocked. The three parts of this file each serve another reason:
//
//  1. New records have waited long enough to be shown to Readers; see checkpointTimer.
//  2. The partition is idle. startIfIdle, in housekeeping.go, then weighs the manifest against the
//     tail, by the manifestSummary that is kept here. It delays a checkpoint that writes more than
//     it saves (outweighsTailLocked), and starts one even without a tail if the manifest is
//     outdated (noteOutdated).
//  3. The tails on a volume of a file server are together too long for a quick failover; see
//     shortenTails.

import (
	"cmp"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
)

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
	c.timer.pending = nil
	c.timer.since = time.Now()
	c.scheduleLocked()
}

// scheduleLocked sets the timer if there are new records and it is not running yet. Later appends
// do not postpone it. The end of the next checkpoint restarts it.
func (c *checkpointer) scheduleLocked() {
	t := &c.timer
	if t.interval <= 0 || t.pending != nil || c.dirty.bytes == 0 {
		return
	}
	restOfInterval := t.interval - time.Since(t.since)
	restOfBackoff := time.Until(c.dirty.retryAt)
	t.pending = time.AfterFunc(max(restOfInterval, restOfBackoff), func() {
		c.p.mu.Lock()
		defer c.p.mu.Unlock()
		t.pending = nil
		if c.dirty.bytes > 0 {
			c.startLocked()
		}
	})
}

const (
	// largeManifest is the size in bytes up to which a manifest counts as cheap to write.
	largeManifest = 64 << 10
	// learnedTimestamps is how many segments' largest timestamps, learned since the manifest was
	// written, justify a new one. Reading that many time indexes takes as many file calls as a
	// checkpoint.
	learnedTimestamps = 4
)

// manifestSummary describes the last manifest that was written, as far as that decides whether it
// is worth replacing.
type manifestSummary struct {
	bytes     int64
	producers int
	untimed   int  // segments whose largest timestamp it lacks
	outdated  bool // see noteOutdated
}

func summarize(m *manifest.Manifest, bytes int) manifestSummary {
	summary := manifestSummary{bytes: int64(bytes), producers: len(m.Producers)}
	for _, row := range m.Segments {
		if row.TimeSum == nil {
			summary.untimed++
		}
	}
	return summary
}

// ManifestSize returns the bytes of the last manifest that this leader has written, or 0. It grows
// with the segments, epochs and producers, and so does the CPU time of a handover and a takeover.
func (p *Partition) ManifestSize() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.checkpointer.stored.bytes
}

// outweighsTailLocked reports whether a checkpoint would write more than it saves a takeover: the
// manifest is large, and larger than the tail.
func (c *checkpointer) outweighsTailLocked() bool {
	return c.dirty.bytes > 0 && c.stored.bytes > max(largeManifest, c.dirty.bytes)
}

// noteOutdated reports whether a new manifest would save the next takeover work even if there is no
// tail. It stores the answer for startIfIdle. There are two such cases:
//
//   - More than half of the manifest's producers have expired.
//   - The largest timestamps of at least learnedTimestamps segments have been confirmed by their
//     batches, and the manifest lacks them.
func (c *checkpointer) noteOutdated() bool {
	untimed := 0
	for _, s := range *c.p.segments.Load() {
		if !s.Index.ConfirmsNewest() {
			untimed++
		}
	}
	c.p.mu.Lock()
	defer c.p.mu.Unlock()
	mostProducersExpired := 2*len(c.p.producers) < c.stored.producers
	learned := c.stored.untimed - untimed
	c.stored.outdated = mostProducersExpired || learned >= learnedTimestamps
	if c.stored.outdated {
		c.p.wake()
	}
	return c.stored.outdated
}

const (
	// tailBudget is how many bytes a failover of this engine should copy on a volume of a file
	// server. Local volumes have no budget.
	tailBudget = 16 << 20
	// tailCheckpoints is how many checkpoints may run at once to keep that budget.
	tailCheckpoints = 16
	// shortenTails leaves a tail alone if it is smaller than manifestsPerLongTail times the
	// partition's manifest, or than shortTail, which a takeover copies with one read and one write.
	// Its checkpoint would save too little.
	manifestsPerLongTail = 8
)

// countTails stores the number of partitions, and the number and total size of their tails. The
// volume derives from them how much free space it keeps for takeovers, and how long a tail may
// grow.
func countTails(s *volume.Space, count int, awake []*Partition) {
	var tails, bytes int64
	for _, p := range awake {
		tail := p.tailBytes()
		tails += min(tail, 1)
		bytes += tail
	}
	s.Partitions.Store(int64(count))
	s.Tails.Store(tails)
	s.TailBytes.Store(bytes)
}

func (p *Partition) tailBytes() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.checkpointer.dirty.bytes
}

// shortenTails checkpoints the longest tails of one volume while their sum exceeds tailBudget. A
// tail whose checkpoint is already running does not count toward that sum.
func shortenTails(partitions []*Partition) {
	type tail struct {
		partition *Partition
		bytes     int64
	}
	var long []tail
	total := int64(0)
	running := 0
	for _, p := range partitions {
		p.mu.Lock()
		c := &p.checkpointer
		if c.dirty.checkpointing {
			running++
		} else {
			total += c.dirty.bytes
			if c.dirty.bytes >= max(shortTail, manifestsPerLongTail*c.stored.bytes) && c.mayStartLocked() {
				long = append(long, tail{p, c.dirty.bytes})
			}
		}
		p.mu.Unlock()
	}
	slices.SortFunc(long, func(a, b tail) int {
		return cmp.Or(cmp.Compare(b.bytes, a.bytes), cmp.Compare(a.partition.label, b.partition.label))
	})
	for _, t := range long {
		if total <= tailBudget || running >= tailCheckpoints {
			return
		}
		t.partition.mu.Lock()
		t.partition.checkpointer.startLocked()
		t.partition.mu.Unlock()
		total -= t.bytes
		running++
	}
}
