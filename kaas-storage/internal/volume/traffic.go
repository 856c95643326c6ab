package volume

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/readahead"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// Work is a kind of work that uses a volume's bandwidth.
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
	KindsOfWork
)

func (w Work) String() string {
	return [KindsOfWork]string{"produce", "journal", "fetch", "compaction", "move", "upload", "takeover", "reserve"}[w]
}

// Traffic shares a volume's bandwidth, and counts its use.
type Traffic struct {
	// Takeovers wait in Copies. They hold permits, which a commit in Commits may still need.
	Commits, Copies         pace.Window
	ReadPieces, WritePieces pace.Pieces

	pausedUntil atomic.Pointer[time.Time]
	counters    [KindsOfWork]struct{ bytes, waited atomic.Int64 }
}

// Count adds bytes that were read or written, and how long they waited in this process.
func (t *Traffic) Count(work Work, bytes int64, waited time.Duration) {
	t.counters[work].bytes.Add(bytes)
	if waited > 0 {
		t.counters[work].waited.Add(int64(waited))
	}
}

// Collect returns what was counted since its last call.
func (t *Traffic) Collect(work Work) (bytes int64, waited time.Duration) {
	return t.counters[work].bytes.Swap(0), time.Duration(t.counters[work].waited.Swap(0))
}

// Pause holds large commits until the next call, and background work for little over a second: a
// volume without partitions gets no next call, and can still be the target of a move.
func (t *Traffic) Pause(paused bool) {
	t.Commits.Pause(paused)
	if paused {
		t.pausedUntil.Store(new(time.Now().Add(1100 * time.Millisecond)))
	}
}

// Background returns the turn of work that no request waits for. ctx ends a wait for it.
// It waits like a read-ahead, and for the pauses of failovers, which last at most 11 s of a minute.
func (v *Volume) Background(ctx context.Context, work Work) pace.Turn {
	return func(bytes int64, transfer func() error) (err error) {
		t := &v.Traffic
		if v.Local {
			t.Count(work, bytes, 0)
			return transfer()
		}
		for until := t.pausedUntil.Load(); until != nil && time.Now().Before(*until); until = t.pausedUntil.Load() {
			if err := retry.Sleep(ctx, time.Until(*until)); err != nil {
				return err
			}
		}
		// A large piece takes no longer than a small one, and must not push all consumers out.
		waited, ran := v.Reads.Run(ctx.Done(), readahead.Ahead, min(bytes, readahead.ChunkBytes), func() { err = transfer() })
		if !ran {
			return context.Cause(ctx)
		}
		t.Count(work, bytes, waited)
		return err
	}
}
