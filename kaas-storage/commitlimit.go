package storage

import (
	"math"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
)

// smallCommit is the size in bytes up to which a commit never waits for bandwidth.
const smallCommit = 64 << 10

// queueTime is positive if the partition's large commits pass the volume's pace.Window.
func (c *committer) queueTime() time.Duration {
	if c.p.volume.Local || c.p.essential {
		return 0
	}
	return time.Duration(c.p.engine.commitQueue.Load())
}

// largestSync bounds the bytes of a group and of a write buffer, because one commit always runs.
func (c *committer) largestSync() int64 {
	if queue := c.queueTime(); queue > 0 {
		return c.p.volume.Traffic.Commits.Limit(queue)
	}
	return math.MaxInt64
}

// storeLimited is storeDirect within the volume's limit. It waits without a permit, which the
// commits in flight may need.
func (c *committer) storeLimited(next *commit) (err error) {
	queue, bytes := c.queueTime(), c.unsent(next)
	if queue <= 0 || bytes <= smallCommit || next.kind == withoutSync {
		return c.storeDirect(next)
	}
	traffic := &c.p.volume.Traffic
	turn := &pace.Commit{Bytes: bytes, Queue: queue, Urgent: &c.urgent, Deadline: c.watch.Deadline, Stalled: c.watch.Expired}
	admitted := traffic.Commits.Enter(turn)
	defer func() { traffic.Commits.Leave(turn, err == nil) }()
	if admitted != nil {
		select {
		case <-admitted:
			traffic.Count(volume.Produce, 0, time.Since(next.began))
		case <-c.p.ended:
			return ErrClosed
		}
	}
	return c.storeDirect(next)
}

// unsent estimates the bytes that the sync of a commit sends.
func (c *committer) unsent(next *commit) (bytes int64) {
	if g := next.group; g != nil && !g.inSegment {
		bytes = g.bytes
	}
	if s := c.lastWritten; s != nil {
		bytes += s.Written - s.Synced.Load()
	}
	return bytes
}
