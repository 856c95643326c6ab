package broker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/peer"
	"github.com/kaas-rs/kaas/kaas-broker/internal/placement"
	"github.com/kaas-rs/kaas/kaas-broker/internal/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/election"
	"github.com/kaas-rs/kaas/kaas-controller/office"
	"github.com/kaas-rs/kaas/kaas-controller/session"
	"github.com/kaas-rs/kaas/kaas-controller/trust"
)

// member is a broker's part in a cluster of several: it takes part in the election of the
// controller, keeps a session with whoever is elected, and answers its peers. It lives from before
// the broker has anything to serve until after it has handed everything over.
type member struct {
	broker      *Broker
	incarnation int64
	listener    net.Listener // for peers
	address     string       // of listener, as others reach it

	election  *election.Election
	session   *session.Client
	server    *session.Server
	placement *placement.Placement
	trust     atomic.Pointer[trust.Trust]
	http      atomic.Pointer[http.Client] // for other brokers
	peers     atomic.Pointer[peer.Client]
	desk      atomic.Pointer[office.Office] // while this broker is controller

	routes api.Table // without forwarding

	opened   chan struct{} // closed when the rest of the broker is there
	report   chan struct{} // has one element when the controller should hear of something at once
	reached  atomic.Bool   // clients have sent requests lately
	draining atomic.Bool
	joined   atomic.Bool // a controller has sent an assignment that names this process

	stop   context.CancelFunc
	work   sync.WaitGroup
	failed chan error // of capacity 1: why this broker cannot be a member any more
}

// firstAssignment is how long a start waits for a controller and its first assignment before it
// says so in the log.
const firstAssignment = 10 * time.Second

// join makes the broker a member of the cluster that its directory belongs to, and returns when it
// works by an assignment.
func (b *Broker) join(ctx context.Context) (*member, error) {
	m := &member{broker: b, opened: make(chan struct{}), report: make(chan struct{}, 1), failed: make(chan error, 1)}
	var err error
	if m.incarnation, err = b.stores.Cluster.NextIncarnation(ctx); err != nil {
		return nil, fmt.Errorf("cluster directory %s: %w", b.config.ClusterDir, err)
	}
	if m.listener, m.address, err = b.listenForPeers(ctx); err != nil {
		return nil, err
	}
	b.trials = b.stores.NewProver(m.trialPeers)
	m.compose()
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	m.stop = stop
	m.run(running, "election", m.election.Run)
	err = m.begin(ctx, running)
	if err != nil {
		m.leave()
		return nil, err
	}
	return m, nil
}

// compose makes the parts, which know each other.
func (m *member) compose() {
	b := m.broker
	controllerChanged := make(chan struct{}, 1)
	m.server = session.NewServer(session.ServerOptions{
		ClusterID:  b.ClusterID(),
		Current:    func() *assignment.Assignment { return m.placement.Current() },
		Controller: m.controller,
		InOffice:   m.inOffice,
		Session:    func() *session.Client { return m.session },
		Logger:     b.log,
	})
	m.session = session.NewClient(session.ClientOptions{
		Hello: office.Hello{
			Node: b.config.BrokerID, Incarnation: m.incarnation, Rack: b.config.Rack, Listeners: b.endpoints(), Peer: m.address,
		},
		Controller: m.controller, ControllerChanged: controllerChanged,
		Server: m.server,
		Apply: func(a *assignment.Assignment) {
			m.placement.Apply(a)
			// The first assignments of a session may still describe the previous process.
			if self, known := a.Broker(b.config.BrokerID); known && self.Incarnation == m.incarnation {
				m.joined.Store(true)
			}
			m.tell() // who has asked for a change waits for it
		},
		Decide: b.policies.apply,
		Report: m.state, ReportChanged: m.report,
		TLS:    func(node int32) *tlsConfig { return m.trust.Load().ClientTLS(node) },
		Dial:   b.options.Dial,
		Logger: b.log,
	})
	m.placement = placement.New(placement.Options{
		Node:    b.config.BrokerID,
		Session: m.session,
		Read:    b.readDecisions,
		Release: func(ctx context.Context, address string, k office.Key, epoch int32) error {
			return m.at(address).Release(ctx, peer.Key(k), epoch)
		},
		Apply:  b.follower.Apply,
		Logger: b.log,
	})
	m.election = election.New(election.Options{
		Dir: b.stores.Cluster, Node: b.config.BrokerID, Incarnation: m.incarnation, Address: m.address,
		Reached:   m.reached.Load,
		InSession: m.session.InSession,
		Ask:       m.askController,
		Serve:     m.serve,
		Logger:    b.log,

		PeerHeartbeat: m.peerHeartbeat,
		Eligible:      func() bool { return b.stores.ClusterDirRefusal() == nil },
		Unsafe:        func(err error) { b.trials.Fail(volumes.ClusterDir, err) },
	})
	m.election.Watch(controllerChanged)
	b.policies.inOffice = m.inOffice
}

