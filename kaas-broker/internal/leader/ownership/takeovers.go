package ownership

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/latemarkers"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// This file follows a takeover from its queue to the end of the leadership:
//
//  1. enqueueLocked puts the entry into the queue of its volume, whose workers run takeQueued.
//  2. take asks the former leader for a handover, if there is one, and opens the partition.
//  3. taken records the outcome. A failure is retried with a backoff, or at once in a newer location.
//  4. The engine calls ended when the leadership ends, which usually leads back to step 1.
//
// The queue orders its entries by urgency; see queue. In a failover, entry.load is the partition's
// load under its former leader, and decides whether it is busy. Two things then keep other entries
// back, so that the file server has calls left for the busy partitions:
//
//   - The throttle limits how many takeovers of idle partitions run at once. It is off while its
//     limit is 0. takeUnlocking switches it on at minThrottled, the limit grows while takeovers
//     stay fast, and the queue's last worker switches it off.
//   - The reservation (queue.reserved) makes the least urgent takeovers wait while that of a busy
//     partition runs, for up to maxReserved after the last such one began.

// enqueueLocked queues a takeover, and starts a worker if the volume has fewer than its limit. It
// does nothing while the partition is being moved: a takeover would make the move fail, and the end
// of the move queues one again.
func (m *Manager) enqueueLocked(e *entry, urgent bool) {
	if m.closed || e.gone || e.taking != nil || e.led() || e.move.attempt != nil {
		return
	}
	if e.retry != nil {
		e.retry.Stop()
	}
	if e.state == queuedNowhere {
		e.queued = time.Now()
	}
	q := m.queueLocked(e)
	q.push(e, urgent)
	m.startWorkerLocked(q, e.state == queuedUrgent)
}

// startWorkerLocked starts a worker if the queue has fewer workers than Options.Background. For a
// takeover that clients wait for (awaited), the higher limit Options.Parallel applies.
func (m *Manager) startWorkerLocked(q *queue, awaited bool) {
	if q.running < m.options.Background || (awaited && q.running < m.options.Parallel) {
		q.running++
		m.work.Go(func() { m.takeQueued(q) })
	}
}

// takeQueued is one worker of a queue. It runs takeovers until the queue has none for it. While a
// reservation or the throttle keeps entries back, a background worker waits instead of ending,
// because nothing would start another one for them.
func (m *Manager) takeQueued(q *queue) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for {
		// While there are more workers than Options.Background, all take only what clients wait for.
		background := q.running <= m.options.Background
		deferred := q.reserved() || q.throttle.full()
		e := m.nextLocked(q, background)
		switch {
		case e != nil:
			m.takeUnlocking(q, e)
		case background && deferred && !m.closed:
			m.mu.Unlock()
			time.Sleep(reservedRecheck)
			m.mu.Lock()
		default:
			q.running--
			if q.running == 0 {
				q.throttle = throttle{} // the failover is over
			}
			return
		}
	}
}

// takeUnlocking runs one takeover, and counts it for the reservation or the throttle. It is called
// with the mutex, and releases it during the takeover.
func (m *Manager) takeUnlocking(q *queue, e *entry) {
	busy := e.load >= steadyLoad
	loadUnknown := e.load < 0 // the loads were lost with the active controller
	if loadUnknown {
		// No partition is known to be busy in this failover, so the throttle is switched on here.
		// It leaves room for the partitions that producers will ask for.
		q.throttle.limit = max(q.throttle.limit, minThrottled)
	}
	// load and read have placed the entry in the queue, and must not affect a later takeover.
	e.load = 0
	e.read = false
	if busy {
		q.busyBegan = time.Now()
		q.throttle.limit = minThrottled // a failover is under way, so the throttle starts again
		q.takingBusy++
		m.noteLeaderChange()
		defer func() { q.takingBusy-- }()
	} else if !e.key.IsSlot() {
		end := q.throttle.begin(m.options.Background)
		defer end()
	}
	ctx, take := m.beginTimedLocked(e)
	e.taking.busy = busy
	m.mu.Unlock()
	defer m.mu.Lock() // runs before the calls that were deferred above, which need the mutex
	_, _ = take(ctx)  // the entry has the outcome
}

