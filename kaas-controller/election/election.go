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

// Options are what an election needs to know. Without a comment that says otherwise, all must be
// set.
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
	// so. ErrNotController and a refused connection mean that it is not, any other error that this
	// is not known. nil: it is never known.
	Ask func(ctx context.Context, address string) error
	// Serve does the controller's work for one term. Its context ends when the term does; Serve
	// must then return soon, whatever hangs. When it returns earlier, the office is given up, and
	// others may take it. nil: this broker never becomes controller.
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
	// Logger hears who is controller and why that changes. The zero value is silent.
	Logger zerolog.Logger
}

// Controller is a broker that shows itself as controller.
type Controller struct {
	Epoch       storage.Epoch
	Node        int32
	Incarnation int64
	Address     string // where other brokers reach it, as host:port
}

// Election is one broker's part in the election of a controller. It is safe for concurrent use.
type Election struct {
	options    Options
	calls      *calls
	self       heartbeat // of this broker
	heartbeats *clusterdir.Subdir
	vain       int // terms in a row that were given up soon; only attempt uses it

	mu         sync.Mutex
	controller Controller
	shown      bool // there is a controller
	refused    storage.Epoch
	office     *storage.Epoch // of this broker, nil when it is not controller
	able       time.Time      // when the last quick renewal of this broker's heartbeat was done
	streak     int            // quick renewals in a row
	steady     time.Time      // able, when streak was last at least steadyStreak
	readAt     time.Time      // when the last successful reading of the directory began
	lives      lives
	watchers   map[*watcher]struct{}
}

type watcher struct{ notify chan<- struct{} }

// none is the epoch of no controller.
const none storage.Epoch = -1

// New prepares a broker's part. Run takes it.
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
		options: o, calls: newCalls(), refused: none, watchers: map[*watcher]struct{}{},
		self: heartbeat{node: o.Node, incarnation: o.Incarnation},
	}
}

// Run renews this broker's heartbeat, and is controller when it is this broker's turn, until the
// context ends or a later process of this broker's node id has started: then it returns
// ErrReplaced. It gives up the office, if it has it, before it returns. Call it once.
//
// File calls that hang are left behind after three seconds; they have no effect that others could
// take for a heartbeat.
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
	e.renew(ctx, own) // before the first look, so that brokers that start together see each other
	running, stop := context.WithCancel(ctx)
	defer stop()
	var work sync.WaitGroup
	work.Go(func() { e.live(running, own) })
	work.Go(func() { e.ask(running) })
	err := e.stand(running)
	stop()
	work.Wait()
	if left := own.remove(ctx); left != nil {
		e.options.Logger.Warn().Err(left).Msg("this broker's heartbeat file could not be removed")
	}
	if e.calls.drain(silence) {
		_ = e.heartbeats.Close()
	}
	return err
}

// open opens the directory of heartbeats, and makes it if this broker is the first.
func (e *Election) open(ctx context.Context) error {
	heartbeats, err := limit(ctx, e.calls.newLane(), startTimeout, func() (*clusterdir.Subdir, error) { return e.options.Dir.OpenSubdir(heartbeatsDir) })
	e.heartbeats = heartbeats
	return err
}

// Controller returns the broker that shows itself as controller, and false when none does. It may
// have died lately.
func (e *Election) Controller() (Controller, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.controller, e.shown
}

// LastRead returns when Controller was last known to be up to date; zero before the first reading.
func (e *Election) LastRead() time.Time {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.readAt
}

// InOffice returns the epoch at which this broker is controller, as far as it knows. This is what a
// broker answers who is asked by Options.Ask.
func (e *Election) InOffice() (storage.Epoch, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.office == nil {
		return 0, false
	}
	return *e.office, true
}

// Lives returns all brokers' heartbeats, as they were read within the last second or so, in order
// of their nodes. A broker that has ended in order has none.
func (e *Election) Lives() []Life {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.lives.list()
}

// Watch sends to ch whenever Controller changes, without ever waiting for it: give it a buffer of
// one, and call Controller after each receipt and once after Watch. stop ends it; ch is never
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

// publish tells who watches of what was read.
func (e *Election) publish(v view) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.lives.note(v)
	e.readAt = v.began
	now := Controller{Epoch: v.controller.epoch, Node: v.controller.node, Incarnation: v.controller.incarnation, Address: v.controller.detail}
	if v.shown == e.shown && now == e.controller {
		return
	}
	e.controller, e.shown = now, v.shown
	for w := range e.watchers {
		select {
		case w.notify <- struct{}{}:
		default:
		}
	}
}
