package cluster

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/session"
)

const (
	// pingTimeout is how long another broker has to show that it is there.
	pingTimeout = time.Second
	// reachAttempts is how many timeouts in a row it takes to blame the network: this broker or the
	// controller may have been frozen during one.
	reachAttempts = 3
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

// Neighbors takes pingTimeout at most.
func (m *membership) Neighbors(ctx context.Context) (Neighborhood, bool) {
	a := m.Assignment()
	addresses := map[int32]string{}
	for _, other := range a.Brokers {
		if other.State != assignment.Fenced {
			addresses[other.ID] = other.Peer
		}
	}
	// A new controller answers before it has joined itself.
	if controller, known := m.activeController(); known {
		addresses[controller.Node] = controller.Address
	}
	delete(addresses, m.options.Config.BrokerID)
	var others []Neighbor
	for _, node := range slices.Sorted(maps.Keys(addresses)) {
		others = append(others, Neighbor{Node: node, Address: addresses[node]})
	}
	var pings sync.WaitGroup
	for i := range others {
		pings.Go(func() { others[i].Err = m.peers.ping(ctx, others[i].Node, others[i].Address) })
	}
	pings.Wait()
	return Neighborhood{PeerAddress: m.address, Controller: a.Controller, Others: others}, true
}

// reachCheck has each new controller connect back to this broker, and logs a failure. A broker that
// its peers cannot reach still joins and serves, so nothing else would show it.
type reachCheck struct {
	membership *membership
	controller session.Controller // that is being asked
	timeouts   int
	done       bool
}

// advance makes the next attempt, if one is due.
func (c *reachCheck) advance(ctx context.Context) {
	m, node := c.membership, c.membership.options.Config.BrokerID
	controller, known := m.activeController()
	if known && controller != c.controller {
		c.controller, c.timeouts, c.done = controller, 0, controller.Node == node
	}
	if !known || c.done || !m.InSession() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, 2*pingTimeout)
	defer cancel()
	problem, err := m.peers.at(controller.Address).Reach(ctx, node, m.address)
	if err != nil {
		return // the controller has other problems
	}
	if problem == noAnswer {
		if c.timeouts++; c.timeouts < reachAttempts {
			return
		}
	}
	if c.done = true; problem != "" {
		m.options.Logger.Warn().Str("address", m.address).Int32("asked", controller.Node).Str("problem", problem).
			Msg("other brokers cannot reach this one; --peer-listener HOST:PORT must give an address that they can connect to")
	}
}
