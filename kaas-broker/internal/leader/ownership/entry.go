package ownership

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// entry is one partition, of a topic or of the coordinator. The manager's mutex guards it, except
// for the fields that never change.
//
// An entry has at most one of these: a queued takeover, a running takeover, or a scheduled retry.
// It has none while the partition is led, because a takeover would fence that healthy leadership.
type entry struct {
	key   assignment.Key // never changes
	label string         // never changes

	// Whether this broker should lead the partition.
	wanted    bool      // it is assigned to this broker
	inherited bool      // another broker led it, and was asked for it; see reportFailureLocked
	since     time.Time // when requests began to wait; restarts after Plan.Vacate; zero once open
	gone      bool      // the manager has dropped the entry; see endLocked

	// Where its files are. location is ahead of place while the catalog has not recorded a move. A
	// takeover that fails in an older location is queued again for the newer one, and has then already
	// asked the former leader for a handover.
	place    place               // what the catalog says of it
	location assignment.Location // the newest directory that the assignment or a volume has reported
	followed bool                // the takeover was queued again for location, and skips Plan.Vacate
	move     move                // to another volume

	// Its takeover.
	state     queueState  // whether a takeover is queued, and how urgently
	queued    time.Time   // when the last one was queued; see storedEndsSinceLocked
	read      bool        // it is in queue.reads, because a request other than Produce waits for it
	load      int64       // from Plan.Load or MarkBusy, for the queue; 0 once a takeover has begun
	taking    *taking     // the running takeover, or nil
	repairing bool        // a call of Repair is under way
	retry     *time.Timer // queues the next takeover after a failure
	attempts  int         // failures in a row
	failure   error       // why the last attempt, or the last leadership, ended

	// Its newest leadership, which may have ended.
	partition  *storage.Partition
	leadership *leadership
	doubted    *storage.Partition // equals partition while doubtLocked checks its claim
	restored   *restoration       // the last end with storage.ErrSegmentRestored, or nil

	changed chan struct{} // closed and replaced at each change

	census   *census            // never changes
	recorded *storage.Partition // the leadership that the census has, or nil
}

// leadership is one period in which this broker leads a partition. It is created before the
// takeover, because the engine may report its end before the takeover has returned the partition.
type leadership struct {
	location assignment.Location // the partition's directory during this leadership
	moved    bool                // it has made its only attempt to move, successful or not; see attempt
	swept    bool                // a sweep of the partition's former directories has been scheduled
	lossEnd  int64               // the offset after the last one that a planned repair would lose, or 0

	inherited inheritedRecords // has its own mutex

	epoch   atomic.Int32 // 0 until the partition is open
	yielded atomic.Bool  // it was fenced, and is not taken back; see Manager.yields
}

// taking is a takeover under way.
type taking struct {
	cancel context.CancelFunc
	// done is closed when the takeover has ended. If the entry is gone by then, the partition that
	// the takeover has opened is closed first.
	done chan struct{}

	timeout  *time.Timer // cancels a takeover that makes no progress; nil for a repair
	progress Progress

	// Clients are probably waiting for a takeover that is busy or planned.
	busy    bool // the partition was busy before its leader failed, or a producer waits for it
	planned bool // its leader is asked to hand it over
	asking  bool // that leader has not answered yet
}

func newEntry(k assignment.Key, label string, at place, c *census) *entry {
	return &entry{key: k, label: label, since: time.Now(), place: at, location: at.location(), wanted: true, changed: make(chan struct{}), census: c}
}

// led reports whether the partition is open and its leadership has not ended, as far as is known.
func (e *entry) led() bool { return e.partition != nil && e.failure == nil }

// announceLocked wakes all callers that wait for a change of the entry.
func (e *entry) announceLocked() {
	close(e.changed)
	e.changed = make(chan struct{})
	e.unsettleLocked()
}

// unsettleLocked has the census look at the entry again.
func (e *entry) unsettleLocked() { e.census.unsettled[e] = struct{}{} }

// endLocked marks the entry as gone, and stops its retry, takeover and move. It returns the entry's
// partition, which the caller must close, or nil.
func (e *entry) endLocked(why error) *storage.Partition {
	p := e.partition
	e.gone = true
	e.partition = nil
	e.failure = why
	if e.retry != nil {
		e.retry.Stop()
	}
	if e.taking != nil {
		e.taking.cancel()
	}
	e.move.end()
	e.announceLocked()
	return p
}
