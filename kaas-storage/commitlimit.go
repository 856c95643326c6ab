package storage

import (
	"math"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
)

// smallCommit is the size in bytes up to which a commit never waits for bandwidth. It is below the
// default batch of the Java producer, whose floods would otherwise bypass the limit.
const smallCommit = 8 << 10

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

// enterWindow waits for the volume's limit without a permit, which the commits in flight may need.
func (c *committer) enterWindow(next *commit) error {
	queue, bytes := c.queueTime(), c.unsent(next)
	// The wait for a commit interval would look like a queue.
	delayed := next.kind == journaled && c.p.engine.options.CommitInterval > 0
	if queue <= 0 || bytes <= smallCommit || next.kind == withoutSync || delayed {
		return nil
	}
	traffic := &c.p.volume.Traffic
	next.turn = &pace.Commit{Bytes: bytes, Queue: queue, Urgent: &c.urgent, Deadline: c.watch.Deadline, Stalled: c.watch.Expired}
	if admitted := traffic.Commits.Enter(next.turn); admitted != nil {
		select {
		case <-admitted:
			traffic.Count(volume.Produce, 0, time.Since(next.began))
		case <-c.p.ended:
			return ErrClosed
		}
	}
	return nil
}

func (c *committer) leaveWindow(done *commit, sent bool) {
	if done.turn != nil {
		c.p.volume.Traffic.Commits.Leave(done.turn, sent)
		done.turn = nil
	}
}

// unsent estimates the bytes that the sync of a commit sends.
func (c *committer) unsent(next *commit) (bytes int64) {
	if g := next.group; g != nil && !g.inSegment {
		bytes = g.bytes
	}
	if s := c.lastWritten; s != nil && next.kind != journaled {
		bytes += s.Written - s.Synced.Load()
	}
	return bytes
}
