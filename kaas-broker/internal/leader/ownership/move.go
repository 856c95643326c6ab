package ownership

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A move begins when the catalog names a target volume for a partition that this broker leads:
//
//   1. steerMoveLocked puts the partition in the line for that volume.
//   2. A worker of the line (moveWaiting) takes it out, and begins an attempt.
//   3. try runs the attempt. The engine copies the partition while it is served, leaves a pointer
//      to the copy in the old directory, and ends the leadership.
//   4. tried records the outcome. After a success it queues the takeover of the new location, and after
//      a failure it starts a backoff.
//
// A leadership may copy only once; see attempt. So the attempt after a failed copy is only a
// renewal, and the next leadership copies again.

const (
	// movesPerVolume is how many partitions move to one volume at a time: more would not be faster,
	// and each that has begun takes disk space twice.
	movesPerVolume = 2
	// The delay after a failed move doubles from firstMoveRetry up to lastMoveRetry.
	firstMoveRetry = time.Second
	lastMoveRetry  = 5 * time.Minute
)

// move is the state of an entry's move to another volume. While the catalog names a target, the
// partition is in at most one of three states: it waits in line, an attempt is under way, or it
// backs off after a failure. It joins the line only while it can be moved; see mayMove.
type move struct {
	to       string // the catalog's target; empty: it stays
	waiting  bool   // in the line of to
	attempt  *attempt
	retry    *time.Timer // set during a backoff
	failures int         // in a row
	failure  error       // the last one
}

// attempt is one attempt to move a partition. At most one attempt of a leadership makes a copy,
// because the epoch names the new directory. If two shared a name, a call of the first that hung
// could take effect in the directory of the second. leadership.moved is set when that attempt
// begins to copy, whether or not it succeeds.
type attempt struct {
	entry      *entry
	place      topicPlace
	partition  *storage.Partition
	to         string
	leadership *leadership // of partition
	cancel     context.CancelFunc
	done       chan struct{} // closed when the partition is not touched any more

	copied, total atomic.Int64
}

// errRenewed is the result of an attempt that has only handed the partition over, so that the next
// leadership can move it.
var errRenewed = errors.New("the partition moves in its next leadership")

// Move is a partition that this broker moves to another volume, or will.
type Move struct {
	Topic     uuid.UUID
	Partition int32
	From, To  string // volumes
	// Copied is how many bytes of Total have been copied; 0 while the move waits.
	Copied, Total int64
	// Failure is why the last attempt failed; nil if there was none.
	Failure error
}

// Moves lists the moves that wait or are under way, in no order.
func (m *Manager) Moves() []Move {
	m.mu.Lock()
	defer m.mu.Unlock()
	var moves []Move
	for _, e := range m.reviewLocked() {
		if e.move.to == "" || e.partition == nil {
			continue
		}
		one := Move{Topic: e.key.Topic, Partition: e.key.Partition, From: e.location.Volume, To: e.move.to, Total: e.partition.Size(), Failure: e.move.failure}
		if a := e.move.attempt; a != nil {
			one.Copied = a.copied.Load()
			one.Total = max(a.total.Load(), one.Total)
		}
		moves = append(moves, one)
	}
	return moves
}

// end gives the move up. An attempt under way ends soon, and its outcome does not matter: the next
// leader finds the partition wherever it is.
func (v *move) end() {
	v.waiting = false
	if v.retry != nil {
		v.retry.Stop()
	}
	if v.attempt != nil {
		v.attempt.cancel()
	}
}

// steerMoveLocked makes the move of a partition follow the catalog.
func (m *Manager) steerMoveLocked(e *entry) {
	to := e.place.target()
	if to == e.location.Volume {
		to = "" // it is there, and the catalog does not know yet
	}
	if to != e.move.to {
		e.move.end()
		if e.move.attempt != nil {
			return // Manager.tried steers the move again when the canceled attempt has ended
		}
		e.move = move{to: to}
	}
	if to != "" && e.mayMove() {
		m.lineUpLocked(e)
	}
}

// mayMove reports whether a move can begin now: the partition is led here, is still assigned here,
// and the catalog has its present location. If it moved again before the catalog knew of its last move,
// a new leader would be redirected twice.
func (e *entry) mayMove() bool {
	return e.led() && e.wanted && e.place.location() == e.leadership.location
}

// line is where partitions wait to be moved to one volume.
type line struct {
	to      string
	entries []*entry // may include some that no longer wait, which nextMoveLocked skips
	running int      // goroutines in moveWaiting
}

// lineUpLocked puts a partition in the line for its target, unless it already waits, moves or backs
// off. It starts a worker if the line has fewer than movesPerVolume.
func (m *Manager) lineUpLocked(e *entry) {
	if m.closed || e.move.waiting || e.move.attempt != nil || e.move.retry != nil {
		return
	}
	l := m.lines[e.move.to]
	if l == nil {
		l = &line{to: e.move.to}
		m.lines[l.to] = l
	}
	e.move.waiting = true
	l.entries = append(l.entries, e)
	if l.running < movesPerVolume {
		l.running++
		m.work.Go(func() { m.moveWaiting(l) })
	}
}