// readDecisions reads what the last controller has decided, for a broker without a session. Users
// can log in before clients are served.
func (b *Broker) readDecisions() (*assignment.Assignment, error) {
	root, began := b.stores.Cluster.Root(), time.Now()
	a, err := assignment.Read(root)
	if err != nil {
		return nil, err
	}
	if err := b.policies.read(root, a.Policy); err != nil {
		return nil, err
	}
	b.policies.readAt.Store(&began)
	return a, nil
}

// run runs a task until the member leaves. An error ends the broker.
func (m *member) run(ctx context.Context, name string, task func(context.Context) error) {
	m.work.Go(func() {
		err := task(ctx)
		if err == nil || ctx.Err() != nil {
			return
		}
		if errors.Is(err, office.ErrReplaced) || errors.Is(err, election.ErrReplaced) {
			err = fmt.Errorf("%w: %w", ErrFenced, ErrSameNode)
		} else {
			err = fmt.Errorf("%s: %w", name, err)
		}
		select {
		case m.failed <- err:
		default:
		}
	})
}

// begin waits for what the first controller of a directory makes, then opens the port for peers and
// joins the controller.
func (m *member) begin(ctx, running context.Context) error {
	b := m.broker
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() { // a member that has failed will not get there
		select {
		case err := <-m.failed:
			m.failed <- err
			cancel(err)
		case <-ctx.Done():
		}
	}()
	late := time.AfterFunc(firstAssignment, func() {
		b.log.Warn().Str("cluster_dir", b.config.ClusterDir).Msg("no controller has answered yet; clients are served as soon as there is one")
	})
	defer late.Stop()
	proof, err := trust.Open(ctx, trust.Options{Root: b.stores.Cluster.Root(), ClusterID: b.ClusterID(), Node: b.config.BrokerID, Logger: b.log})
	if err != nil {
		return fmt.Errorf("cluster directory %s: %w", b.config.ClusterDir, errors.Join(err, context.Cause(ctx)))
	}
	m.trust.Store(proof)
	m.renewPeers()
	m.run(running, "trust", func(ctx context.Context) error { proof.Run(ctx); return nil })
	m.run(running, "peers", m.servePeers)
	m.run(running, "session", m.session.Run)
	m.run(running, "assignment", m.placement.Run)
	m.run(running, "sight", m.watchClients)
	// A new controller tells of its assignment before it has read the policy.
	err = m.placement.Await(ctx, func(a *assignment.Assignment) bool { return len(a.Slots) > 0 && b.policies.known() })
	if err != nil {
		return fmt.Errorf("wait for the controller: %w", err)
	}
	return nil
}

// leave ends everything and waits for it.
func (m *member) leave() {
	m.stop()
	m.work.Wait()
	_ = m.listener.Close() // it may never have been served
}

// inOffice reports whether this broker is controller.
func (m *member) inOffice() bool {
	_, in := m.election.InOffice()
	return in
}

func (m *member) controller() (session.Controller, bool) {
	c, known := m.election.Controller()
	return session.Controller{Node: c.Node, Address: c.Address, Epoch: int32(c.Epoch)}, known && m.trust.Load() != nil
}

