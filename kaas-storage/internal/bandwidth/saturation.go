package bandwidth

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

const (
	// slowTransfer is the time of a sync or a large read that shows a lack of bandwidth.
	slowTransfer = 100 * time.Millisecond
	// saturatedSeconds is how long a lack of bandwidth lasts before it is reported.
	saturatedSeconds = 30
	// recoveryFactor is how many saturated seconds one quiet second undoes.
	recoveryFactor = 3
	// staleAfter is the time without a Review after which its results are void. Reviews stop when
	// this process leads no partition on the volume.
	staleAfter = 5 * time.Second

	// A failover pauses commits once some have been waiting for pauseAfterSeconds in a row. The
	// pauses take at most maxPausedSeconds of any pauseHistorySeconds.
	pauseAfterSeconds   = 2
	maxPausedSeconds    = 10
	pauseHistorySeconds = 60
	// deadlineFactor further limits those pauses to a third of the deadline of a commit, so that a
	// paused commit is not taken for one that hangs.
	deadlineFactor = 3
)

// saturation is the state of Review, which is a control loop with one step a second. It has two outputs:
//
//   - score counts the seconds in which work has lacked bandwidth. The volume is reported as saturated
//     from when that reaches saturatedSeconds until it is back at zero, so the report does not flap.
//   - During a failover, a pause keeps commits and background work from beginning in the next
//     second, so that the failover's calls do not wait behind them. A budget of paused seconds
//     bounds what producers lose if failovers never end.
type saturation struct {
	mu       sync.Mutex
	reviewed time.Time     // when the last Review ran
	syncs    int64         // the count of Account.Syncs at that time
	synced   time.Duration // the total duration of those syncs

	score int                // from 0 to saturatedSeconds
	cause string             // describes the traffic of a saturated volume; otherwise empty
	since time.Time          // when cause was last set or cleared
	bytes [kindsOfWork]int64 // transferred since then

	queuedSeconds int                       // reviews in a row that have found commits waiting
	failingOver   bool                      // at the last review
	paused        [pauseHistorySeconds]bool // whether each recent second was paused, newest first
	resume        func()                    // ends the current pause; nil without one
}

// Usage is what one kind of work has transferred, and how long it has waited in this process.
type Usage struct {
	Work   Work
	Bytes  int64
	Waited time.Duration
}

// Report is the result of a Review.
type Report struct {
	Usage [kindsOfWork]Usage // since the previous Review
	// Cause and FormerCause are those of Account.Saturation, after the Review and before it.
	Cause, FormerCause string
}

// Saturation reports whether work is waiting for bandwidth. After saturatedSeconds of that, cause
// gives this process's rate and its largest kind of work.
func (a *Account) Saturation() (waiting bool, cause string) {
	s := &a.saturation
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isStale() {
		return false, ""
	}
	return s.score > 0, s.cause
}

// Review must be called once a second. It updates Saturation, and decides whether the next second
// is paused. failingOver says that this process waits for an election or for takeovers. deadline is
// how long a commit may take before it counts as hanging.
func (a *Account) Review(failingOver bool, deadline time.Duration) Report {
	s := &a.saturation
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isStale() {
		s.score = 0
		s.queuedSeconds = 0
		s.updateCause()
	}
	s.reviewed = time.Now()
	report := Report{Usage: a.collect(), FormerCause: s.cause}
	for work, usage := range report.Usage {
		s.bytes[work] += usage.Bytes
	}
	if a.commits.hasWaiting() {
		s.queuedSeconds++
	} else {
		s.queuedSeconds = 0
	}

	wasPaused := s.paused[0]
	a.renewPause(s.decidePause(failingOver, deadline))

	syncs, synced := a.Syncs()
	switch {
	case a.lacksBandwidth(report.Usage[:], syncs-s.syncs, synced-s.synced):
		s.score = min(s.score+1, saturatedSeconds)
	case !wasPaused: // a paused second says nothing about the volume
		s.score = max(s.score-recoveryFactor, 0)
	}
	s.syncs = syncs
	s.synced = synced
	s.updateCause()
	report.Cause = s.cause
	return report
}

// collect returns the usage since its last call, and resets the counters.
func (a *Account) collect() (usage [kindsOfWork]Usage) {
	for work := range kindsOfWork {
		counter := &a.counters[work]
		usage[work] = Usage{Work: work, Bytes: counter.bytes.Swap(0), Waited: time.Duration(counter.waited.Swap(0))}
	}
	return usage
}

// lacksBandwidth reports whether commits or large reads had to wait in the last second. syncs and
// synced are the count and the total duration of that second's syncs. Both cases need completed
// work, because a volume that completes nothing hangs, and is not saturated.
func (a *Account) lacksBandwidth(usage []Usage, syncs int64, synced time.Duration) bool {
	waited := slices.ContainsFunc(usage, func(u Usage) bool { return u.Waited > 0 })
	slowSyncs := synced > time.Duration(syncs)*slowTransfer
	// Commits lack bandwidth if some are waiting now, or if any work has waited in a second whose
	// average sync was slow.
	commitsWait := a.saturation.queuedSeconds > 0 || (waited && slowSyncs)
	if syncs > 0 && commitsWait {
		return true
	}
	moved := slices.ContainsFunc(usage, func(u Usage) bool { return u.Bytes > 0 })
	return moved && a.reads.queueTime() > slowTransfer
}

// renewPause ends the last second's pause, and begins another if paused is set. It begins the new
// one first, so that nothing is admitted between.
func (a *Account) renewPause(paused bool) {
	s := &a.saturation
	endLast := s.resume
	s.resume = nil
	if paused {
		s.resume = pause(a.commits, &a.background)
	}
	if endLast != nil {
		endLast()
	}
}

func (s *saturation) isStale() bool { return time.Since(s.reviewed) > staleAfter }

// decidePause reports whether the next second is paused, and records that.
func (s *saturation) decidePause(failingOver bool, deadline time.Duration) bool {
	// A failover counts for one more review after its end, which bridges the gap between the election
	// and the takeovers.
	needed := failingOver || s.failingOver
	s.failingOver = failingOver

	copy(s.paused[1:], s.paused[:])
	spent := time.Second // includes the second that is being decided
	for _, paused := range s.paused[1:] {
		if paused {
			spent += time.Second
		}
	}
	budget := min(maxPausedSeconds*time.Second, deadline/deadlineFactor)
	s.paused[0] = needed && s.queuedSeconds >= pauseAfterSeconds && spent <= budget
	return s.paused[0]
}

// updateCause sets the cause when the score reaches saturatedSeconds, and clears it at zero. In
// between it rewrites the text at most twice a minute, because that ends up in Kubernetes
// resources.
func (s *saturation) updateCause() {
	seconds := time.Since(s.since).Seconds()
	switch {
	case s.score == 0:
		s.cause = ""
	case s.score == saturatedSeconds && (s.cause == "" || seconds >= saturatedSeconds):
		s.cause = s.describeTraffic(seconds)
	default:
		return
	}
	s.since = time.Now()
	clear(s.bytes[:])
}

func (s *saturation) describeTraffic(seconds float64) string {
	var total int64
	for _, bytes := range s.bytes {
		total += bytes
	}
	largest := slices.Max(s.bytes[:])
	work := Work(slices.Index(s.bytes[:], largest))
	return fmt.Sprintf("%.1f MB/s, %d%% of it for %s", float64(total)/1e6/seconds, 100*largest/max(total, 1), work)
}