// moveWaiting moves partitions until none waits.
func (m *Manager) moveWaiting(l *line) {
	for {
		m.mu.Lock()
		a, ctx := m.nextMoveLocked(l)
		if a == nil {
			l.running--
			m.mu.Unlock()
			return
		}
		m.mu.Unlock()
		err := m.try(ctx, a)
		if _, offline := m.options.Volumes.Volume(a.to); err != nil && offline != nil {
			err = offline // the real cause: followVolumes cancels moves to an offline volume
		}
		// If the leadership has ended, the copy may be the partition's location despite the error. It is
		// then left to sweep. This is decided before tried, after which another worker may begin the next
		// attempt, which sets the flag or ends the leadership.
		abandoned := err != nil && a.leadership.moved && a.partition.Err() == nil
		m.tried(ctx, a, err)
		a.cancel()
		close(a.done)
		if abandoned {
			m.discardCopy(a)
		}
	}
}

// nextMoveLocked begins an attempt for the first partition in the line that can move. It returns
// nil if there is none.
func (m *Manager) nextMoveLocked(l *line) (*attempt, context.Context) {
	for !m.closed && len(l.entries) > 0 {
		e := l.entries[0]
		l.entries = l.entries[1:]
		if !e.move.waiting || e.move.to != l.to {
			continue
		}
		e.move.waiting = false
		at, is := e.place.(topicPlace)
		if !is || e.gone || !e.mayMove() {
			continue // it is lined up again when it can
		}
		ctx, cancel := context.WithCancel(m.ctx)
		e.move.attempt = &attempt{
			entry: e, place: at, partition: e.partition, to: l.to, leadership: e.leadership, cancel: cancel, done: make(chan struct{}),
		}
		return e.move.attempt, ctx
	}
	return nil, nil
}

// try runs an attempt, without the mutex. After a success the leadership has ended. After an error
// it may have ended too, and the partition may even have moved; see storage.Partition.Move.
func (m *Manager) try(ctx context.Context, a *attempt) error {
	volume, err := m.options.Volumes.Volume(a.to)
	if err != nil {
		return err
	}
	size := a.partition.Size()
	usage := volume.Usage()
	if volume.Full() || (usage.Total > 0 && usage.Free < size) {
		return fmt.Errorf("the partition has %s, and volume %s has %s free: %w", display.Bytes(size), a.to, display.Bytes(usage.Free), storage.ErrStorageFull)
	}
	if a.leadership.moved {
		// This leadership has used its one copy, so it ends, and the next one moves the partition.
		// A failed handover abandons the partition, which ends the leadership too.
		return errors.Join(errRenewed, a.partition.Handover(ctx))
	}
	a.leadership.moved = true
	m.clearTarget(ctx, volume, a)
	dir, err := m.makeCopy(ctx, volume, a)
	if err != nil {
		return err
	}
	return a.partition.Move(ctx, storage.MoveOptions{
		Volume: volume, Dir: dir, BytesPerSecond: m.options.MoveBytesPerSecond,
		Progress: func(copied, total int64) {
			a.copied.Store(copied)
			a.total.Store(total)
		},
	})
}

// makeCopy makes the directory to move to.
//
// The directory has no effect until the move is complete. No other attempt uses its name, which has
// the epoch of this leadership; see attempt.
func (m *Manager) makeCopy(ctx context.Context, volume *storage.Volume, a *attempt) (vfs.Dir, error) {
	ctx, cancel := context.WithTimeout(ctx, m.options.TakeoverTimeout)
	defer cancel()
	return openDir(ctx, func() (vfs.Dir, error) {
		dir, err := topicdir.MakeCopy(volume, a.place.directories(), a.place.index, a.partition.Epoch())
		if err == nil {
			a.place.ensureConfigFile(volume)
		}
		return dir, err
	})
}

// tried records the outcome of an attempt. If the leadership has ended, as it does after a
// successful move, tried also arranges the next takeover; see resumeLocked.
func (m *Manager) tried(ctx context.Context, a *attempt, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := a.entry
	e.move.attempt = nil
	if e.gone || m.closed {
		return
	}
	log := m.options.Logger.With().Str("partition", e.label).Str("from", a.leadership.location.Volume).Str("to", a.to).Logger()
	switch {
	case err == nil:
		e.location = later(e.location, assignment.Location{Volume: a.to, Copy: int32(a.partition.Epoch())})
		e.move = move{}
		log.Debug().Ctx(ctx).Int64("bytes", a.copied.Load()).Msg("partition has moved to another volume")
	case errors.Is(err, errRenewed), e.place.target() != a.to:
		// Neither a renewal nor a changed target is a failure, so there is no backoff.
	default:
		m.backOffMoveLocked(e, err)
		if e.move.failures == 1 {
			log.Warn().Ctx(ctx).Err(err).Msg("partition could not be moved to another volume, which is tried again and again")
		}
	}
	if ended := a.partition.Err(); ended == nil {
		m.steerMoveLocked(e)
	} else {
		if e.failure == nil { // the engine does not report an end that the manager has asked for
			e.failure = ended
			e.announceLocked()
		}
		m.resumeLocked(e)
	}
}

func (m *Manager) backOffMoveLocked(e *entry, err error) {
	e.move.failure = err
	e.move.failures++
	delay := retry.Delay(firstMoveRetry, lastMoveRetry, e.move.failures)
	var timer *time.Timer
	timer = time.AfterFunc(delay, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		// A timer that was stopped too late still runs, and must not end a newer backoff.
		if e.move.retry == timer {
			m.retryMoveLocked(e)
		}
	})
	e.move.retry = timer
}

// retryMoveLocked ends the backoff after a failure.
func (m *Manager) retryMoveLocked(e *entry) {
	e.move.retry.Stop()
	e.move.retry = nil
	m.steerMoveLocked(e)
}
