package storage

import (
	"context"
	"fmt"
	"math"
	"math/bits"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// slowSync is the time of a sync or a large read that shows a lack of bandwidth.
	slowSync = 100 * time.Millisecond
	// saturatedSeconds is how long that lasts before it is reported. A quiet second undoes three.
	saturatedSeconds = 30
	// A failover pauses commits that have waited for pauseAfter, for maxPaused of any 60 seconds.
	pauseAfter, maxPaused = 2, 10
)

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
func (v *Volume) Saturation() (waiting bool, cause string) {
	if v.upkeep == nil {
		return false, ""
	}
	s := &v.upkeep.saturation
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stale() {
		return false, ""
	}
	return s.score > 0, s.cause
}

// saturation watches the traffic of one volume. Engine.housekeep updates it once a second.
type saturation struct {
	mu      sync.Mutex
	updated time.Time
	syncs   int64 // volume.Volume.Syncs at that time
	synced  time.Duration

	score int // up to saturatedSeconds
	cause string
	since time.Time
	bytes [volume.KindsOfWork]int64 // since then

	queued      int    // seconds in a row in which commits have waited
	failingOver bool   // at the last update
	paused      uint64 // a bit for each of the last seconds
}

// stale is true once the volume has no partitions here, and so gets no updates.
func (s *saturation) stale() bool { return time.Since(s.updated) > 5*time.Second }

func (e *Engine) watchTraffic(v *volume.Volume, s *saturation, failingOver bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stale() {
		s.score, s.queued = 0, 0
		s.explain()
	}
	s.updated = time.Now()
	waiters, moved := false, false
	for work := range volume.KindsOfWork {
		bytes, waited := v.Traffic.Collect(work)
		e.metrics.traffic(e.ctx, v, work, bytes, waited)
		s.bytes[work], waiters, moved = s.bytes[work]+bytes, waiters || waited > 0, moved || bytes > 0
	}
	if s.queued++; !v.Traffic.Commits.Waiting() {
		s.queued = 0
	}
	v.Traffic.Pause(s.pause(failingOver, e.options.IODeadline))

	syncs, synced := v.Syncs()
	count := syncs - s.syncs
	commitsWait := count > 0 && (s.queued > 0 || waiters && synced-s.synced > time.Duration(count)*slowSync)
	if commitsWait || moved && v.Reads.QueueTime() > slowSync {
		s.score = min(s.score+1, saturatedSeconds)
	} else if s.paused&2 == 0 { // a volume that completes nothing hangs, and is not saturated
		s.score = max(s.score-3, 0)
	}
	s.syncs, s.synced = syncs, synced
	before := s.cause
	switch s.explain(); {
	case before == "" && s.cause != "":
		e.options.Logger.Warn().Str("volume", v.ID).Str("traffic", s.cause).Msg("volume is saturated: commits wait for its bandwidth")
	case before != "" && s.cause == "":
		e.options.Logger.Info().Str("volume", v.ID).Msg("volume is no longer saturated")
	}
}

// pause decides whether a failover gets the next second. Its calls are serial, and each would wait
// behind the commits in flight. One second more bridges the gap between election and takeovers.
func (s *saturation) pause(failingOver bool, deadline time.Duration) bool {
	needed := failingOver || s.failingOver
	s.failingOver, s.paused = failingOver, (s.paused<<1)&(1<<60-1)
	spent := time.Duration(bits.OnesCount64(s.paused)+1) * time.Second
	if needed && s.queued >= pauseAfter && spent <= min(maxPaused*time.Second, deadline/3) {
		s.paused |= 1
	}
	return s.paused&1 == 1
}

// explain changes the cause at most twice a minute, because it ends up in Kubernetes resources.
func (s *saturation) explain() {
	switch seconds := time.Since(s.since).Seconds(); {
	case s.score == 0:
		s.cause = ""
	case s.score == saturatedSeconds && (s.cause == "" || seconds >= saturatedSeconds):
		total, largest := int64(0), slices.Max(s.bytes[:])
		for _, bytes := range s.bytes {
			total += bytes
		}
		s.cause = fmt.Sprintf("%.1f MB/s, %d%% of it for %s", float64(total)/1e6/seconds, 100*largest/max(total, 1),
			volume.Work(slices.Index(s.bytes[:], largest)))
	default:
		return
	}
	s.since, s.bytes = time.Now(), [volume.KindsOfWork]int64{}
}

const (
	// maxQuiesce bounds how long Quiesce holds transfers, also if its caller hangs.
	maxQuiesce = 1500 * time.Millisecond
	// emptyQueue is the QueueTime that Quiesce neglects, and its polling interval.
	emptyQueue = 5 * time.Millisecond
)

// QueueTime estimates how long a file call would now wait behind this process's own large
// transfers, as far as Engine.SetIOLimits tracks them. It makes no file call.
func (v *Volume) QueueTime() time.Duration {
	if v.core == nil {
		return 0
	}
	return v.core.Traffic.Commits.QueueTime() + v.core.Traffic.Copies.QueueTime() + v.core.Reads.QueueTime()
}

// Quiesce holds new large transfers, waits for those in flight, and calls probe, which can then
// tell a slow mount from a busy one. Transfers resume when probe returns, or after 1.5 s. If the
// wait takes that long, or ctx ends, probe is not called.
func (v *Volume) Quiesce(ctx context.Context, probe func()) {
	hold := func(delta int) {
		if v.core != nil {
			v.core.Traffic.Commits.Hold(delta)
			v.core.Traffic.Copies.Hold(delta)
			v.core.Reads.Hold(delta)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, maxQuiesce)
	defer cancel()
	hold(1)
	resume := sync.OnceFunc(func() { hold(-1) })
	defer resume()
	context.AfterFunc(ctx, resume)
	for v.QueueTime() > emptyQueue {
		if retry.Sleep(ctx, emptyQueue) != nil {
			return
		}
	}
	probe()
}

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

// pacedFile is an input or an output of a compaction, within the cleaner's rate limit. It reads in
// pieces.
type pacedFile struct {
	vfs.File

	pieces *pace.Pieces
	turn   pace.Turn
	wait   func(bytes int) error
}

func (r *compactionRun) paced(ctx context.Context, file vfs.File) pacedFile {
	p := r.p
	return pacedFile{file, &p.volume.Traffic.ReadPieces, p.volume.Background(ctx, volume.Compaction), func(bytes int) error {
		if p.essential {
			return nil
		}
		return p.engine.compaction.rate.Wait(ctx, int64(bytes))
	}}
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
