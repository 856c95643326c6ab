package active

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/google/uuid"
)

// ErrCutOff means that this controller should resign. Either more than half of the other brokers
// are alive but have no session with it, or clients reach such a broker but not the controller.
var ErrCutOff = errors.New("the controller is cut off from other brokers")

const (
	sessionTimeout = 3 * time.Second        // without a report for this long, a broker may be dead
	decideInterval = 250 * time.Millisecond // how often timeouts are checked
	stallThreshold = time.Second            // if Run pauses for longer, this process has stalled
)

// Controller is the controller of one epoch. Make it with New.
//
// Its goal is that every partition has one leader that can serve it, after as few moves as
// possible. Its inputs are the brokers' reports, their heartbeats in the cluster directory, the
// choices of administrators, and the assignment. Run turns them into changes of the assignment, by
// calling decide after each change and at least every decideInterval.
//
// These invariants are always true:
//
//   - Only Run changes the state of a broker or the leader of a partition. Sessions and other
//     callers record their inputs under mu, and wake it.
//   - Each plan starts from the current assignment and the latest reports, so a successor needs no
//     other state of this Controller.
//   - No partition is assigned until the brokers that were alive have reported or timed out
//     (mayAssign).
//   - mu is not held during AssignmentStore.Tell, whose subscribers may call this Controller.
//   - No safety depends on a decision, because the claim on a partition fences its former leader.
type Controller struct {
	options Options
	began   time.Time
	wake    chan struct{}  // has one element when Run has something to do
	ended   chan struct{}  // closed when Run has ended
	checks  checks         // lets the callers of Confirm share a check of this controller's claim
	work    sync.WaitGroup // the goroutines that Run has started
	loop    loopState      // only Run uses it

	mu      sync.Mutex
	brokers map[int32]*broker
	changed bool // an input of plan has changed since its last call
	// reported are the topics whose leaders may have changed since the last plan; uuid.Nil for slots.
	reported map[uuid.UUID]bool
	history  map[Key][]Move
	choices  []*choice // from administrators; not applied yet
	// peerWrote is what PeerHeartbeat returns.
	peerWrote time.Time
	// progress is closed, and replaced, when a broker has applied a newer assignment, or is no
	// longer waited for.
	progress chan struct{}
}

// New returns a Controller that starts from the stored assignment. Brokers may join before Run.
func New(o Options) *Controller {
	if o.Refuses == nil {
		o.Refuses = Refuses
	}
	if o.Arrived == nil {
		o.Arrived = func([]Led) {}
	}
	if o.DirectoryHeartbeats == nil {
		o.DirectoryHeartbeats = func() []DirectoryHeartbeat { return nil }
	}
	now := time.Now()
	active := &Controller{
		options: o,
		began:   now,
		wake:    make(chan struct{}, 1),
		ended:   make(chan struct{}),
		checks:  checks{asked: make(chan struct{}, 1)},
		loop: loopState{
			looked:      now,
			rebalanceAt: now.Add(rebalanceDelay),
			stableSince: now,
			sampled:     now,
			moving:      map[Key]time.Time{},
		},
		brokers:  map[int32]*broker{},
		history:  map[Key][]Move{},
		changed:  true,
		reported: map[uuid.UUID]bool{},
		progress: make(chan struct{}),
	}
	if o.Assignments == nil {
		close(active.ended) // refuses sessions; Run returns the error
		return active
	}
	// Each broker starts in the state that the last controller has recorded, with a whole session
	// timeout in which to join.
	for _, row := range o.Assignments.Current().Brokers {
		active.brokers[row.ID] = &broker{
			Broker:        row,
			heard:         now,
			why:           "an earlier controller said so",
			backoff:       inheritBackoff(row, now),
			dnsWaitWaived: isPastDNSWait(row),
		}
	}
	for _, id := range o.Dead {
		if b := active.brokers[id]; b != nil && id != o.Node {
			b.gone = "it was the controller, and was replaced"
		}
	}
	return active
}

// Run decides until ctx ends, and then returns nil. ErrCutOff means that the controller should
// resign. Other errors come from Options.Check, and mean that it may have lost its claim on the
// cluster directory. All sessions have ended when Run returns.
func (o *Controller) Run(ctx context.Context) error {
	if o.options.Assignments == nil {
		return errors.New("run controller: Options.Assignments is nil")
	}
	defer o.work.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer close(o.ended)
	stopWatching := o.options.Assignments.Watch(o.wake)
	defer stopWatching()
	tick := time.NewTicker(decideInterval)
	defer tick.Stop()
	lost := make(chan error, 1)
	o.work.Go(func() { lost <- o.check(ctx) })
	for {
		if err := o.decide(ctx, time.Now()); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case err := <-lost:
			return err
		case <-tick.C:
		case <-o.wake:
			// The delay lets one plan cover many reports.
			time.Sleep(o.loop.batchDelay())
		}
	}
}

// decide is one round of Run. It updates the states of the brokers. If an input has changed or a
// plan is due, it then plans the leaders and writes the changes to the store.
func (o *Controller) decide(ctx context.Context, now time.Time) error {
	o.loop.dirHeartbeats = indexDirHeartbeats(o.options.DirectoryHeartbeats(), now)
	o.mu.Lock()
	o.probePorts(ctx)
	// Reports that this process has missed during its own stall must not count against the brokers.
	if now.Sub(o.loop.looked) > stallThreshold {
		o.restartTimeouts(now)
	}
	o.loop.looked = now
	// Each of these steps uses the results of the ones before it.
	o.compareWrites(now)
	o.updateBrokerStates(now)
	o.updateStandbys(now)
	if o.shouldResign(now) {
		o.mu.Unlock()
		return ErrCutOff
	}

	present := o.options.Assignments.Current()
	o.loop.overloaded = o.sampleLoads(present, now)
	needsPlan := o.changed || o.loop.due(now)
	if !needsPlan && present == o.loop.seen && len(o.reported) == 0 {
		o.mu.Unlock()
		return nil
	}
	var change change
	done := false
	if !needsPlan {
		change, done = o.followUp(present)
	}
	if !done {
		change = o.plan(present, now)
	}
	o.changed = false
	o.reported = map[uuid.UUID]bool{}
	// Arrivals are the partitions that brokers report in a new location.
	arrived := o.arrivals(present, now)
	o.mu.Unlock() // the store notifies subscribers, which may call this Controller

	if !change.empty() {
		o.options.Assignments.Tell(change.apply)
	}
	if len(arrived) > 0 {
		o.options.Arrived(arrived)
	}
	o.loop.answer() // wakes the administrators whose choices are now in the assignment
	// Any later assignment differs from present, and so causes another plan.
	o.loop.seen = present
	return nil
}

// wakeLoop makes Run decide without waiting for its ticker. It never blocks.
func (o *Controller) wakeLoop() {
	select {
	case o.wake <- struct{}{}:
	default: // Run has not yet seen the last one
	}
}

func (o *Controller) hasEnded() bool {
	select {
	case <-o.ended:
		return true
	default:
		return false
	}
}
