package placement

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/wakeup"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	readEvery      = time.Second // of the assignment file, while there is no session
	tellAgain      = time.Minute // of an error that stays the same
	releaseTimeout = time.Second // with a leader that is asked for a partition
	confirmTimeout = 3 * time.Second
	confirmBackoff = 50 * time.Millisecond
	// pacedReleaseTimeout lets a healthy leader hand its old partitions over in turns.
	pacedReleaseTimeout = 2 * time.Second
	// drainReleaseTimeout is for a healthy leader that gives up all its partitions. Its many handovers
	// share a slow file server, and each one that is cut short costs a recovery, which slows the
	// others further.
	drainReleaseTimeout = 4 * time.Second
	// firstFences is how long a new controller takes to fence the brokers that failed with the last.
	firstFences = 5 * time.Second
)

// ErrNotAssigned means that the controller wants another broker to lead the partition.
var ErrNotAssigned = errors.New("partition is assigned to another broker")

// Session is the broker's session with the controller. *session.Client implements it.
type Session interface {
	InSession() bool
	// Confirm returns when this broker has applied an assignment that was the newest at some time
	// after the call began.
	Confirm(ctx context.Context) error
	// Topic asks about a topic that this broker does not know. False is final.
	Topic(ctx context.Context, id uuid.UUID) (*assignment.Topic, bool, error)
}

// Options are what a placement works with. All but Changes and Logger are needed.
type Options struct {
	Node    int32 // of this broker
	Session Session
	Read    func() (*assignment.Assignment, error) // the newest file
	// Release asks the broker at a peer address to hand a partition over.
	Release func(ctx context.Context, address string, k assignment.Key, epoch int32) error
	// Apply shows an assignment to the rest of the broker, before Placement publishes it.
	Apply func(*assignment.Assignment)
	// Changes is notified once Current returns a new assignment.
	Changes *wakeup.Signal
	Logger  zerolog.Logger
}

// Placement is safe for concurrent use.
type Placement struct {
	options Options
	current atomic.Pointer[assignment.Assignment]
	fenced  atomic.Pointer[assignment.Assignment] // the last in which this broker was fenced, or nil
	elected atomic.Pointer[election]              // the last that this broker saw, or nil

	changedTopics changedTopics

	mu       sync.Mutex // held while an assignment is applied
	watchers map[*watcher]struct{}
	changed  chan struct{} // closed and replaced at each change
}

// election is a change of the active controller.
type election struct {
	at     time.Time
	before *assignment.Assignment
}

type watcher struct{ notify chan<- struct{} }

// New returns a placement that knows nothing yet.
func New(o Options) *Placement {
	p := &Placement{options: o, watchers: map[*watcher]struct{}{}, changed: make(chan struct{})}
	p.current.Store(assignment.Empty())
	return p
}

// Current is the newest assignment that this broker has applied; never nil.
func (p *Placement) Current() *assignment.Assignment { return p.current.Load() }

// Apply applies an assignment, unless the broker knows a newer one.
func (p *Placement) Apply(a *assignment.Assignment) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if a.Compare(p.Current().Version) <= 0 {
		return
	}
	self, known := a.Broker(p.options.Node)
	fenced := !known || self.State == assignment.Fenced
	if fenced {
		p.fenced.Store(a)
	}
	before := p.Current()
	if before.Epoch != a.Epoch {
		p.elected.Store(&election{time.Now(), before})
	}
	p.options.Apply(a)
	p.current.Store(a)
	p.changedTopics.note(before, a, fenced)
	p.options.Changes.Notify()
	close(p.changed)
	p.changed = make(chan struct{})
	for w := range p.watchers {
		select {
		case w.notify <- struct{}{}:
		default:
		}
	}
}

// Run reads the newest file each second while there is no session, until ctx ends.
func (p *Placement) Run(ctx context.Context) error {
	tick := time.NewTicker(readEvery)
	defer tick.Stop()
	var logged string
	var loggedAt time.Time
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		if p.options.Session.InSession() {
			continue
		}
		err := p.readFile()
		if err == nil || err.Error() == logged && time.Since(loggedAt) < tellAgain {
			continue
		}
		logged, loggedAt = err.Error(), time.Now()
		p.options.Logger.Warn().Err(err).Msg("there is no session with a controller, and the assignment cannot be read")
	}
}

func (p *Placement) readFile() error {
	a, err := p.options.Read()
	if err != nil {
		return err
	}
	p.Apply(a)
	return nil
}

// Watch sends to ch after each change, without blocking.
func (p *Placement) Watch(ch chan<- struct{}) (stop func()) {
	w := &watcher{ch}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.watchers[w] = struct{}{}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.watchers, w)
	}
}

