package election

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// Options configure an Election. Each field is required unless its comment says otherwise.
type Options struct {
	// Dir is the cluster directory, opened by this process for itself. It is required.
	Dir *clusterdir.Dir
	// Node is this broker's id, and Incarnation the number of this process, from
	// Dir.NextIncarnation.
	Node        int32
	Incarnation int64
	// Address is where other brokers reach this one, as host:port of at most 190 bytes.
	Address string
	// Reached says whether clients have reached this broker lately. It must not block. nil: no.
	Reached func() bool
	// InSession says whether this broker has a session with a controller. It must not block.
	// nil: no.
	InSession func() bool
	// Ask asks the broker at an address whether it is the controller, and returns nil if it says
	// so. ErrNotController and a refused connection mean that it is not, and any other error is
	// inconclusive. nil: every answer is inconclusive.
	Ask func(ctx context.Context, address string) error
	// Serve does the controller's work for one term. Its context ends when the term does; Serve
	// must then return soon, even if a file call hangs. By returning earlier, the controller
	// resigns. nil: this broker never becomes controller.
	Serve func(ctx context.Context, term Term) error
	// PeerHeartbeat returns the latest time at which another broker is known to have written to the
	// cluster directory (see Election.HeartbeatAge), or the zero time. A controller that cannot
	// write its own heartbeat resigns only if another broker can. It must not block. nil: the
	// controller always resigns then.
	PeerHeartbeat func() time.Time
	// Eligible reports whether this broker may become controller. It must not block. nil: it may.
	Eligible func() bool
	// LastInLine reports whether this broker lets all others claim first after a controller has
	// resigned or stopped. It never delays the replacement of one that has failed. It must not block.
	// nil: brokers claim in the order of their node ids.
	LastInLine func() bool
	// Unsafe is called when a claim has shown that the cluster directory does not fence, with an
	// error that matches storage.ErrNotFencing. It must not block. May be nil.
	Unsafe func(error)
	// Logger receives the changes of controller and their reasons. The zero value is silent.
	Logger zerolog.Logger
}

// Controller is a broker that has written a controller heartbeat.
type Controller struct {
	Epoch       storage.Epoch
	Node        int32
	Incarnation int64
	Address     string // where other brokers reach it, as host:port
}

// Election is one broker's participation in the controller election. It is safe for concurrent use.
//
// Its goal is that a cluster soon replaces a controller that has failed, and keeps one that works.
// Run has three loops. renewBrokerHeartbeat shows the other brokers that this one is alive.
// probeController asks over the network whether the controller is still active. campaign lists the
// directory, and starts an attempt when vacancy says that the election timeout has passed. An
// attempt is a claim, followed by a term (runTerm) if the claim succeeds.
//
// These invariants are always true:
//
//   - Safety rests on the claim alone. Two brokers may briefly both believe that they are the
//     controller, but the earlier one fails its next check of the claim.
//   - A broker makes one attempt at a time, and each term has a new epoch.
//   - No loop waits for a file call without a deadline, or with mu held. The methods that read the
//     state therefore answer even while the volume hangs.
//   - Every timeout is measured on this broker's clock. Heartbeats carry no time.
type Election struct {
	options    Options
	calls      *calls             // makes the lanes, and tracks their file calls
	self       heartbeat          // of this broker
	heartbeats *clusterdir.Subdir // the directory signs/
	// resignations counts the consecutive terms that this broker has resigned from. The broker
	// waits longer after each, so that others get their turns. A long term restarts the count. Only
	// attempt uses it.
	resignations int

	probeNow chan struct{} // has one element when probeController must not wait for its interval
	listNow  chan struct{} // the same for campaign

	mu sync.Mutex

	// The result of the last successful listing.
	controller    Controller
	hasController bool             // there is a controller heartbeat
	readAt        time.Time        // when that listing began
	tracker       heartbeatTracker // the heartbeats of all brokers; see BrokerHeartbeats

	// What the network has shown.
	refusedEpoch storage.Epoch // of the controller that refused the last probe, or noEpoch
	evidence     crashEvidence // the resets and refusals that show a crash before any timeout

	// How well this broker writes its own heartbeat. It claims only soon after a fast beat
	// (writesQuickly), and it tells the controller of its last steady one (HeartbeatAge).
	lastFastBeat   time.Time // when it last finished a fast one: a renewal within fastBeatLimit
	fastBeats      int       // how many in a row were fast
	lastSteadyBeat time.Time // the value of lastFastBeat when fastBeats was last at least steadyStreak

	ownEpoch *storage.Epoch // this broker's controller epoch; nil if it is not the controller
	watchers map[*watcher]struct{}
}

// watcher is one call of Watch.
type watcher struct{ notify chan<- struct{} }

