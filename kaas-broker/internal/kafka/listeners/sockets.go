package listeners

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

// ListenFunc binds an address. The nil ListenFunc binds TCP.
type ListenFunc func(ctx context.Context, address string) (net.Listener, error)

// Listen binds address.
func (f ListenFunc) Listen(ctx context.Context, address string) (net.Listener, error) {
	if f == nil {
		return new(net.ListenConfig).Listen(ctx, "tcp", address)
	}
	return f(ctx, address)
}

// Sockets are the bound sockets by listener name. They are bound before the directories are claimed:
// a second start with the same command must fail on its port before it fences the running broker.
// Clients that connect meanwhile wait in the kernel's backlog.
type Sockets map[string]net.Listener

// Bind binds all listeners, or none. The error names the listener and the address.
func Bind(ctx context.Context, listeners []config.Listener, listen ListenFunc) (Sockets, error) {
	bound := Sockets{}
	for _, l := range listeners {
		socket, err := listen.Listen(ctx, l.Address())
		if err != nil {
			return nil, errors.Join(fmt.Errorf("listener %s: %w; choose another address with --listeners", l.Name, err), bound.Close())
		}
		bound[l.Name] = socket
	}
	return bound, nil
}

// HandOver returns the function with which the server takes a socket. The server then closes it.
func (s Sockets) HandOver(name string) ListenFunc {
	return func(context.Context, string) (net.Listener, error) {
		socket := s[name]
		if socket == nil {
			return nil, net.ErrClosed
		}
		delete(s, name)
		return socket, nil
	}
}

// Close closes the sockets that were not handed over.
func (s Sockets) Close() error {
	var errs []error
	for name, socket := range s {
		delete(s, name)
		errs = append(errs, socket.Close())
	}
	return errors.Join(errs...)
}