// beginTakeoverLocked marks a takeover as under way. The caller runs the returned function without
// the mutex, with a context that cancel ends. repair is nil for an ordinary takeover.
func (m *Manager) beginTakeoverLocked(e *entry, cancel context.CancelFunc, repair *repairOrder) func(context.Context) (*storage.Partition, error) {
	done := make(chan struct{})
	e.taking = &taking{cancel: cancel, done: done, progress: Progress{Key: e.key, Since: time.Now()}}
	order := takeOrder{place: e.place, asked: e.followed, endsSince: m.storedEndsSinceLocked(e), repair: repair}
	t := &leadership{location: e.location}
	return func(ctx context.Context) (*storage.Partition, error) {
		defer close(done)
		ctx, span := m.options.Tracer.Start(ctx, "takeover", trace.WithAttributes(attribute.String("kafka.partition", e.label)))
		p, err := m.take(ctx, e, t, order)
		// If the partition is not in its location, locate looks for it on the other volumes. It reports
		// a find as a MovedError, which taken follows. A location that has lost the pointer of a
		// move looks damaged, because its log ends too early.
		if isLost(err) || damageOf(err) != nil {
			err = m.locate(ctx, e.key, order.place, t.location, err)
		}
		cancel()
		m.reportUnsafe(e.key, t.location, err)
		m.taken(ctx, e, t, p, err)
		endSpan(span, p, err)
		return p, err
	}
}

func endSpan(span trace.Span, p *storage.Partition, err error) {
	if err != nil {
		span.SetStatus(codes.Error, err.Error())
	} else {
		span.SetAttributes(attribute.Int("kafka.leader.epoch", int(p.Epoch())))
	}
	span.End()
}

// takeOrder is what a takeover needs of its entry, which it cannot read without the mutex.
type takeOrder struct {
	place place
	// asked means that an earlier attempt, which was redirected to this location, has already asked the
	// former leader for a handover.
	asked     bool
	endsSince time.Time    // see storedEndsSinceLocked
	repair    *repairOrder // nil for an ordinary takeover
}

// storedEndsSinceLocked returns the time before which a reading of the stored log ends is too old for
// a partition. A failover queues all of its takeovers at once, so they share one reading. Any reading
// will do if no other broker has led the partition.
func (m *Manager) storedEndsSinceLocked(e *entry) time.Time {
	if m.options.Plan == nil || m.options.Plan.Epoch(e.key) == 0 {
		return time.Time{}
	}
	return e.queued
}

// take opens a partition in its last known location.
func (m *Manager) take(ctx context.Context, e *entry, t *leadership, order takeOrder) (*storage.Partition, error) {
	at := order.place
	if err := m.refusal(e.key, t.location); err != nil {
		return nil, err // before vacate, so that a leader with a sound mount keeps the partition
	}
	// If the topic was deleted and restored, this broker may still be closing its partitions.
	if err := m.awaitGivenUp(ctx, e.key.Topic); err != nil {
		return nil, err
	}
	// This precedes the handover, during which clients wait.
	reached, err := m.options.LogEnds.Lookup(ctx, e.key, order.endsSince)
	if err != nil {
		return nil, err
	}
	if m.options.Plan != nil && !order.asked {
		m.vacate(ctx, e)
	}
	dir, o, err := openToTake(ctx, e, at, t.location)
	if err != nil {
		return nil, err
	}
	o.Reached = reached
	o.Durable = func(end storage.LogEnd) { m.options.LogEnds.Note(e.key, end) }
	if order.repair != nil {
		o.Repair = true
		o.Plan = order.repair.plan
		o.BeforeRepair = order.repair.before
		setExactEnd(&o, order.repair.leader)
	}
	if o.Repair && m.options.Plan != nil {
		// The files that showed the last epoch may be among the lost ones, and the controller
		// ignores a leader whose epoch is below the one that it knows.
		o.MinEpoch = storage.Epoch(m.options.Plan.Epoch(e.key)) + 1
	}
	o.Ended = func(err error) { m.ended(e, at, t, err) }
	o.Progress = func(measured, total int) { m.noteProgress(e, measured, total) }
	o.StillAssigned = func() error { return m.checkAssigned(e.key, at, t.location) }
	return latemarkers.Take(ctx, m.options.Engine, dir, o, func() (vfs.Dir, error) { return at.open(o.Volume, t.location) })
}

