package memnet

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"syscall"
)

const (
	portsAbove = 40_000 // the ports that the network chooses begin above this one
	backlog    = 128    // how many connections may wait for a listener's Accept
)

// Network connects hosts.
type Network struct {
	mu        sync.Mutex
	listeners map[netip.AddrPort]*listener
	cuts      map[link]chan struct{} // closed when the link is mended
	open      map[*connection]struct{}
	lastPort  uint16
}

// link is the connections that one host opens to another.
type link struct{ from, to netip.Addr }

// New returns a network without hosts.
func New() *Network {
	return &Network{
		listeners: map[netip.AddrPort]*listener{},
		cuts:      map[link]chan struct{}{},
		open:      map[*connection]struct{}{},
		lastPort:  portsAbove,
	}
}

// Host returns the host at an IP address, which must be valid.
func (n *Network) Host(ip string) *Host { return &Host{network: n, ip: netip.MustParseAddr(ip)} }

// Cut stops all traffic between two hosts. Bytes written meanwhile arrive after Mend.
func (n *Network) Cut(a, b *Host) { n.set(true, link{a.ip, b.ip}, link{b.ip, a.ip}) }

// Mend ends a Cut, and a Block of either direction.
func (n *Network) Mend(a, b *Host) { n.set(false, link{a.ip, b.ip}, link{b.ip, a.ip}) }

// Block cuts or restores one direction, as a firewall does: the dials of from hang, and the
// connections that it has opened to the other host stall. Connections in the other direction work.
func (n *Network) Block(from, to *Host, blocked bool) { n.set(blocked, link{from.ip, to.ip}) }

func (n *Network) set(cut bool, links ...link) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, l := range links {
		switch {
		case cut == (n.cuts[l] != nil):
			continue
		case cut:
			n.cuts[l] = make(chan struct{})
		default:
			close(n.cuts[l])
			delete(n.cuts, l)
		}
		n.setWiresCut(l, cut)
	}
}

func (n *Network) setWiresCut(pair link, cut bool) {
	for c := range n.open {
		if c.link == pair {
			c.in.setCut(cut)
		}
	}
}

// InFlight is how many bytes were written and not read yet.
func (n *Network) InFlight() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	total := 0
	for c := range n.open {
		total += c.in.size()
	}
	return total
}

// Host is one machine.
type Host struct {
	network *Network
	ip      netip.Addr
}

// Listen binds a port of this host. The address is host:port; only the port counts, and 0 is a free
// one.
func (h *Host) Listen(_ context.Context, address string) (net.Listener, error) {
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return nil, err
	}
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if number == 0 {
		number = uint64(n.nextPort())
	}
	at := netip.AddrPortFrom(h.ip, uint16(number))
	if n.listeners[at] != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Err: syscall.EADDRINUSE}
	}
	l := &listener{network: n, at: at, waiting: make(chan net.Conn, backlog), closed: make(chan struct{})}
	n.listeners[at] = l
	return l, nil
}

// Dial connects to host:port, as net.Dialer.DialContext does. Loopback addresses are this host's
// own.
func (h *Host) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	from := h.ip
	n := h.network
	if to.Addr().IsLoopback() {
		from = to.Addr()
		to = netip.AddrPortFrom(h.ip, to.Port())
	}
	for {
		n.mu.Lock()
		cut := n.cuts[link{h.ip, to.Addr()}]
		if cut == nil {
			defer n.mu.Unlock()
			return n.connect(netip.AddrPortFrom(from, n.nextPort()), h.ip, to)
		}
		n.mu.Unlock()
		select {
		case <-cut:
		case <-ctx.Done():
			return nil, fmt.Errorf("dial %s: %w", address, ctx.Err())
		}
	}
}

func (n *Network) nextPort() uint16 {
	n.lastPort++
	return n.lastPort
}

func (n *Network) connect(from netip.AddrPort, host netip.Addr, to netip.AddrPort) (net.Conn, error) {
	refused := &net.OpError{Op: "dial", Net: "tcp", Addr: net.TCPAddrFromAddrPort(to), Err: syscall.ECONNREFUSED}
	l := n.listeners[to]
	if l == nil {
		return nil, refused
	}
	there, back := newWire(), newWire()
	near := &connection{network: n, in: back, out: there, host: host, link: link{host, to.Addr()}, local: from, remote: to}
	far := &connection{network: n, in: there, out: back, host: to.Addr(), link: near.link, local: to, remote: from}
	select {
	case l.waiting <- far:
	default:
		return nil, refused // its queue is full
	}
	n.open[near], n.open[far] = struct{}{}, struct{}{}
	return near, nil
}

// Kill closes all connections and listeners of the host, as the end of its process does. Dials are
// then refused until the host listens again.
func (h *Host) Kill() {
	n := h.network
	n.mu.Lock()
	var ends []interface{ Close() error }
	for c := range n.open {
		if c.host == h.ip {
			ends = append(ends, c)
		}
	}
	for at, l := range n.listeners {
		if at.Addr() == h.ip {
			ends = append(ends, l)
		}
	}
	n.mu.Unlock()
	for _, end := range ends {
		_ = end.Close()
	}
}

type listener struct {
	network *Network
	at      netip.AddrPort
	waiting chan net.Conn
	closed  chan struct{}
	once    sync.Once
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.waiting:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.once.Do(func() {
		l.network.mu.Lock()
		delete(l.network.listeners, l.at)
		l.network.mu.Unlock()
		close(l.closed)
		for {
			select {
			case c := <-l.waiting:
				_ = c.Close()
			default:
				return
			}
		}
	})
	return nil
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.at) }
