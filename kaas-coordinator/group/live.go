package group

import (
	"errors"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// Host is the slot that a live group lives in. All of its methods but Lock are called under its
// lock, and must not block.
type Host interface {
	sync.Locker
	// Store appends the group's snapshot to the slot.
	Store(id string, s Snapshot) error
	// Barrier stands for everything appended so far.
	Barrier() slot.Pending
}

// LiveOptions describe a live group.
type LiveOptions struct {
	ID     string
	Config Config
	Host   Host // required: without it, every join fails
	Logger zerolog.Logger
	// Work counts the timers that may still call the group. The caller that closes the group waits
	// for it, without the lock. It may be nil.
	Work *sync.WaitGroup
	// Wall is the time of day that the group is stored with. nil: time.Now.
	Wall func() time.Time
}

// Live is one running group. Its methods are called under the host's lock and never block; its
// timers take the lock themselves.
type Live struct {
	options LiveOptions
	machine *Machine
	since   time.Time // when the group came into its state
	timers  map[Timer]*deadline
	joins   map[RequestID]*Parked[JoinResult]
	syncs   map[RequestID]*Parked[SyncResult]
	next    RequestID
	closed  bool
}

// NewLive returns an empty group that is not stored yet.
func NewLive(o LiveOptions) *Live {
	l := newLive(o)
	l.machine = NewMachine(o.Config)
	l.since = l.options.Wall()
	return l
}

// RestoreLive returns the group of a snapshot. The sessions of its members begin anew.
func RestoreLive(o LiveOptions, s Snapshot) *Live {
	l := newLive(o)
	l.since = time.UnixMilli(s.Since)
	machine, effects := Restore(o.Config, s)
	l.machine = machine
	l.apply(machine.State(), effects)
	return l
}

func newLive(o LiveOptions) *Live {
	if o.Wall == nil {
		o.Wall = time.Now
	}
	if o.Work == nil {
		o.Work = new(sync.WaitGroup)
	}
	return &Live{
		options: o,
		timers:  make(map[Timer]*deadline),
		joins:   make(map[RequestID]*Parked[JoinResult]),
		syncs:   make(map[RequestID]*Parked[SyncResult]),
	}
}

// Join is a JoinGroup request.
func (l *Live) Join(r JoinRequest) *Parked[JoinResult] {
	r.NewMemberID = newMemberID(r)
	r.Reason = shorten(r.Reason)
	parked := newParked[JoinResult]()
	if l.options.Host == nil {
		parked.give(Answer[JoinResult]{Result: JoinResult{Err: errors.New("LiveOptions.Host is nil"), Generation: -1}})
		return parked
	}
	l.next++
	l.joins[l.next] = parked
	before := l.machine.State()
	l.apply(before, l.machine.Join(l.next, r))
	return parked
}

// Sync is a SyncGroup request.
func (l *Live) Sync(r SyncRequest) *Parked[SyncResult] {
	parked := newParked[SyncResult]()
	l.next++
	l.syncs[l.next] = parked
	before := l.machine.State()
	l.apply(before, l.machine.Sync(l.next, r))
	return parked
}

// Heartbeat is a Heartbeat request.
func (l *Live) Heartbeat(i Identity) error {
	effects, err := l.machine.Heartbeat(i)
	l.apply(l.machine.State(), effects)
	return err
}

// CheckCommit says whether offsets may be committed, see Machine.CheckCommit.
func (l *Live) CheckCommit(i Identity, transactional bool) error {
	effects, err := l.machine.CheckCommit(i, transactional)
	l.apply(l.machine.State(), effects)
	return err
}

// Leave is a LeaveGroup request, with one error for each member.
func (l *Live) Leave(requests []LeaveRequest) []error {
	for i := range requests {
		requests[i].Reason = shorten(requests[i].Reason)
	}
	before := l.machine.State()
	results, effects := l.machine.Leave(requests)
	l.apply(before, effects)
	return results
}

// Close ends the group here, without storing anything: every parked request is answered with err.
func (l *Live) Close(err error) {
	l.closed = true
	l.apply(Dead, l.machine.Kill(err))
}

// Machine returns the state machine, for queries only.
func (l *Live) Machine() *Machine { return l.machine }

// Since is when the group came into its state.
func (l *Live) Since() time.Time { return l.since }

// apply executes the effects of an event.
func (l *Live) apply(before State, e Effects) {
	if after := l.machine.State(); after != before {
		l.since = l.options.Wall()
		l.options.Logger.Info().Str("group", l.options.ID).Stringer("state", after).
			Int32("generation", l.machine.Generation()).Str("reason", e.Rebalance).Msg("group changed")
	}
	if e.Store {
		if err := l.options.Host.Store(l.options.ID, l.machine.Snapshot(l.since)); err != nil {
			l.options.Logger.Error().Str("group", l.options.ID).Err(err).Msg("group could not be stored")
			l.retract(&e)
		}
	}
	for _, change := range e.Timers {
		l.change(change)
	}
	l.answer(e)
}

// retract replaces the successful responses with errors, after the group could not be stored.
func (l *Live) retract(e *Effects) {
	for i := range e.Joins {
		if r := &e.Joins[i].Result; r.Err == nil {
			*r = JoinResult{Err: ErrNotAvailable, Generation: -1}
		}
	}
	for i := range e.Syncs {
		if r := &e.Syncs[i].Result; r.Err == nil {
			*r = SyncResult{Err: ErrNotAvailable}
		}
	}
	failed := l.machine.StoreFailed()
	e.Timers = append(e.Timers, failed.Timers...)
	e.Joins = append(e.Joins, failed.Joins...)
	e.Syncs = append(e.Syncs, failed.Syncs...)
}

// answer completes the parked requests, each with the barrier that must be durable before its
// response is sent.
func (l *Live) answer(e Effects) {
	if len(e.Joins)+len(e.Syncs) == 0 {
		return
	}
	barrier, now := l.options.Host.Barrier(), time.Now()
	for _, a := range e.Joins {
		l.joins[a.Request].give(Answer[JoinResult]{a.Result, barrier, now})
		delete(l.joins, a.Request)
	}
	for _, a := range e.Syncs {
		l.syncs[a.Request].give(Answer[SyncResult]{a.Result, barrier, now})
		delete(l.syncs, a.Request)
	}
}

// newMemberID builds an id as Kafka does: the instance id or client id, and a UUID. The name is
// cut so that the id fits a string of the protocol, and is valid UTF-8 so that it is stored unchanged.
func newMemberID(r JoinRequest) string {
	name := r.ClientID
	if r.InstanceID != nil {
		name = *r.InstanceID
	}
	suffix := "-" + uuid.NewString()
	return strings.ToValidUTF8(name[:min(len(name), math.MaxInt16-len(suffix))], "") + suffix
}

// maxReason bounds, in bytes, what clients can put into logs.
const maxReason = 255

func shorten(reason string) string {
	if len(reason) > maxReason {
		return reason[:maxReason]
	}
	return reason
}