// state is what the controller hears of this broker.
func (m *member) state() office.Report {
	r := office.Report{
		Applied: m.placement.Current().Version, Reached: m.reached.Load(), Volumes: m.broker.stores.Volumes.Usable(),
		HeartbeatAge: m.election.HeartbeatAge(),
		// Controllers of every release move all partitions away from a draining broker.
		Draining: m.draining.Load() || m.broker.stores.Fault() != nil,
	}
	select {
	case <-m.opened:
		r.Led = m.broker.partitions.Led()
		r.Stalled = m.broker.partitions.Health().Stalled
	default:
	}
	return r
}

// tell has the controller hear of a change at once.
func (m *member) tell() {
	select {
	case m.report <- struct{}{}:
	default:
	}
}

// watch returns why this broker cannot be a member any more.
func (m *member) watch(ctx context.Context) error {
	select {
	case err := <-m.failed:
		return err
	case <-ctx.Done():
		return nil
	}
}

// drainPatience is how long a broker that ends waits for others to take what it leads. What is left
// then it hands over to the directory, as it does when there is nobody else.
const drainPatience = 15 * time.Second

// drain has the controller give everything that this broker leads to others, while it still serves
// clients.
func (m *member) drain(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, drainPatience)
	defer cancel()
	m.draining.Store(true)
	m.tell()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for m.hasHeirs() && len(m.broker.partitions.Led()) > 0 {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// assigned counts what this broker shall lead.
func (m *member) assigned() (partitions, slots int) {
	count := func(rows []assignment.Partition) (mine int) {
		for i := range rows {
			if rows[i].Assigned == m.broker.config.BrokerID {
				mine++
			}
		}
		return mine
	}
	a := m.placement.Current()
	for _, t := range a.Topics() {
		if t.State == assignment.Live {
			partitions += count(t.Partitions)
		}
	}
	return partitions, count(a.Slots)
}

// hasHeirs reports whether another broker can lead what this one does.
func (m *member) hasHeirs() bool {
	for _, b := range m.placement.Current().Brokers {
		if b.ID != m.broker.config.BrokerID && b.State == assignment.Alive {
			return true
		}
	}
	return false
}

// sightPause is how long a request counts as a sign that clients reach this broker.
const sightPause = 5 * time.Second

// watchClients forgets requests that were long ago.
func (m *member) watchClients(ctx context.Context) error {
	tick := time.NewTicker(sightPause)
	defer tick.Stop()
	renewal := time.Now()
	var checked reachCheck
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		m.reached.Store(false)
		checked = m.checkReach(ctx, checked)
		if time.Since(renewal) > peerRenewal {
			m.renewPeers()
			renewal = time.Now()
		}
	}
}

// listenForPeers binds the port for other brokers. Where nobody has chosen one, a free one does.
func (b *Broker) listenForPeers(ctx context.Context) (net.Listener, string, error) {
	p := b.config.Peers
	listen := b.options.Listen
	if listen == nil {
		listen = func(ctx context.Context, address string) (net.Listener, error) {
			return new(net.ListenConfig).Listen(ctx, "tcp", address)
		}
	}
	listener, err := listen(ctx, net.JoinHostPort(bindHost(p), strconv.Itoa(p.Port)))
	if err != nil && p.MayMove {
		if listener, err = listen(ctx, net.JoinHostPort(bindHost(p), "0")); err == nil {
			b.log.Warn().Int("wanted", p.Port).Stringer("address", listener.Addr()).
				Msg("port for other brokers is in use, another one was taken; --peer-listener chooses one")
		}
	}
	if err != nil {
		return nil, "", fmt.Errorf("listener for other brokers, --peer-listener: %w", err)
	}
	_, port, err := net.SplitHostPort(listener.Addr().String())
	if err != nil {
		return nil, "", errors.Join(err, listener.Close())
	}
	return listener, net.JoinHostPort(p.Host, port), nil
}

// bindHost is all addresses, unless the others are on this machine: the name that they use may be
// that of a gateway.
func bindHost(p config.Peers) string {
	if ip := net.ParseIP(p.Host); p.Host == "localhost" || ip != nil && ip.IsLoopback() {
		return p.Host
	}
	return ""
}
