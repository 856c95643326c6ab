package ownership

// This file connects the manager to the plan of a cluster. steerLocked applies the plan to one
// partition: it queues a takeover, forgets the partition, checks its claim (doubtLocked) or raises
// its epoch (renewLocked). Release hands a partition to its next leader, whose Plan.Vacate has
// asked for it. Led and Own report what this broker leads.

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Plan selects the partitions that this broker should lead in a cluster. It is only guidance: the
// claims of the log engine decide which broker may write.
type Plan interface {
	// Shall reports whether a partition or slot is assigned to this broker. It never blocks.
	Shall(k assignment.Key) bool
	// Epoch is the newest known leader epoch of a partition or slot. It never blocks.
	Epoch(k assignment.Key) int32
	// Load is a partition's load before its leader failed, or 0. It is negative if the loads were
	// lost with the active controller. It never blocks.
	Load(k assignment.Key) int64
	// Outdated reports whether the controller has fenced this broker, that is, counted it as dead,
	// while it led the partition at that epoch. That removes no claim, but clients may have been
	// told to expect a higher epoch. It never blocks.
	Outdated(k assignment.Key, epoch int32) bool
	// Watch sends to ch after each change of the plan, without blocking.
	Watch(ch chan<- struct{}) (stop func())
	// TakeChanges returns the topics whose part of the plan has changed since its last call. With all,
	// any topic may have. Changes of slots are left out. It never blocks.
	TakeChanges() (topics []uuid.UUID, all bool)
	// Vacate asks the current leader, if there is one, to hand a partition over. It returns after
	// the handover, or when the takeover should proceed without one. asked reports whether there
	// was a leader to ask, whatever it answered.
	Vacate(ctx context.Context, k assignment.Key) (asked bool)
	// CheckAssigned asks the controller whether this broker may still take a partition. A takeover
	// calls it before it fences the current leader; see storage.TakeOptions.StillAssigned.
	CheckAssigned(k assignment.Key) error
	// AwaitLeader returns when any broker leads the partition, or when ctx ends.
	AwaitLeader(ctx context.Context, k assignment.Key) error
}

// abandonAfter limits the claim check or the handover of a leadership that the controller has
// ended. If the mount hangs for longer, the partition is abandoned. That is always safe, and its
// producers would otherwise keep waiting.
const abandonAfter = 4 * time.Second

// ErrElsewhere means that the partition is led by, or assigned to, another broker.
var ErrElsewhere = errors.New("partition is led by another broker")

// shall reports whether a partition is assigned to this broker.
func (m *Manager) shall(k assignment.Key) bool {
	return m.options.Plan == nil || m.options.Plan.Shall(k)
}

// steerLocked makes the entry of a partition follow the plan. A partition that this broker leads
// but that is assigned to another is served until the new leader asks for it or takes it over.
//
// It returns the entry, or nil if this broker neither has the partition nor is assigned it.
func (m *Manager) steerLocked(k assignment.Key, label func() string, at place) *entry {
	shall := m.shall(k)
	e := m.entries[k]
	switch {
	case e == nil && shall:
		e = newEntry(k, label(), at, m.census)
		e.unsettleLocked()
		m.entries[k] = e
		if m.options.Plan != nil {
			e.load = m.options.Plan.Load(k)
		}
		m.enqueueLocked(e, false) // not urgent
		m.announceArrivalLocked(k)
	case e == nil: // it belongs to another broker
	case !shall && !e.led() && e.taking == nil:
		m.evictLocked(e)
		return nil
	default:
		// The partition is assigned to this broker, or is still led or being taken over here.
		e.unsettleLocked()
		e.wanted = shall
		if e.place != at {
			configureLocked(e, at)
		}
		m.updateLocationLocked(e, at.location())
		m.steerMoveLocked(e)
		m.noteOrphansLocked(e)
		m.doubtLocked(e)
		m.renewLocked(e)
	}
	return e
}

// doubtLocked triggers a claim check of a partition that, according to the plan, another broker has
// taken over. An append would detect that, but an idle partition has no appends.
func (m *Manager) doubtLocked(e *entry) {
	if m.options.Plan == nil || !e.led() {
		return
	}
	alreadyDoubted := e.doubted == e.partition
	if alreadyDoubted || m.options.Plan.Epoch(e.key) <= int32(e.partition.Epoch()) {
		return
	}
	p := e.partition
	e.doubted = p
	m.work.Go(func() {
		ctx, cancel := context.WithTimeout(m.ctx, abandonAfter)
		defer cancel()
		err := p.Confirm(ctx, time.Now()) // a claim that is gone ends the leadership, see ended
		hangs := errors.Is(err, context.DeadlineExceeded)
		m.mu.Lock()
		defer m.mu.Unlock()
		stillCurrent := e.partition == p && m.entries[e.key] == e
		if hangs && !e.wanted && stillCurrent {
			m.evictLocked(e) // see abandonAfter
		} else if hangs || err == nil {
			e.doubted = nil // the next change of the plan may check again
		}
	})
}

