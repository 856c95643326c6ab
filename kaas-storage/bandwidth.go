package storage

import (
	"context"
	"math"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// This file connects the engine to package bandwidth, which decides when a large transfer to or
// from a volume may begin, so that small calls such as heartbeats stay fast. It has the public
// settings and reports, then the wait of a commit for bandwidth, and last the pacing of a
// compaction's files.

// SetIOLimits shares the bandwidth of the engine's volumes. Zero or less disables a limit, which is
// the default.
//
// On a file server, commits above 8 KiB wait in memory while the server needs longer than
// commitQueue for those in flight, so that small calls stay fast. The copies of takeovers wait
// likewise. compactionBytesPerSecond limits the reads and writes of all compactions together, except
// those of TakeOptions.Essential partitions [log.cleaner.io.max.bytes.per.second].
func (e *Engine) SetIOLimits(commitQueue time.Duration, compactionBytesPerSecond int64) {
	e.commitQueue.Store(int64(min(commitQueue, time.Hour)))
	e.compaction.rate.SetRate(float64(compactionBytesPerSecond))
}

// Saturation reports whether work is waiting for the volume's bandwidth. After 30 seconds of that,
// cause gives this process's rate and its largest kind of work. It makes no file call.
func (v *Volume) Saturation() (waiting bool, cause string) { return v.state().Bandwidth.Saturation() }

// QueueTime estimates how long a file call would now wait behind this process's own large
// transfers, as far as Engine.SetIOLimits tracks them. It makes no file call.
func (v *Volume) QueueTime() time.Duration { return v.state().Bandwidth.QueueTime() }

// Quiesce pauses new large transfers, waits for those in flight, and calls probe, which can then
// tell a slow mount from a busy one. Transfers resume when probe returns, or after 1.5 s. If the
// wait takes that long, or ctx ends, probe is not called.
func (v *Volume) Quiesce(ctx context.Context, probe func()) { v.state().Bandwidth.Quiesce(ctx, probe) }

// reviewBandwidth reports a volume's traffic to the metrics, and logs when its saturation begins or
// ends. It runs once a second for each volume that has partitions here. failingOver says that this
// process waits for an election or for takeovers, for which large transfers may then pause.
func (e *Engine) reviewBandwidth(v *volume.Volume, failingOver bool) {
	report := v.Bandwidth.Review(failingOver, e.options.IODeadline)
	for _, usage := range report.Usage {
		e.metrics.traffic(e.ctx, v, usage)
	}
	switch {
	case report.FormerCause == "" && report.Cause != "":
		e.options.Logger.Warn().Str("volume", v.ID).Str("traffic", report.Cause).Msg("volume is saturated: commits wait for its bandwidth")
	case report.FormerCause != "" && report.Cause == "":
		e.options.Logger.Info().Str("volume", v.ID).Msg("volume is no longer saturated")
	}
}

// queueTime returns the commitQueue of SetIOLimits, or 0 if the partition is exempt from that
// limit. Large commits wait for bandwidth only if it is positive.
func (c *committer) queueTime() time.Duration {
	if c.p.volume.Local || c.p.essential {
		return 0
	}
	return time.Duration(c.p.engine.commitQueue.Load())
}

// largestSync returns the limit in bytes for a commit group, and for a write buffer, which keeps a
// segment's journaled records in memory until its next sync. The volume's window (see enterWindow)
// always admits one commit, however large, so the size of a commit needs a limit of its own.
func (c *committer) largestSync() int64 {
	if queue := c.queueTime(); queue > 0 {
		return c.p.volume.Bandwidth.CommitLimit(queue)
	}
	return math.MaxInt64
}

// enterWindow waits until the commit fits into the volume's window, which is the limit on the bytes
// of large commits in flight. The commit then has a share of the window (commit.turn) until
// leaveWindow. The error is ErrClosed if the leadership ends first.
//
// The caller must not have a permit of the volume, because the commits in flight may need one to
// finish.
func (c *committer) enterWindow(next *commit) error {
	queue := c.queueTime()
	bytes := c.unsent(next)
	// With Options.CommitInterval, a journaled commit waits for the journal's next sync. The window
	// would mistake that wait for a queue on the server.
	delayed := next.kind == journaled && c.p.engine.options.CommitInterval > 0
	if queue <= 0 || bytes <= bandwidth.SmallCommit || next.kind == withoutSync || delayed {
		return nil
	}
	next.turn = &bandwidth.Commit{Bytes: bytes, Queue: queue, Urgent: &c.urgent, Deadline: c.watch.Deadline, Stalled: c.watch.Expired}
	if !c.p.volume.Bandwidth.BeginCommit(c.p.ended, next.turn) {
		return ErrClosed
	}
	return nil
}

// leaveWindow frees the commit's share of the window. sent says that its bytes have reached the
// server. It does nothing for a commit that has bypassed the window or has already left it.
func (c *committer) leaveWindow(done *commit, sent bool) {
	if done.turn != nil {
		c.p.volume.Bandwidth.EndCommit(done.turn, sent)
		done.turn = nil
	}
}

// unsent estimates the bytes that the sync of a commit sends. A journaled commit sends only its
// group. A sync of the segment also sends what earlier commits have left unsynced there.
func (c *committer) unsent(next *commit) (bytes int64) {
	if g := next.group; g != nil && !g.inSegment {
		bytes = g.bytes
	}
	if s := c.lastWritten; s != nil && next.kind != journaled {
		bytes += s.Written - s.Synced.Load()
	}
	return bytes
}

// pacedFile is an input or an output of a compaction, within the compaction rate of SetIOLimits. It
// reads in pieces, each of which waits for the volume's bandwidth as background work.
type pacedFile struct {
	vfs.File

	pieces *pace.Pieces          // chooses the size of a piece
	turn   pace.Turn             // runs the read of one piece when the volume has bandwidth for it
	wait   func(bytes int) error // blocks until the rate limit allows that many bytes
}

// paced wraps a file of the compaction. Essential partitions are exempt from the rate limit.
func (r *compactionRun) paced(ctx context.Context, file vfs.File) pacedFile {
	p := r.p
	wait := func(bytes int) error {
		if p.essential {
			return nil
		}
		return p.engine.compaction.rate.Wait(ctx, int64(bytes))
	}
	account := p.volume.Bandwidth
	return pacedFile{File: file, pieces: &account.ReadPieces, turn: account.Background(ctx, bandwidth.Compaction), wait: wait}
}

func (f pacedFile) ReadAt(data []byte, position int64) (done int, err error) {
	if err := f.wait(len(data)); err != nil {
		return 0, err
	}
	err = f.pieces.Read(f.turn, data, position, func(piece []byte, at int64) error {
		n, err := f.File.ReadAt(piece, at)
		done += n
		return err
	})
	return done, err
}

func (f pacedFile) WriteAt(data []byte, position int64) (int, error) {
	if err := f.wait(len(data)); err != nil {
		return 0, err
	}
	return f.File.WriteAt(data, position)
}
