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
	inherited bool      // another broker served it until this one asked for it
	since     time.Time // when it was assigned to this broker, or released to it; zero once it is open
	gone      bool      // the manager has dropped the entry; see endLocked

	// Where its files are.
	place    place           // what the catalog says of it
	home     assignment.Home // the newest directory that the assignment or a volume has reported
	followed bool            // a takeover was redirected to home, so the next one skips Plan.Vacate
	move     move            // to another volume

	// Its takeover.
	state     queueState  // whether a takeover is queued, and how urgently
	read      bool        // it is in queue.reads, because a request other than Produce waits for it
	load      int64       // from Plan.Load, or raised by MarkBusy; 0 once a takeover has begun
	taking    *taking     // the running takeover, or nil
	repairing bool        // a call of Repair is under way
	retry     *time.Timer // queues the next takeover after a failure
	attempts  int         // failures in a row
	failure   error       // why the last attempt, or the last leadership, ended

	// Its newest leadership, which may have ended.
	partition  *storage.Partition
	leadership *leadership
	doubted    *storage.Partition // the partition whose claim is being checked because of the plan
	restored   *restoration       // the last restoration of a removed segment, or nil

	changed chan struct{} // closed and replaced at each change
}

// leadership is one period in which this broker leads a partition. It is created before the
// takeover, because the engine may report its end before the takeover has returned the partition.
type leadership struct {
	home    assignment.Home // the partition's directory during this leadership
	moved   bool            // it has used its only attempt to move the partition; see attempt
	swept   bool            // a sweep of the partition's former directories has been scheduled
	lossEnd int64           // the offset after the last one that a planned repair would lose, or 0

	epoch   atomic.Int32 // 0 until the partition is open
	yielded atomic.Bool  // it was fenced, and is not taken back; see Manager.yields
}

// taking is a takeover under way.
type taking struct {
	cancel context.CancelFunc
	// done is closed when the takeover has ended. If the entry is gone by then, the partition that
	// the takeover has opened is closed first.
	done chan struct{}

	timeout  *time.Timer // renewed by progress; nil for a repair
	progress Progress

	busy    bool // the partition was busy before its leader failed, or a producer waits for it
	planned bool // its leader is asked to hand it over
	asking  bool // that leader has not answered yet
}

func newEntry(k assignment.Key, label string, at place) *entry {
	return &entry{key: k, label: label, since: time.Now(), place: at, home: at.home(), wanted: true, changed: make(chan struct{})}
}

// led reports whether the partition is open and its leadership has not ended, as far as is known.
func (e *entry) led() bool { return e.partition != nil && e.failure == nil }

// announceLocked wakes all callers that wait for a change of the entry.
func (e *entry) announceLocked() {
	close(e.changed)
	e.changed = make(chan struct{})
}

// endLocked marks the entry as given up and returns what it had open.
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