// noEpoch stands for the epoch of a controller or a claim that does not exist.
const noEpoch storage.Epoch = -1

// New returns an Election, which does nothing until Run is called.
func New(o Options) *Election {
	no := func() bool { return false }
	if o.Reached == nil {
		o.Reached = no
	}
	if o.InSession == nil {
		o.InSession = no
	}
	if o.Ask == nil {
		o.Ask = func(context.Context, string) error { return errors.ErrUnsupported }
	}
	if o.Serve == nil {
		o.Eligible = no
	}
	return &Election{
		options:      o,
		calls:        newCalls(),
		self:         heartbeat{node: o.Node, incarnation: o.Incarnation},
		probeNow:     make(chan struct{}, 1),
		listNow:      make(chan struct{}, 1),
		refusedEpoch: noEpoch,
		watchers:     map[*watcher]struct{}{},
	}
}

// Run writes this broker's heartbeat, and serves as the active controller whenever it is elected.
// It returns when the context ends, or with ErrReplaced when a later process with this node id has
// started. An active controller resigns before Run returns. Call it once.
//
// File calls that hang are abandoned after three seconds. Other brokers cannot mistake their late
// effects for a heartbeat.
func (e *Election) Run(ctx context.Context) error {
	if e.options.Dir == nil {
		return errors.New("take part in the election of a controller: Options.Dir is nil")
	}
	if len(e.options.Address) > maxAddress || strings.ContainsAny(e.options.Address, "/\\\x00") {
		return fmt.Errorf("%w: %q", ErrAddress, e.options.Address)
	}
	if err := e.open(ctx); err != nil {
		return fmt.Errorf("take part in the election of a controller: %w", err)
	}
	own := &heartbeater{calls: e.calls.newLane(), dir: e.heartbeats, heartbeat: e.self}
	// This precedes the first listing, so that brokers that start together see each other.
	e.writeBrokerHeartbeat(ctx, own)

	running, stop := context.WithCancel(ctx)
	defer stop()
	var work sync.WaitGroup
	work.Go(func() { e.renewBrokerHeartbeat(running, own) })
	work.Go(func() { e.probeController(running) })
	err := e.campaign(running)
	stop()
	work.Wait()

	if err := own.remove(ctx); err != nil {
		e.options.Logger.Warn().Err(err).Msg("this broker's heartbeat file could not be removed")
	}
	// The directory stays open if a call that hangs may still use it.
	idle := e.calls.drain(heartbeatTimeout)
	if idle {
		_ = e.heartbeats.Close()
	}
	return err
}

// open opens the directory of heartbeats, and makes it if this broker is the first.
func (e *Election) open(ctx context.Context) error {
	heartbeats, err := runForValue(ctx, e.calls.newLane(), startTimeout, func() (*clusterdir.Subdir, error) {
		return e.options.Dir.OpenSubdir(heartbeatsDir)
	})
	e.heartbeats = heartbeats
	return err
}

// Controller returns the broker with the newest controller heartbeat, and false if there is none.
// That broker may have died recently.
func (e *Election) Controller() (Controller, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.controller, e.hasController
}

// LastRead returns when Controller was last known to be up to date; zero before the first listing.
func (e *Election) LastRead() time.Time {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.readAt
}

// IsActive returns the epoch at which this broker believes itself to be the active controller. It
// is the answer to another broker's Options.Ask.
func (e *Election) IsActive() (storage.Epoch, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.ownEpoch == nil {
		return 0, false
	}
	return *e.ownEpoch, true
}

// BrokerHeartbeats returns all brokers' heartbeats as of the last listing, about a second ago at most, in
// order of node ids. A broker that has shut down cleanly has none.
func (e *Election) BrokerHeartbeats() []BrokerHeartbeat {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.tracker.list()
}

// Watch sends to ch whenever Controller changes, without blocking. Give ch a buffer of one, and
// call Controller once after Watch and after each receive. stop cancels the watch; ch is never
// closed.
func (e *Election) Watch(ch chan<- struct{}) (stop func()) {
	w := &watcher{notify: ch}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.watchers[w] = struct{}{}
	return func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(e.watchers, w)
	}
}

// publish stores a listing, and notifies the watchers if the controller has changed.
func (e *Election) publish(v view) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.tracker.note(v)
	e.readAt = v.began
	listed := Controller{
		Epoch:       v.controller.epoch,
		Node:        v.controller.node,
		Incarnation: v.controller.incarnation,
		Address:     v.controller.detail,
	}
	if v.hasController == e.hasController && listed == e.controller {
		return
	}
	e.controller = listed
	e.hasController = v.hasController
	for w := range e.watchers {
		wake(w.notify)
	}
}
