package session_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-controller/session"
)

// controller is a fake ActiveController that does nothing by itself.
type controller struct {
	node   int32
	host   *memnet.Host
	server *session.Server

	mu      sync.Mutex
	current *assignment.Assignment
	policy  *policy.Policy
	changed chan struct{} // closed and replaced with each change
	members []*member
	refuse  error // what Join and Next answer
	checks  int
}

func (c *controller) address() string { return fmt.Sprintf("10.0.0.%d:9094", c.node) }

func (c *controller) known() session.Controller {
	return session.Controller{Node: c.node, Address: c.address(), Epoch: c.newest().Epoch}
}

func (c *controller) newest() *assignment.Assignment {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current
}

func (c *controller) decided() *policy.Policy {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.policy
}

// decide publishes a policy and the assignment that names it.
func (c *controller) decide(p *policy.Policy) {
	c.set(func() {
		c.policy = p
		c.current = c.current.Edit(func(d *assignment.Draft) { d.SetPolicy(p.Version) })
	})
}

func (c *controller) set(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
	close(c.changed)
	c.changed = make(chan struct{})
}

func (c *controller) edit(edit func(*assignment.Draft)) {
	c.set(func() { c.current = c.current.Edit(edit) })
}

func (c *controller) Join(h active.Hello) (active.Member, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.refuse != nil {
		return nil, c.refuse
	}
	m := &member{controller: c, hello: h}
	c.members = append(c.members, m)
	return m, nil
}

func (c *controller) Confirm(context.Context, int32, int64) (assignment.Version, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.checks++
	return c.current.Version, c.refuse
}

func (c *controller) Moves(key assignment.Key) []active.Move {
	return []active.Move{{Time: time.Unix(1, 0), From: 1, To: 0, Reason: fmt.Sprintf("partition %d was tired", key.Partition)}}
}

// joined returns the sessions so far.
func (c *controller) joined() []*member {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.members)
}

type member struct {
	controller *controller
	hello      active.Hello

	// Guarded by the controller's lock.
	reports []active.Report
	left    []bool // the arguments of Leave
}

func (m *member) Report(r active.Report) {
	m.controller.mu.Lock()
	defer m.controller.mu.Unlock()
	m.reports = append(m.reports, r)
}

func (m *member) Leave(reset bool) {
	m.controller.mu.Lock()
	defer m.controller.mu.Unlock()
	m.left = append(m.left, reset)
}

func (m *member) Next(ctx context.Context, after assignment.Version) (*assignment.Assignment, error) {
	for {
		m.controller.mu.Lock()
		current, changed, refuse := m.controller.current, m.controller.changed, m.controller.refuse
		m.controller.mu.Unlock()
		if refuse != nil {
			return nil, refuse
		}
		if current.Compare(after) > 0 {
			return current, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

func (m *member) said() []active.Report {
	m.controller.mu.Lock()
	defer m.controller.mu.Unlock()
	return slices.Clone(m.reports)
}

func (m *member) leaves() []bool {
	m.controller.mu.Lock()
	defer m.controller.mu.Unlock()
	return slices.Clone(m.left)
}

// serve makes a node the controller of an epoch until the test ends or stop is called.
func serve(t *testing.T, network *memnet.Network, node, epoch int32) (c *controller, stop func()) {
	t.Helper()
	first := assignment.With(assignment.Assignment{Version: assignment.Version{Epoch: epoch, Generation: 1}, Controller: node}, nil)
	c = &controller{node: node, current: first, changed: make(chan struct{})}
	c.host = network.Host(fmt.Sprintf("10.0.0.%d", node))
	c.server = session.NewServer(session.ServerOptions{
		ClusterID: "test", Current: c.newest, Controller: func() (session.Controller, bool) { return c.known(), true },
		IsActive: func() bool { return true },
	})
	c.server.Open(c, c.newest, c.decided)
	return c, listen(t, c, nil)
}

func listen(t *testing.T, c *controller, trust *tls.Config) (stop func()) {
	t.Helper()
	listener, err := c.host.Listen(t.Context(), c.address())
	if err != nil {
		t.Fatal(err)
	}
	_, handler := c.server.Handler()
	return start(t, func(ctx context.Context) error { return session.Serve(ctx, listener, handler, trust, zerolog.Nop()) })
}

// start runs something until the test ends or stop is called.
func start(t *testing.T, run func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := run(ctx); err != nil {
			t.Error(err)
		}
	}()
	stop = func() {
		cancel()
		<-ended
	}
	t.Cleanup(stop)
	return stop
}

// broker is the other side.
type broker struct {
	*session.Client
	options session.ClientOptions
	host    *memnet.Host

	mu         sync.Mutex
	controller session.Controller
	applied    []*assignment.Assignment
	decided    []*policy.Policy
	report     active.Report
	applying   chan struct{} // has an element: Apply waits

	moved, reported chan struct{}
}

const node = 7

func newBroker(t *testing.T, network *memnet.Network, c *controller) *broker {
	b := &broker{
		host: network.Host("10.0.0.7"), controller: c.known(),
		moved: make(chan struct{}, 1), reported: make(chan struct{}, 1), applying: make(chan struct{}, 1),
	}
	b.options = session.ClientOptions{
		Hello: active.Hello{
			Node: node, Incarnation: 3, Rack: "a", Peer: "10.0.0.7:9094",
			Listeners: []assignment.Endpoint{{Name: "PLAINTEXT", Host: "seven", Port: 9092}},
		},
		Controller: func() (session.Controller, bool) {
			b.mu.Lock()
			defer b.mu.Unlock()
			return b.controller, true
		},
		ControllerChanged: b.moved,
		Apply: func(a *assignment.Assignment) {
			b.applying <- struct{}{}
			defer func() { <-b.applying }()
			b.mu.Lock()
			defer b.mu.Unlock()
			b.applied = append(b.applied, a)
		},
		Decide: func(p *policy.Policy) {
			b.mu.Lock()
			defer b.mu.Unlock()
			b.decided = append(b.decided, p)
		},
		Report: func() active.Report {
			b.mu.Lock()
			defer b.mu.Unlock()
			return b.report
		},
		ReportChanged: b.reported,
		Dial:          b.host.Dial,
		Logger:        zerolog.New(zerolog.TestWriter{T: t}),
	}
	b.Client = session.NewClient(b.options)
	return b
}

func (b *broker) seen() []*assignment.Assignment {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.applied)
}

func (b *broker) say(r active.Report) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.report = r
	select {
	case b.reported <- struct{}{}:
	default:
	}
}

func (b *broker) follow(c *controller) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.controller = c.known()
	b.moved <- struct{}{}
}

func topic(name string, partitions int) *assignment.Topic {
	return &assignment.Topic{
		Name: name, ID: uuid.NewSHA1(uuid.Nil, []byte(name)), State: assignment.Live,
		Config: map[string]string{"retention.ms": "-1"}, Partitions: make([]assignment.Partition, partitions),
	}
}