// Await returns when done is true for the present assignment, or with the error of ctx.
func (p *Placement) Await(ctx context.Context, done func(*assignment.Assignment) bool) error {
	for {
		p.mu.Lock()
		a, changed := p.Current(), p.changed
		p.mu.Unlock()
		if done(a) {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// Row finds what an assignment says of a partition or slot.
func Row(a *assignment.Assignment, k assignment.Key) (assignment.Partition, bool) {
	rows := a.Slots
	if !k.IsSlot() {
		t, known := a.Topic(k.Topic)
		if !known || t.State != assignment.Live {
			return assignment.Partition{}, false
		}
		rows = t.Partitions
	}
	if k.Partition < 0 || int(k.Partition) >= len(rows) {
		return assignment.Partition{}, false
	}
	return rows[k.Partition], true
}

// Leader returns a partition's leader, if that broker is alive.
func Leader(a *assignment.Assignment, k assignment.Key) (leader assignment.Broker, epoch int32, found bool) {
	row, known := Row(a, k)
	if !known {
		return leader, 0, false
	}
	leader, found = a.Broker(row.Leader)
	return leader, row.Epoch, found && leader.State != assignment.Fenced
}

// Shall reports whether a partition is assigned to this broker.
func (p *Placement) Shall(k assignment.Key) bool {
	row, known := Row(p.Current(), k)
	return known && row.Assigned == p.options.Node
}

// Epoch is the newest known leader epoch of a partition, or -1.
func (p *Placement) Epoch(k assignment.Key) int32 {
	row, known := Row(p.Current(), k)
	if !known {
		return -1
	}
	return row.Epoch
}

// Load is a partition's load before its leader failed, or 0. It is -1 in the failover of the active
// controller, because only that broker knew the loads.
func (p *Placement) Load(k assignment.Key) int64 {
	row, _ := Row(p.Current(), k)
	if e := p.elected.Load(); e != nil && row.Load == 0 && row.Leader == assignment.NoBroker && time.Since(e.at) < firstFences {
		if was, known := Row(e.before, k); known && was.Assigned != row.Assigned {
			return -1
		}
	}
	return row.Load
}

// Outdated reports whether this broker was fenced while it led a partition at an epoch. Leader hints
// have named the next epoch then.
func (p *Placement) Outdated(k assignment.Key, epoch int32) bool {
	a := p.fenced.Load()
	if a == nil {
		return false
	}
	row, known := Row(a, k)
	return known && row.Epoch == epoch
}

// Vacate asks the current leader to hand a partition over. It also returns after a short timeout,
// after a refusal, or if there is no leader. The takeover then proceeds without a handover, which
// is just as safe. It reports whether there was a leader to ask.
func (p *Placement) Vacate(ctx context.Context, k assignment.Key) (asked bool) {
	leader, epoch, found := Leader(p.Current(), k)
	if !found || leader.ID == p.options.Node || leader.Peer == "" {
		return false
	}
	timeout := releaseTimeout
	unhealthy := slices.Contains([]assignment.Standby{assignment.Slow, assignment.WriteErrors, assignment.Unstable, assignment.Unreachable}, leader.Standby)
	if leader.State == assignment.Draining || leader.Standby != "" && !unhealthy {
		timeout = drainReleaseTimeout
	} else if !unhealthy {
		timeout = pacedReleaseTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := p.options.Release(ctx, leader.Peer, k, epoch); err != nil {
		p.options.Logger.Debug().Err(err).Stringer("topic", k.Topic).Int32("partition", k.Partition).Int32("leader", leader.ID).
			Msg("partition is taken from a leader that did not hand it over")
	}
	return true
}

// CheckAssigned reports whether this broker may still take a partition. With a session the
// controller is asked, which checks its own claim first: one that was frozen must not approve a
// takeover.
func (p *Placement) CheckAssigned(k assignment.Key) error {
	if err := p.refresh(); err != nil {
		return fmt.Errorf("ask who shall lead: %w", err)
	}
	if !p.Shall(k) {
		return ErrNotAssigned
	}
	return nil
}

// refresh applies the newest assignment. It outlasts a change of the active controller: the old
// leader has released the partition, so a failed takeover would leave it offline until the retry.
func (p *Placement) refresh() error {
	ctx, cancel := context.WithTimeout(context.Background(), confirmTimeout)
	defer cancel()
	for p.options.Session.InSession() {
		if err := p.options.Session.Confirm(ctx); err == nil || retry.Sleep(ctx, confirmBackoff) != nil {
			return err
		}
	}
	return p.readFile()
}

// AwaitLeader returns when a live broker leads the partition.
func (p *Placement) AwaitLeader(ctx context.Context, k assignment.Key) error {
	return p.Await(ctx, func(a *assignment.Assignment) bool {
		_, _, found := Leader(a, k)
		return found
	})
}
