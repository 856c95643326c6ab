package closefirst

import (
	"context"
	"net"
)

// Listen binds a TCP address.
func (s *Sockets) Listen(ctx context.Context, address string) (net.Listener, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if tcp, is := l.(*net.TCPListener); is {
		l = &listener{Listener: tcp, sockets: s, remove: s.add(tcp, true)}
	}
	return l, err
}

// Dial is DialContext of the zero net.Dialer.
func (s *Sockets) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	c, err := new(net.Dialer).DialContext(ctx, network, address)
	return s.wrap(c), err
}

func (s *Sockets) wrap(c net.Conn) net.Conn {
	if tcp, is := c.(*net.TCPConn); is {
		return &conn{TCPConn: tcp, remove: s.add(tcp, false)}
	}
	return c
}

type listener struct {
	net.Listener
	sockets *Sockets
	remove  func()
}

func (l *listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return l.sockets.wrap(c), err
}

func (l *listener) Close() error {
	l.remove()
	return l.Listener.Close()
}

// conn embeds the concrete type to keep sendfile, writev, CloseWrite and SetLinger.
type conn struct {
	*net.TCPConn
	remove func()
}

func (c *conn) Close() error {
	c.remove()
	return c.TCPConn.Close()
}
