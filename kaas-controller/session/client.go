package session

import (
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// The backoff between attempts to join doubles from shortestWait up to longestWait.
const (
	shortestWait = 20 * time.Millisecond
	longestWait  = 500 * time.Millisecond
)

// ClientOptions describe a broker to its controller. Each field is required unless its comment says
// otherwise.
type ClientOptions struct {
	Hello active.Hello
	// Controller returns the active controller, or false if none is known. ControllerChanged
	// receives after that has changed.
	Controller        func() (Controller, bool)
	ControllerChanged <-chan struct{}
	// Reset is called when a session has broken, as it does when the controller's process dies. It is
	// not called after a timeout, or when the controller has ended its term. It must not block, and
	// may be nil.
	Reset func(Controller)
	// Server is this broker's own. While this broker is the active controller, the session needs no
	// network. nil: the controller is always another process.
	Server *Server
	// Apply is called with each assignment that is newer than the last, one call at a time. While
	// it runs, newer ones replace each other. It must ignore one that is older than an assignment
	// that this broker has read from the cluster directory meanwhile.
	Apply func(*assignment.Assignment)
	// Decide is called with each new policy, before Apply gets the assignment that names it. It
	// must ignore outdated ones too. It is not called while the controller is in this process. It
	// may be nil.
	Decide func(*policy.Policy)
	// Usage is called with each ServerOptions.Usage that arrives, and must not block. It is not
	// called while the controller is in this process. It may be nil.
	Usage func(*active.Usage)
	// Report returns this broker's state; its slice must not be modified afterwards. ReportChanged
	// receives when that should be reported at once.
	Report        func() active.Report
	ReportChanged <-chan struct{}
	// TLS returns the configuration that authenticates a node, as trust.Trust.ClientTLS does. nil:
	// connections are not encrypted.
	TLS    func(node int32) *tls.Config
	Dial   Dial // nil: TCP
	Logger zerolog.Logger
}

// Client is a broker's session with the active controller.
type Client struct {
	options ClientOptions
	created time.Time
	notify  chan struct{} // has one element when newest may have to be applied

	mu      sync.Mutex
	hello   active.Hello            // with the newest listeners
	rejoin  context.CancelCauseFunc // ends the present attempt; nil before the first
	joining Controller              // the target of the present attempt
	calls   calls                   // nil without a session
	newest  *assignment.Assignment  // nil before the first session
	decided *policy.Policy          // to be applied before newest; may be nil
	applied assignment.Version
	changed chan struct{} // closed and replaced when applied changes
	heard   time.Time     // the controller's last message; zero before the first session
	renewed time.Time     // when newest arrived

	roundTrip *time.Duration // guarded by mu; nil until this session has measured one
}

// NewClient returns a client without a session.
func NewClient(o ClientOptions) *Client {
	if o.Decide == nil {
		o.Decide = func(*policy.Policy) {}
	}
	if o.Reset == nil {
		o.Reset = func(Controller) {}
	}
	return &Client{options: o, created: time.Now(), hello: o.Hello, notify: make(chan struct{}, 1), changed: make(chan struct{})}
}

// Run keeps a session with the controller until ctx ends, and then returns nil. It returns
// active.ErrReplaced when a newer process serves this node id: this one must exit.
func (c *Client) Run(ctx context.Context) error {
	if o := &c.options; o.Controller == nil || o.Apply == nil || o.Report == nil {
		return errors.New("join the controller: ClientOptions needs Controller, Apply and Report")
	}
	ctx, cancel := context.WithCancel(ctx)
	var applying sync.WaitGroup
	defer applying.Wait()
	defer cancel()
	applying.Go(func() { c.apply(ctx) })
	backoff := retry.Backoff{Initial: shortestWait, Max: longestWait}
	missing := newOutage(c.options.Logger)
	for ctx.Err() == nil {
		controller, known := c.options.Controller()
		if !known {
			missing.lasts(Controller{}, nil)
		} else {
			joined, err := c.join(ctx, controller)
			if errors.Is(err, active.ErrReplaced) {
				return err
			}
			if errors.Is(err, errMoved) || errors.Is(err, errReaddressed) {
				backoff.Reset()
				continue
			}
			switch {
			case ctx.Err() != nil:
				return nil
			case joined:
				backoff.Reset()
				missing.ended(controller, err)
				if !Unanswered(err) && !errors.Is(err, active.ErrEnded) {
					c.options.Reset(controller)
				}
			default:
				missing.lasts(controller, err)
			}
		}
		wait := backoff.Next()
		select {
		case <-ctx.Done():
		case <-c.options.ControllerChanged:
			backoff.Reset()
		case <-time.After(wait/2 + rand.N(wait)): // jitter, to spread the brokers' retries
		}
	}
	return nil
}

// apply passes the newest assignment to ClientOptions.Apply until ctx ends.
func (c *Client) apply(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.notify:
		}
		c.mu.Lock()
		newest := c.newest
		applied := c.applied
		decided := c.decided
		c.decided = nil
		c.mu.Unlock()
		if decided != nil {
			c.options.Decide(decided)
		}
		if newest.Version == applied {
			continue
		}
		c.options.Apply(newest)
		c.mu.Lock()
		c.applied = newest.Version
		close(c.changed)
		c.changed = make(chan struct{})
		c.mu.Unlock()
	}
}

// SetListeners changes where clients reach this broker. The controller learns that from the hello
// of a new session, which begins at once. The broker keeps what it leads.
func (c *Client) SetListeners(listeners []assignment.Endpoint) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if slices.Equal(c.hello.Listeners, listeners) {
		return
	}
	c.hello.Listeners = slices.Clone(listeners)
	if c.rejoin != nil {
		c.rejoin(errReaddressed)
	}
}

// InSession says whether the controller has accepted this broker, and has not been silent since.
func (c *Client) InSession() bool {
	_, err := c.present()
	return err == nil
}

// Heard returns when the controller's last message arrived, and when the newest assignment did.
// Both are zero before the first session. For a controller in this process, the first is always
// now.
func (c *Client) Heard() (anything, assignment time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, inside := c.calls.(here); inside {
		return time.Now(), c.renewed
	}
	return c.heard, c.renewed
}

func (c *Client) present() (calls, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.calls == nil {
		return nil, ErrNoSession
	}
	return c.calls, nil
}

// Confirm has the controller check its claim after the call has begun, and waits until Apply has
// returned for the assignment that was the newest then. A broker that is about to take over
// partitions continues only with those that are still assigned to it afterwards.
func (c *Client) Confirm(ctx context.Context) error {
	controller, err := c.present()
	if err != nil {
		return err
	}
	newest, err := controller.confirm(ctx)
	if err != nil {
		return err
	}
	for {
		c.mu.Lock()
		applied := c.applied
		changed := c.changed
		c.mu.Unlock()
		if applied.Compare(newest) >= 0 {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Topic asks the controller about a topic that this broker does not know. Without an error, false
// is final: there is no such topic, and never will be.
func (c *Client) Topic(ctx context.Context, id uuid.UUID) (*assignment.Topic, bool, error) {
	controller, err := c.present()
	if err != nil {
		return nil, false, err
	}
	return controller.topic(ctx, id)
}