// openToTake opens a partition's directory, and describes the partition to the engine.
func openToTake(ctx context.Context, e *entry, at place, location assignment.Location) (vfs.Dir, storage.TakeOptions, error) {
	volume, err := at.volume(location)
	if err != nil {
		return nil, storage.TakeOptions{}, err
	}
	o := storage.TakeOptions{Label: e.label, Volume: volume, Config: at.config()}
	o.Essential = e.key.IsSlot() // consumers need their groups even while a volume is full
	// A lazy takeover serves reads before it has written its manifest, so a later leader may still
	// find unacknowledged records that this one has not seen. That is unsafe for a slot, because a
	// coordinator acts on the absence of a record.
	o.Lazy = !e.key.IsSlot()
	if place, is := at.(topicPlace); is {
		o.Following = place.topic.Mirror.Follows()
		o.RemotePrefix = place.remotePrefix()
		o.ConfirmConfig = place.confirmer()
	}
	o.JournalRoot, o.Path = at.journal(location)
	dir, err := openDir(ctx, func() (vfs.Dir, error) { return at.open(volume, location) })
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w: %w", errNoDirectory, err)
	}
	return dir, o, err
}

// checkAssigned checks that this broker may still take a partition over, and in this location. The
// engine calls it after it has made its claim, and before it fences the former leader. The check of
// the assignment also brings the catalog up to date, on which place.left then relies.
func (m *Manager) checkAssigned(k assignment.Key, at place, location assignment.Location) error {
	var err error
	if m.options.Plan != nil {
		err = m.options.Plan.CheckAssigned(k)
	} else if m.options.CheckAssigned != nil {
		err = m.options.CheckAssigned()
	}
	if err == nil && m.options.Admit != nil {
		err = m.options.Admit()
	}
	if damageOf(err) != nil {
		// The corrupt file is the assignment or the policy, so only the error's text is returned. A
		// CorruptionError would mark this partition as damaged, and keep its transactions from
		// committing.
		return errors.New(err.Error())
	}
	if err != nil {
		return err
	}
	return at.left(location)
}

