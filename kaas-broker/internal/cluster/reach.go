package cluster

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peerlink"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// pingTimeout is how long another broker has to answer a ping.
	pingTimeout = time.Second
	// reachInterval is the time between two checks whether other brokers reach this one. Once they
	// have failed for reachWarning, the broker logs that, and checks only once per reachBackoff.
	reachInterval = 2 * time.Second
	reachWarning  = 10 * time.Second
	reachBackoff  = time.Minute
	// relapseTime is how long routes must work before they are trusted after a second outage.
	relapseTime = 5 * time.Minute
	// sessionGrace is longer than a controller failover, or the change to a relay.
	sessionGrace = 8 * time.Second
	// noAnswer is the problem that peerService.Reach reports for a timeout.
	noAnswer = "no answer in time"
)

// Neighborhood is what a broker knows of the others. broker.Cluster documents the fields.
type Neighborhood struct {
	PeerAddress string
	Controller  int32
	Others      []Neighbor
}

// Neighbor is another live broker. Err is nil if it has answered at its peer address.
type Neighbor struct {
	Node    int32
	Address string
	Err     error
}

// livePeers are the other brokers that are not fenced, by node id.
func (m *membership) livePeers() (peers []peerlink.Peer) {
	self := m.options.Config.BrokerID
	// A new controller answers before it has joined itself.
	controller, unlisted := m.activeController()
	for _, b := range m.Assignment().Brokers {
		superseded := unlisted && b.ID == controller.Node && b.Peer != controller.Address
		if b.ID != self && b.State != assignment.Fenced && !superseded {
			peers = append(peers, peerlink.Peer{Node: b.ID, Incarnation: b.Incarnation, Address: b.Peer})
			unlisted = unlisted && b.ID != controller.Node
		}
	}
	if unlisted && controller.Node != self {
		peers = append(peers, peerlink.Peer{Node: controller.Node, Address: controller.Address})
		slices.SortFunc(peers, func(a, b peerlink.Peer) int { return cmp.Compare(a.Node, b.Node) })
	}
	return peers
}

// BrokenLinks implements State.
func (m *membership) BrokenLinks() []peerlink.Fault { return m.peers.links.Faults() }

// Silent implements State.
func (m *membership) Silent(ctx context.Context, nodes []int32) []int32 {
	return m.peers.links.Silent(ctx, nodes)
}

// DropsOut implements State.
func (m *membership) DropsOut() bool { return m.peers.links.Unstable() }

// Neighbors takes pingTimeout at most.
func (m *membership) Neighbors(ctx context.Context) (Neighborhood, bool) {
	var others []Neighbor
	for _, p := range m.livePeers() {
		others = append(others, Neighbor{Node: p.Node, Address: p.Address})
	}
	var pings sync.WaitGroup
	for i := range others {
		pings.Go(func() { others[i].Err = m.peers.ping(ctx, others[i].Node, others[i].Address) })
	}
	pings.Wait()
	return Neighborhood{PeerAddress: m.address, Controller: m.Assignment().Controller, Others: others}, true
}

// reached tells the controller, through the cluster directory, whether this broker is of use to
// clients. Without a session it has no route to the controller's broker either, so it is of no use
// to transactions and share groups, and asks to be fenced.
func (m *membership) reached() bool {
	heard, _ := m.session.Heard()
	return m.clients.recent() && (!m.clients.needPeers() || time.Since(heard) < sessionGrace)
}

// networkStandby is the reason for which the network makes this broker a standby, if any.
func (m *membership) networkStandby() assignment.Standby {
	switch {
	case m.peers.links.Unstable():
		return assignment.Unstable
	case m.cutOff.Load():
		return assignment.Unreachable
	default:
		return ""
	}
}

// watchReach finds out whether this broker has a session and yet no route to or from its peers,
// until ctx ends. It then keeps its partitions only while no client needs those routes.
func (m *membership) watchReach(ctx context.Context) {
	check := reachCheck{membership: m}
	var wasBroken bool
	var brokenAt time.Time
	var hold time.Duration // after brokenAt
	for retry.Sleep(ctx, reachInterval) == nil {
		check.advance(ctx)
		broken := check.outages.Persist(peerlink.RerouteAfter) || m.peers.links.ReachesNoPeer()
		if broken && !wasBroken {
			if hold = 0; time.Since(brokenAt) < relapseTime {
				hold = relapseTime
			}
		}
		if wasBroken = broken; broken {
			brokenAt = time.Now()
		}
		m.cutOff.Store((broken || time.Since(brokenAt) < hold) && (m.cutOff.Load() || m.clients.needPeers()))
	}
}

// reachCheck has the controller connect back to this broker while no probe of a peer arrives. A
// broker that its peers cannot reach still joins and serves, so nothing else would show it.
type reachCheck struct {
	membership *membership
	outages    peerlink.Outages
	warned     time.Time // zero unless the current outage was logged
}

// advance makes the next attempt, if one is due.
func (c *reachCheck) advance(ctx context.Context) {
	m, node, began := c.membership, c.membership.options.Config.BrokerID, time.Now()
	controller, known := m.activeController()
	problem := ""
	if known && controller.Node != node && m.InSession() && time.Since(m.peers.links.Probed()) > reachInterval {
		if time.Since(c.warned) < reachBackoff {
			return
		}
		ctx, cancel := context.WithTimeout(ctx, 2*pingTimeout)
		defer cancel()
		var err error
		if problem, err = m.peers.at(controller.Address).Reach(ctx, node, m.address); err != nil {
			return // the controller has other problems
		}
	}
	if problem == "" {
		c.outages.End(began)
		c.warned = time.Time{}
		return
	}
	// This broker or the controller may have been frozen during one timeout.
	if c.outages.Fail(began); problem != noAnswer || c.outages.Current() >= reachWarning {
		c.warned = time.Now()
		m.options.Logger.Warn().Str("address", m.address).Int32("asked", controller.Node).Str("problem", problem).
			Msg("other brokers cannot reach this one; --peer-listener HOST:PORT must give an address that they can connect to")
	}
}
