package cluster

import (
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/control"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/trial"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/clusterview"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/placement"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/election"
	"github.com/kaas-rs/kaas/kaas-controller/session"
	storage "github.com/kaas-rs/kaas/kaas-storage"
)

// membership holds the parts that connect a Member to its cluster, and implements State from them.
type membership struct {
	options     *Options
	started     time.Time
	attached    time.Time // when Attach was called, just before clients are served
	incarnation int64
	listener    net.Listener // for peers
	address     string       // of listener, as the peers reach it
	stopping    atomic.Bool  // the broker's tasks are ending, with or without a drain

	election   *election.Election
	hint       *controllerHint
	session    *session.Client // with the active controller
	sessions   *session.Server // of all brokers, while this one is the controller
	placement  *placement.Placement
	view       *clusterview.View
	racks      *clusterview.LeaderRacks // empty without kaas.replicas.same.rack
	controller *control.Controller
	active     memberController
	peers      *peerClient
	failures   *failures
	clients    clientActivity
	reporter   *reporter
	trials     *trial.Prover
	handover   *handover
	tasks      *taskGroup

	pauses    evidence.Pauses           // of this process
	joined    atomic.Bool               // an assignment has named this process
	warmStart atomic.Bool               // a serving broker has answered while this one was settling
	lastRead  atomic.Pointer[time.Time] // when the last successful readMetadata began
}

// connect creates the parts. They refer to each other, and none runs yet.
func (m *membership) connect() {
	o, node := m.options, m.options.Config.BrokerID
	controllerChanged := make(chan struct{}, 1)
	m.hint = &controllerHint{membership: m, changed: controllerChanged}
	m.peers = &peerClient{dial: o.Dial}
	m.failures = newFailures(m.peers, o.Changes)
	m.reporter = &reporter{membership: m, changed: make(chan struct{}, 1)}
	m.handover = &handover{membership: m, resign: make(chan error)}
	m.trials = o.Stores.NewProver(m.trialPeers)
	m.controller = control.New(o.Options, m)
	m.sessions = session.NewServer(session.ServerOptions{
		ClusterID: o.Stores.Cluster.ClusterID(), Current: m.Assignment, Controller: m.activeController, IsActive: m.IsController,
		Session: func() *session.Client { return m.session },
		Usage:   m.controller.Usage,
		Logger:  o.Logger,
	})
	m.session = session.NewClient(session.ClientOptions{
		Hello:      active.Hello{Node: node, Incarnation: m.incarnation, Rack: o.Config.Rack, Listeners: o.Advertised.Endpoints(), Peer: m.address},
		Controller: m.activeController, ControllerChanged: controllerChanged, Reset: m.sessionReset, Server: m.sessions,
		Apply: m.applyAssignment, Decide: o.Policies.Apply, Usage: o.Limits.Apply,
		Report: m.reporter.report, ReportChanged: m.reporter.changed,
		TLS: m.peers.clientTLS, Dial: m.peers.connect, Logger: o.Logger,
	})
	m.racks = clusterview.NewLeaderRacks()
	m.placement = placement.New(placement.Options{
		Node: node, Session: m.session, Read: m.readMetadata, Release: m.peers.release, Apply: m.followAssignment, Logger: o.Logger,
		Changes: o.Changes,
	})
	m.view = clusterview.New(clusterview.Options{
		Node: node, Advertised: o.Advertised.Lookup, Outside: o.Outside.Has, Assignment: m.placement.Current,
		Own: func(topic uuid.UUID, partition int32) (int32, bool) {
			return o.DataPlane.Own(assignment.Key{Topic: topic, Partition: partition})
		},
	})
	m.election = election.New(election.Options{
		Dir: o.Stores.Cluster, Node: node, Incarnation: m.incarnation, Address: m.address,
		Reached:       m.reached,
		InSession:     m.session.InSession,
		Ask:           m.peers.askIfController,
		Serve:         m.serveTerm,
		PeerHeartbeat: m.active.peerHeartbeat,
		Eligible:      func() bool { return o.Stores.Volumes.Fitness().Stands(m.handover.outranked.Load()) },
		LastInLine:    m.handover.lastInLine,
		Unsafe:        func(err error) { m.trials.Fail(volumes.ClusterDir, err) },
		Logger:        o.Logger,
	})
	m.election.Watch(controllerChanged)
}

// sessionReset starts an election, unless the controller was shutting down. Its port then closes
// before its last write, and it removes its heartbeat afterwards.
func (m *membership) sessionReset(controller session.Controller) {
	if b, _ := m.Assignment().Broker(controller.Node); b.State != assignment.Draining {
		m.election.SessionReset(storage.Epoch(controller.Epoch))
	}
}

// followAssignment updates the catalog last, so that no request sees a new topic without its racks
// and its assigned brokers.
func (m *membership) followAssignment(a *assignment.Assignment) {
	if m.options.Config.SameRackReplicas {
		m.racks.Apply(a)
	}
	m.view.Follow(a)
	m.options.Follower.Apply(a)
}

// applyAssignment takes an assignment from the session.
func (m *membership) applyAssignment(a *assignment.Assignment) {
	m.placement.Apply(a)
	// The first assignments of a session may still describe the previous process.
	if self, known := a.Broker(m.options.Config.BrokerID); known && self.Incarnation == m.incarnation {
		m.joined.Store(true)
	}
	m.reporter.notify() // the client that asked for the change waits for this confirmation
}

// readMetadata is for a broker without a session.
func (m *membership) readMetadata() (*assignment.Assignment, error) {
	began := time.Now()
	a, err := m.options.readMetadata()
	if err == nil {
		m.lastRead.Store(&began)
	}
	return a, err
}

// activeController returns the elected broker, once this one is able to connect to it.
func (m *membership) activeController() (session.Controller, bool) {
	c, known := m.hint.current()
	return session.Controller{Node: c.Node, Address: c.Address, Epoch: int32(c.Epoch)}, known && m.peers.ready()
}

// trialPeers are the other live brokers, the controller first.
func (m *membership) trialPeers() []trial.Peer {
	var peers []trial.Peer
	add := func(node int32, address string) {
		known := slices.ContainsFunc(peers, func(p trial.Peer) bool { return p.Node == node })
		if !known && node != m.options.Config.BrokerID && address != "" {
			peers = append(peers, trial.NewPeer(m.peers.http.Load(), node, address))
		}
	}
	if controller, known := m.activeController(); known {
		add(controller.Node, controller.Address)
	}
	for _, other := range m.Assignment().Brokers {
		if other.State != assignment.Fenced {
			add(other.ID, other.Peer)
		}
	}
	return peers
}
