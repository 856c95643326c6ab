package pace

import "time"

const (
	// slowSync is the shortest sync after which a commit waits. After a faster one, waiting for a
	// client's next requests costs more than it saves.
	slowSync = 8 * time.Millisecond
	// maxBurstBytes is the size up to which the time of a sync hardly depends on the bytes.
	maxBurstBytes = 256 << 10
	// maxBackoff is the most commits that skip the wait after a wait has timed out.
	maxBackoff = 64
	// backoffDecay divides the backoff after a wait that has succeeded.
	backoffDecay = 4
	// waitPercent is the longest wait, as a part of a sync. A whole sync would save nothing.
	waitPercent = 75
)

// Burst lets a commit wait for batches that are about to arrive. A client with five requests in
// flight sends the next ones when it has the responses. If a sync begins as soon as the first
// request arrives, the other four wait for that sync and then for their own, and the two groups
// stay apart from then on. One wait that is shorter than a sync puts them into one commit again.
//
// Burst recognizes such clients by their having the same number of unacknowledged batches at the
// end of each sync, and lets the next commit wait for that many. Other traffic with that property
// makes the wait time out, and Burst then backs off.
//
// The caller reports each sync with Synced, asks Expected before the next commit, and reports any
// wait with Waited. The zero value waits for nothing. It is not safe for concurrent use.
type Burst struct {
	expected int       // the batches that the next commit waits for; 0 if it does not wait
	deadline time.Time // the end of that wait

	// These are the arguments of the last call of Synced.
	lastSync    time.Duration
	lastBatches int

	skip    int // how many further commits skip the wait
	backoff int // the value that the next timeout gives to skip
}

// Synced records a sync that has just ended, and decides whether the next commit waits. batches and
// bytes count all that is not yet acknowledged: what this sync covered, and what is queued.
func (b *Burst) Synced(took time.Duration, batches int, bytes int64) {
	usual := min(took, b.lastSync) // one stall says nothing about the next sync
	steady := batches == b.lastBatches
	b.expected = 0
	b.lastSync = took
	b.lastBatches = batches
	switch {
	case b.skip > 0:
		b.skip--
	case steady && usual >= slowSync && bytes <= maxBurstBytes:
		b.expected = batches
		b.deadline = time.Now().Add(usual * waitPercent / 100)
	}
}

// Expected returns how many batches the next commit should wait for, and until when.
func (b *Burst) Expected() (batches int, deadline time.Time) { return b.expected, b.deadline }

// Waited records whether the batches have arrived in time. The first timeout makes no commit skip
// its wait. Further timeouts in a row make 1, 3, 7 and so on skip it, up to maxBackoff.
func (b *Burst) Waited(arrived bool) {
	b.expected = 0
	if arrived {
		b.backoff /= backoffDecay
		return
	}
	b.skip = b.backoff
	b.backoff = min(2*b.backoff+1, maxBackoff)
}
