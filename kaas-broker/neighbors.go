package broker

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/session"
)

// Cluster is what a broker knows of the others that share its directory.
type Cluster struct {
	PeerAddress string // where the others reach this one, as host:port
	Controller  int32  // node id
	Others      []Neighbor
}

// Neighbor is another broker of the cluster.
type Neighbor struct {
	Node    int32
	Address string // of its port for peers, as host:port
	Err     error  // why it could not be reached there; nil if it answered
}

// reachTimeout is how long another broker has for an answer to whether it is there.
const reachTimeout = time.Second

// Cluster asks the brokers that are said to live whether they are there, which takes a second at
// most. It returns false for a broker that is no part of a cluster.
func (b *Broker) Cluster(ctx context.Context) (Cluster, bool) {
	if b.member == nil {
		return Cluster{}, false
	}
	m := b.member
	a := m.placement.Current()
	c := Cluster{PeerAddress: m.address, Controller: a.Controller}
	addresses := map[int32]string{}
	for _, other := range a.Brokers {
		if other.State != assignment.Fenced {
			addresses[other.ID] = other.Peer
		}
	}
	// A new controller answers before it has joined itself.
	if controller, known := m.controller(); known {
		addresses[controller.Node] = controller.Address
	}
	delete(addresses, b.config.BrokerID)
	for _, node := range slices.Sorted(maps.Keys(addresses)) {
		c.Others = append(c.Others, Neighbor{Node: node, Address: addresses[node]})
	}
	var asking sync.WaitGroup
	for i := range c.Others {
		asking.Go(func() { c.Others[i].Err = m.reach(ctx, c.Others[i].Node, c.Others[i].Address) })
	}
	asking.Wait()
	return c, true
}

// reach connects to a broker, which has to prove its node id.
func (m *member) reach(ctx context.Context, node int32, address string) error {
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	_, err := session.Ask(ctx, address, m.trust.Load().ClientTLS(node), m.broker.options.Dial)
	return err
}

// Reach connects back to a broker that has joined this one.
func (s peerService) Reach(ctx context.Context, node int32, address string) (problem string, err error) {
	err = s.reach(ctx, node, address)
	if err == nil || ctx.Err() != nil {
		return "", ctx.Err()
	}
	problem, message := err.Error(), "a broker of this cluster cannot be reached; its --peer-listener must give an address that the others can connect to"
	if session.Unanswered(err) {
		problem, message = noAnswer, "a broker of this cluster does not answer; it may be frozen or overloaded, or a firewall drops the packets"
	}
	s.broker.log.Warn().Err(err).Int32("broker", node).Str("address", address).Msg(message)
	return problem, nil
}

// noAnswer is the problem that Reach reports for a timeout.
const noAnswer = "no answer in time"

// reachAttempts is how many timeouts in a row it takes to blame the network: this broker or the
// controller may have been frozen during one.
const reachAttempts = 3

// reachCheck is how far checkReach has come with one controller.
type reachCheck struct {
	controller session.Controller
	timeouts   int
	done       bool
}

// checkReach has each new controller connect to this broker. Others must reach it to get partitions
// from it, and to join it when it is controller.
func (m *member) checkReach(ctx context.Context, check reachCheck) reachCheck {
	controller, known := m.controller()
	if known && controller != check.controller {
		check = reachCheck{controller: controller, done: controller.Node == m.broker.config.BrokerID}
	}
	if !known || check.done || !m.session.InSession() {
		return check
	}
	ctx, cancel := context.WithTimeout(ctx, 2*reachTimeout)
	defer cancel()
	problem, err := m.at(controller.Address).Reach(ctx, m.broker.config.BrokerID, m.address)
	if err != nil {
		return check // the controller has other troubles
	}
	if problem == noAnswer {
		if check.timeouts++; check.timeouts < reachAttempts {
			return check
		}
	}
	if check.done = true; problem != "" {
		m.broker.log.Warn().Str("address", m.address).Int32("asked", controller.Node).Str("problem", problem).
			Msg("other brokers cannot reach this one; --peer-listener HOST:PORT must give an address that they can connect to")
	}
	return check
}
