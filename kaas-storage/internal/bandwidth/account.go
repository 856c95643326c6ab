package bandwidth

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// emptyQueue is the QueueTime up to which Quiesce regards the volume as quiet. It is also the
// interval at which Quiesce polls.
const emptyQueue = 5 * time.Millisecond

// Work is a kind of work in the metrics of a volume. It only labels the counters, and does not
// choose the queue.
type Work int

// The kinds of work.
const (
	Produce Work = iota
	Journal
	Fetch
	Compaction
	Move
	Upload
	Takeover
	Reserve
	kindsOfWork
)

func (w Work) String() string {
	return [kindsOfWork]string{"produce", "journal", "fetch", "compaction", "move", "upload", "takeover", "reserve"}[w]
}

const (
	// SmallCommit is the size in bytes up to which a commit never waits for bandwidth. It is below the
	// default batch of the Java producer, whose floods would otherwise bypass the limit.
	SmallCommit = 8 << 10
	// SmallCopy is the size in bytes up to which a takeover's read or sync never waits for bandwidth.
	SmallCopy = 32 << 10
)

// Account shares the bandwidth of one volume, and counts its use. The package comment has its rules.
// It is safe for concurrent use, and makes no file call.
type Account struct {
	// ReadPieces and WritePieces size the transfers of background work.
	ReadPieces, WritePieces pace.Pieces

	local      bool // the volume is known not to be on a network
	commits    *window
	copies     *window // for the reads and syncs of takeovers
	reads      *gate   // for reads and background work
	background barrier // pauses background work during a failover, before it enters the gate

	counters   [kindsOfWork]struct{ bytes, waited atomic.Int64 } // since the last Review
	syncs      atomic.Int64                                      // see Syncs
	syncNanos  atomic.Int64
	saturation saturation // the state of Review
}

// NewAccount returns the account of a volume. On a local one, background work never waits.
func NewAccount(local bool) *Account {
	return &Account{local: local, commits: newWindow(), copies: newWindow(), reads: newGate()}
}

// CommitLimit returns how many bytes of commits may be in flight. queueTime is as Commit.Queue: the
// time for which they may make other calls wait at the server.
func (a *Account) CommitLimit(queueTime time.Duration) int64 { return a.commits.limit(queueTime) }

// BeginCommit waits until a commit may be sent. It reports false if canceled is closed first.
// EndCommit must follow in either case.
func (a *Account) BeginCommit(canceled <-chan struct{}, c *Commit) bool {
	admitted := a.commits.enter(c) // nil if the commit may begin at once
	return admitted == nil || a.await(canceled, admitted, Produce)
}

// Urgency marks the commits of one partition as urgent. Only Account.SetUrgent changes it.
type Urgency struct {
	urgent bool // guarded by the window's mutex
}

// SetUrgent changes the urgency of commits, also of one that is already waiting.
func (a *Account) SetUrgent(u *Urgency, urgent bool) { a.commits.setUrgent(u, urgent) }

// EndCommit ends a commit, or its wait. stored says that its bytes have reached the server.
func (a *Account) EndCommit(c *Commit, stored bool) { a.commits.leave(c, stored) }

// Copy waits until a takeover may transfer so many bytes, and runs the transfer. queueTime is as
// Commit.Queue. If the copy has to wait, Copy calls setWaiting(true), and setWaiting(false) once
// the copy is admitted.
func (a *Account) Copy(ctx context.Context, bytes int64, queueTime time.Duration, setWaiting func(bool), do func() error) (err error) {
	c := &Commit{Bytes: bytes, Queue: queueTime}
	defer func() { a.copies.leave(c, err == nil) }()
	if admitted := a.copies.enter(c); admitted != nil {
		setWaiting(true)
		if !a.await(ctx.Done(), admitted, Takeover) {
			return context.Cause(ctx)
		}
		setWaiting(false)
	}
	return do()
}

// await reports whether admitted is closed before canceled, and then counts the wait.
func (a *Account) await(canceled, admitted <-chan struct{}, work Work) bool {
	began := time.Now()
	select {
	case <-admitted:
		a.countWait(work, time.Since(began))
		return true
	case <-canceled:
		return false
	}
}

// Read waits for its turn, and runs a function that reads so many bytes for a consumer.
func (a *Account) Read(priority Priority, bytes int64, read func()) {
	waited, _ := a.reads.run(nil, priority, bytes, read)
	a.Count(Fetch, bytes)
	a.countWait(Fetch, waited)
}

// Background returns a function that runs each transfer of work that no request waits for, once the
// volume has bandwidth for it. ctx ends that wait.
func (a *Account) Background(ctx context.Context, work Work) pace.Turn {
	return func(bytes int64, do func() error) (err error) {
		if a.local {
			a.Count(work, bytes)
			return do()
		}
		// The work waits out a failover before it enters the gate. In the gate's queue, it would block
		// the read-aheads behind it.
		if !a.background.await(ctx.Done()) {
			return context.Cause(ctx)
		}
		// A piece counts for LargestRead at most, so that it does not push all consumers out.
		// Pieces are sized by their duration, so a large one takes no longer than a small one.
		waited, ran := a.reads.run(ctx.Done(), Ahead, min(bytes, LargestRead), func() { err = do() })
		if !ran {
			return context.Cause(ctx)
		}
		a.Count(work, bytes)
		a.countWait(work, waited)
		return err
	}
}

// Count adds bytes that were read or written. Read and Background count their own.
func (a *Account) Count(work Work, bytes int64) { a.counters[work].bytes.Add(bytes) }

func (a *Account) countWait(work Work, waited time.Duration) {
	if waited > 0 {
		a.counters[work].waited.Add(int64(waited))
	}
}

// NoteSync records the sync of a commit.
func (a *Account) NoteSync(took time.Duration) {
	a.syncNanos.Add(int64(took))
	a.syncs.Add(1)
	if !a.local {
		a.reads.noteSync(took)
	}
}

// Syncs returns the count and the total duration of all syncs that NoteSync has recorded.
func (a *Account) Syncs() (count int64, took time.Duration) {
	return a.syncs.Load(), time.Duration(a.syncNanos.Load())
}

// QueueTime estimates how long a file call would now wait behind the large transfers in flight.
func (a *Account) QueueTime() time.Duration {
	return a.commits.queueTime() + a.copies.queueTime() + a.reads.queueTime()
}

// Quiesce pauses all large transfers, waits for those in flight, and calls probe, which can then
// time a call on a quiet mount. The pause ends when probe returns, when ctx ends, or after
// maxPause. If transfers are still in flight when it ends, probe is not called.
func (a *Account) Quiesce(ctx context.Context, probe func()) {
	ctx, cancel := context.WithTimeout(ctx, maxPause)
	defer cancel()
	resume := pause(a.commits, a.copies, a.reads)
	defer resume()
	context.AfterFunc(ctx, resume)
	for a.QueueTime() > emptyQueue {
		if retry.Sleep(ctx, emptyQueue) != nil {
			return
		}
	}
	probe()
}
