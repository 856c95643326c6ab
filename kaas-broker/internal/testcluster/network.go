package testcluster

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"

	"github.com/kaas-rs/kaas/kaas-controller/memnet"
)

// Clients stands for all machines of clients where a node id is expected.
const Clients = -1

// Host is a machine on the network.
type Host struct {
	IP   string
	Node int // or Clients

	process *Process // the latest at this address; nil for clients
}

// network applies cuts and freezes to the links between hosts.
type network struct {
	*memnet.Network
	cuts rules[func(from, to Host) bool]

	mu    sync.Mutex
	hosts []Host
}

// Cut blocks one direction between two nodes, or from Clients to a node: the dials of from hang, and
// the connections that it has opened stall. It also applies to later processes and clients.
func (c *Cluster) Cut(from, to int) Fault {
	is := func(h Host, node int) bool { return h.Node == node && (h.process == nil || h.process.cluster == c) }
	return c.CutLinks(func(a, b Host) bool { return is(a, from) && is(b, to) })
}

// CutLinks is Cut for all matching pairs of hosts. A host always reaches itself.
func (c *Cluster) CutLinks(match func(from, to Host) bool) Fault {
	return All(c.network.cuts.toggle(match), func(bool) { c.network.relink() })
}

func (n *network) attach(h Host) {
	n.mu.Lock()
	i := slices.IndexFunc(n.hosts, func(known Host) bool { return known.IP == h.IP })
	changed := i < 0 || n.hosts[i] != h
	if i < 0 {
		n.hosts = append(n.hosts, h)
	} else {
		n.hosts[i] = h
	}
	n.mu.Unlock()
	if changed {
		n.relink()
	}
}

func (n *network) relink() {
	n.mu.Lock()
	defer n.mu.Unlock()
	frozen := func(h Host) bool { return h.process != nil && h.process.isFrozen() }
	for _, from := range n.hosts {
		for _, to := range n.hosts {
			if to.Node != Clients && from.IP != to.IP {
				cut := slices.ContainsFunc(n.cuts.active(), func(match *func(from, to Host) bool) bool { return (*match)(from, to) })
				n.Block(n.Host(from.IP), n.Host(to.IP), cut || frozen(from) || frozen(to))
			}
		}
	}
}

// Bootstrap returns names under which the dialers of Client find the brokers, wherever they run.
func (c *Cluster) Bootstrap() (names []string) {
	for i := range c.Size() {
		names = append(names, fmt.Sprintf("broker-%d:9092", i+1))
	}
	return names
}

// Client returns the dialer of a machine with clients. Its number is from 1 to 255.
func (c *Cluster) Client(number int) func(ctx context.Context, network, address string) (net.Conn, error) {
	ip := "10.100.0." + strconv.Itoa(number)
	c.network.attach(Host{IP: ip, Node: Clients})
	return func(ctx context.Context, _, address string) (net.Conn, error) {
		var node int
		if _, err := fmt.Sscanf(address, "broker-%d:9092", &node); err == nil {
			address = c.Process(node).Address()
		}
		return c.dial(ctx, c.network.Host(ip), address, true)
	}
}

func (p *Process) listen(ctx context.Context, address string) (net.Listener, error) {
	if p.Killed() {
		return nil, errKilled
	}
	l, err := p.host.Listen(ctx, address)
	if err != nil {
		return nil, err
	}
	return distantListener{l, p.cluster}, nil
}

func (p *Process) dial(ctx context.Context, _, address string) (net.Conn, error) {
	if p.Killed() {
		return nil, errKilled
	}
	return p.cluster.dial(ctx, p.host, address, false)
}