// openDir waits for open to open or create a partition's directory. If ctx ends first, the file
// operation continues in the background: a hanging call cannot be interrupted, and waiting for it
// would block the worker and the manager's shutdown for as long as the volume hangs.
func openDir(ctx context.Context, open func() (vfs.Dir, error)) (vfs.Dir, error) {
	var dir vfs.Dir
	closeLate := func() {
		if dir != nil {
			_ = dir.Close()
		}
	}
	err := vfs.BoundedCall{Discard: closeLate}.Run(ctx, func() error {
		opened, err := open()
		if err == nil {
			dir = opened
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return dir, nil
}

// taken records the outcome of one takeover. If the entry still has the partition of an ended
// leadership, that has answered reads until now, and is closed only when p replaces it.
func (m *Manager) taken(ctx context.Context, e *entry, t *leadership, p *storage.Partition, err error) {
	m.mu.Lock()
	e.taking = nil
	switch {
	case e.gone || m.closed:
		m.mu.Unlock()
		m.discard(p)
		return
	case err != nil:
		followed := m.followLocked(e, t.location, err)
		if !followed {
			m.failedLocked(ctx, e, err)
		}
	default:
		m.openedLocked(ctx, e, t, p)
	}
	m.mu.Unlock()
	m.tell()
}

// discard closes a partition that is no longer needed, and waits for it.
func (m *Manager) discard(p *storage.Partition) {
	if p == nil {
		return
	}
	m.giveUp(p)
	select {
	case <-p.Closed():
	case <-m.ctx.Done():
	}
}

// openedLocked records a takeover that has succeeded, and abandons the partition that it replaces.
func (m *Manager) openedLocked(ctx context.Context, e *entry, t *leadership, p *storage.Partition) {
	t.epoch.Store(int32(p.Epoch()))
	old := e.partition
	e.since = time.Time{}
	e.partition = p
	e.leadership = t
	e.failure = nil
	e.attempts = 0
	e.followed = false
	configureLocked(e, e.place) // which may have changed meanwhile
	if old != nil {
		old.Abandon()
	}
	// The leadership may have ended before it was recorded here. Manager.ended has then ignored the
	// engine's call.
	if err := p.Err(); err != nil {
		m.failedLocked(ctx, e, err)
		return
	}
	refused := m.abandonRefusedLocked(e) // the volume may have been refused during the takeover
	if refused {
		return
	}
	e.announceLocked()
	m.steerMoveLocked(e)
	m.noteOrphansLocked(e)
	// The catalog has yet to learn of the location in which the partition was found.
	if e.isUnrecorded() {
		wake(m.moved)
	}
}

// failedLocked records a failure and schedules the next attempt, unless the partition has been
// assigned to another broker.
func (m *Manager) failedLocked(ctx context.Context, e *entry, err error) {
	// The plan may have changed during the attempt, before the manager has followed it.
	if !e.wanted || !m.shall(e.key) {
		m.evictLocked(e)
		return
	}
	e.failure = err
	e.followed = false
	e.attempts++
	m.reportFailureLocked(e)
	e.announceLocked()
	delay := retry.Delay(firstRetry, lastRetry, e.attempts)
	if e.attempts == 1 || e.attempts%failuresPerLog == 0 {
		level := zerolog.WarnLevel
		if errors.Is(err, volumes.ErrOffline) || damageOf(err) != nil {
			level = zerolog.DebugLevel // the pool, or the list of problems, logs it once
		}
		m.options.Logger.WithLevel(level).Ctx(ctx).Err(err).Str("partition", e.label).Int("attempts", e.attempts).Dur("retry_in", delay).
			Msg("partition cannot be taken over")
	}
	m.retryLocked(e, delay)
}

func (m *Manager) retryLocked(e *entry, delay time.Duration) {
	if e.retry != nil {
		e.retry.Stop()
	}
	e.retry = time.AfterFunc(delay, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.enqueueLocked(e, false)
	})
}

// ended is called by the engine when a leadership ends.
func (m *Manager) ended(e *entry, at place, t *leadership, err error) {
	if errors.Is(err, storage.ErrFenced) && m.yields(at, t) {
		t.yielded.Store(true)
		m.options.Fenced(e.label, err)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if errors.Is(err, storage.ErrSegmentRestored) {
		e.restored = &restoration{time.Now(), err}
	}
	// Only the end of the current leadership is handled here, and only once. Acting twice would
	// take over a partition that is led again by then. If the leadership is not recorded yet,
	// openedLocked notices its end.
	if e.gone || m.closed || e.leadership != t || e.failure != nil {
		return
	}
	e.failure = err
	m.reportFailureLocked(e)
	e.announceLocked()
	defer m.tell()
	m.resumeLocked(e)
}

// resumeLocked decides what follows the end of a leadership. After a failed file operation, a new
// takeover starts at once. After a fence it is delayed, or left out if this broker has yielded the
// partition, so that two processes do not keep fencing each other. Only a broker without a cluster
// yields: it leaves the partition to the process that may have taken it, and stops; see yields.
func (m *Manager) resumeLocked(e *entry) {
	fenced := errors.Is(e.failure, storage.ErrFenced)
	switch {
	case !e.wanted:
		m.evictLocked(e)
	case !fenced:
		m.enqueueLocked(e, true)
	case !e.leadership.yielded.Load():
		m.retryLocked(e, firstRetry)
	}
}