// renewLocked hands a partition over and takes it again, in order to raise its leader epoch. That
// is needed if the controller has fenced this broker, and the partition has stayed here
// nevertheless. Clients may have been told meanwhile to expect the next epoch, and Java clients
// ignore a leader with a lower one. A partition that is being moved is left alone, because a
// takeover would make the move fail.
func (m *Manager) renewLocked(e *entry) {
	renewable := m.options.Plan != nil && e.wanted && e.led() && !e.key.IsSlot() && e.move.attempt == nil
	if !renewable || !m.options.Plan.Outdated(e.key, int32(e.partition.Epoch())) {
		return
	}
	p := e.partition
	// This failure marks the entry as reopening, so that requests wait for the takeover.
	e.failure = storage.ErrClosed
	e.state = queuedNowhere
	e.announceLocked()
	ctx, take := m.beginTimedLocked(e)
	m.work.Go(func() {
		m.tell()
		handing, stop := context.WithTimeout(ctx, abandonAfter)
		defer stop()
		_ = p.Handover(handing) // an error abandons it
		_, _ = take(ctx)        // the entry has the outcome
	})
}

// evictLocked forgets a partition that is assigned to another broker, and abandons it if it is
// open.
func (m *Manager) evictLocked(e *entry) {
	delete(m.entries, e.key)
	if p := e.endLocked(ErrElsewhere); p != nil {
		p.Abandon()
	}
}

// announceArrivalLocked is called for each new entry. If that is a slot, it wakes the callers that
// wait for a slot to be assigned to this broker.
func (m *Manager) announceArrivalLocked(k assignment.Key) {
	if k.IsSlot() {
		close(m.arrived)
		m.arrived = make(chan struct{})
	}
}

// Release hands a partition over to the broker that asks for it. epoch is the leader epoch that
// this other broker knows. If it is not the current one, the request is about a leadership that has
// ended, and fails with ErrElsewhere. A move to another volume is canceled: the next leader takes
// the partition over where it is then.
func (m *Manager) Release(ctx context.Context, k assignment.Key, epoch storage.Epoch) error {
	m.awaitHandoverTurn(ctx, k, epoch)
	if err := m.awaitReassigned(ctx, k); err != nil {
		return fmt.Errorf("release a partition that is assigned to this broker: %w", err)
	}
	m.noteLeaderChange()
	m.mu.Lock()
	e := m.ledAtLocked(k, epoch)
	if e == nil {
		m.mu.Unlock()
		return fmt.Errorf("release at epoch %d: %w", epoch, ErrElsewhere)
	}
	delete(m.entries, k)
	m.revisit[k.Topic] = true // the plan may have given the partition back meanwhile
	moving := e.move.attempt
	p := e.endLocked(ErrElsewhere)
	m.work.Add(1) // Shutdown waits
	m.mu.Unlock()
	defer m.work.Done()
	m.tell()
	if moving != nil {
		select {
		case <-moving.done:
		case <-ctx.Done():
		}
		// The attempt may have closed the partition, by completing the move or by a handover (see
		// errRenewed). Nothing is left to hand over then.
		if errors.Is(p.Err(), storage.ErrClosed) {
			p.Abandon()
			return nil
		}
	}
	began := time.Now()
	if err := p.Handover(ctx); err != nil {
		p.Abandon()
		return fmt.Errorf("release %s: %w", e.label, err)
	}
	m.options.Logger.Debug().Str("partition", e.label).Dur("took", time.Since(began)).Msg("handed partition over")
	return nil
}

// ledAtLocked returns the entry of a partition that this broker leads at that epoch, or nil.
func (m *Manager) ledAtLocked(k assignment.Key, epoch storage.Epoch) *entry {
	if e := m.entries[k]; !m.closed && e != nil && e.led() && e.partition.Epoch() == epoch {
		return e
	}
	return nil
}

// awaitReassigned waits until the plan assigns the partition to another broker. The broker that
// asks for it may have received the new plan first. If this one released the partition under its
// older plan, the next request would take it back and fence the new leader.
func (m *Manager) awaitReassigned(ctx context.Context, k assignment.Key) error {
	if m.options.Plan == nil {
		return nil
	}
	return m.awaitPlan(ctx, func() bool { return !m.shall(k) })
}

// awaitPlan waits until done returns true. It calls done again after each change of the plan.
func (m *Manager) awaitPlan(ctx context.Context, done func() bool) error {
	changed := make(chan struct{}, 1)
	defer m.options.Plan.Watch(changed)()
	for !done() {
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// Own returns the epoch of this broker's newest leadership of a partition, or -1 if none is known.
// leads is true until that leadership ends.
func (m *Manager) Own(k assignment.Key) (epoch int32, leads bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.entries[k]
	if e == nil || e.partition == nil {
		return -1, false
	}
	return int32(e.partition.Epoch()), e.led()
}

// tell signals that the set of led partitions has changed.
func (m *Manager) tell() {
	wake(m.leading)
	if m.options.Changed != nil {
		m.options.Changed()
	}
}
