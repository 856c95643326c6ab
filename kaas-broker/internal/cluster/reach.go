package cluster

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/fitness"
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
	// sessionGrace is longer than a controller failover.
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
			peers = append(peers, peerlink.Peer{Node: b.ID, Incarnation: b.Incarnation, Address: b.Peer, Settling: b.Standby == assignment.Settling})
			unlisted = unlisted && b.ID != controller.Node
		}
	}
	if unlisted && controller.Node != self {
		peers = append(peers, peerlink.Peer{Node: controller.Node, Address: controller.Address})
		slices.SortFunc(peers, func(a, b peerlink.Peer) int { return cmp.Compare(a.Node, b.Node) })
	}
	return peers
}

// BrokenLinks implements State. A broker that freezes times its own pauses when it probes a link.
func (m *membership) BrokenLinks() (nodes []int32) {
	self, _ := m.Assignment().Broker(m.options.Config.BrokerID)
	if self.Standby == assignment.Slow || self.Standby == assignment.Unstable {
		return nil
	}
	for _, link := range m.peers.links.Losses() {
		if link.Acute() && link.Lost > 2*m.pauses.All.Read().Lost {
			nodes = append(nodes, link.Node)
		}
	}
	return nodes
}

// DropsOut implements State. Only the controller can tell whether the links fail at this end.
func (m *membership) DropsOut() bool {
	self, _ := m.Assignment().Broker(m.options.Config.BrokerID)
	return m.pauses.Freezes.Read().Acute() || self.Standby == assignment.Unreachable && len(m.BrokenLinks()) > 1
}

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
// clients. Without a session it can report no evidence. It cannot reach the controller's broker
// either, so it is of no use to transactions and share groups, and asks to be fenced. It does the
// same while it cannot write to a volume.
func (m *membership) reached() bool {
	heard, _ := m.session.Heard()
	unwritable := func(v fitness.Volume) bool { return v.Unwritable }
	return m.clients.recent() && (time.Since(heard) < sessionGrace ||
		!m.clients.needPeers() && !slices.ContainsFunc(m.options.Stores.Volumes.States(), unwritable))
}

// watchReach has the controller connect back to this broker while no probe of a peer arrives, until
// ctx ends. Its only result is a warning that names the likely mistake.
func (m *membership) watchReach(ctx context.Context) {
	var failingSince, warned time.Time
	for retry.Sleep(ctx, reachInterval) == nil {
		controller, known := m.activeController()
		// Each peer probes one broker in a round, and all may probe the same one.
		probed := time.Since(m.peers.links.Probed()) <= max(reachInterval, time.Duration(len(m.livePeers())+1)*evidence.Round)
		if !known || controller.Node == m.options.Config.BrokerID || !m.InSession() || probed || m.reporter.settling.Load() {
			failingSince, warned = time.Time{}, time.Time{}
			continue
		}
		if time.Since(warned) < reachBackoff {
			continue
		}
		began := time.Now()
		asking, cancel := context.WithTimeout(ctx, 2*pingTimeout)
		problem, err := m.peers.at(controller.Address).Reach(asking, m.options.Config.BrokerID, m.address)
		cancel()
		if err != nil || problem == "" {
			failingSince = time.Time{}
			continue
		}
		// This broker or the controller may have been frozen during one timeout.
		failingSince = cmp.Or(failingSince, began)
		if problem != noAnswer || time.Since(failingSince) >= reachWarning {
			warned = time.Now()
			m.options.Logger.Warn().Str("address", m.address).Int32("asked", controller.Node).Str("problem", problem).
				Msg("other brokers cannot reach this one; --peer-listener HOST:PORT must give an address that they can connect to")
		}
	}
}
