package protocol

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/netip"
	"time"
)

// Serve accepts and serves connections. Call Listen first. It runs until Shutdown or Close is
// called, or until the context ends, which closes every connection at once. It returns nil after
// all goroutines of the server have ended, or ErrServerClosed if the server cannot be started.
func (s *Server) Serve(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	accepting, stopAccepting := context.WithCancel(ctx)
	defer stopAccepting()
	if !s.begin(ctx, accepting) {
		return ErrServerClosed
	}
	select {
	case <-ctx.Done():
	case <-s.stopping:
	case <-s.draining:
	}
	stopAccepting()
	s.drain(ctx)
	cancel(errServerStops)
	s.goroutines.Wait()
	s.mutex.Lock()
	s.phase = phaseClosed
	s.mutex.Unlock()
	close(s.finished)
	return nil
}

// begin starts the acceptors and the certificate watches.
func (s *Server) begin(ctx, accepting context.Context) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.phase != phaseListening {
		return false
	}
	s.phase = phaseServing
	for _, l := range s.listeners {
		s.goroutines.Go(func() { l.accept(accepting, ctx) })
		if l.certificates != nil {
			s.goroutines.Go(func() { l.certificates.watch(ctx) })
		}
	}
	return true
}

// drain closes the listeners, tells every connection to end after its last response, and waits for
// them until the context ends or Close is called.
func (s *Server) drain(ctx context.Context) {
	s.mutex.Lock()
	s.phase = phaseDraining
	s.unbindLocked()
	for c := range s.connections {
		c.wake()
	}
	s.mutex.Unlock()
	for s.open() > 0 {
		select {
		case <-s.ended:
		case <-s.stopping:
			return
		case <-ctx.Done():
			return
		}
	}
}

func (s *Server) open() int {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return len(s.connections)
}

// adopt starts the goroutine of an admitted connection, unless the server ends.
func (s *Server) adopt(ctx context.Context, l *listener, transport net.Conn, address netip.Addr) bool {
	c := s.newConnection(l, transport)
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.phase != phaseServing {
		return false
	}
	// Client.Disconnect can cancel the connection as soon as it is listed.
	serving, cancel := context.WithCancelCause(ctx)
	c.stopping, c.cancel = ctx.Done(), cancel
	s.connections[c] = struct{}{}
	s.meters.opened(ctx, l.config.Name)
	s.goroutines.Go(func() {
		c.serve(serving)
		s.admission.leave(l, address)
		s.meters.ended(ctx, l.config.Name, endLabel(c.reason))
		s.mutex.Lock()
		delete(s.connections, c)
		delete(s.shed, c)
		s.mutex.Unlock()
		select {
		case s.ended <- struct{}{}:
		default:
		}
	})
	return true
}

func (s *Server) newConnection(l *listener, transport net.Conn) *connection {
	if buffered, is := transport.(interface{ SetWriteBuffer(bytes int) error }); is && s.limits.SendBufferBytes > 0 {
		_ = buffered.SetWriteBuffer(s.limits.SendBufferBytes) // only an optimization
	}
	socket, now := newSocket(transport, s.limits.SendTimeout), time.Now()
	c := &connection{
		server:   s,
		listener: l,
		socket:   socket,
		stream:   socket,
		opened:   now,
		pipeline: newPipeline(s.limits, now),
		queue:    make(chan *exchange, s.limits.InFlightRequests),
		closing:  make(chan struct{}),
		answered: make(chan struct{}),
		public: NewConn(ConnInfo{
			ID:       fmt.Sprintf("%s-%s-%d", transport.LocalAddr(), transport.RemoteAddr(), s.serial.Add(1)),
			Listener: l.config.Name,
			Local:    transport.LocalAddr(),
			Remote:   transport.RemoteAddr(),
			Draining: s.draining,
		}),
	}
	if l.certificates != nil {
		c.stream = tls.Server(&tlsSocket{socket: socket, turns: s.turns, work: work{cost: handshakeCost}}, l.certificates.server)
	}
	if len(l.config.Mechanisms) > 0 {
		c.saslSession = &saslSession{connection: c}
		c.public.saslSession = c.saslSession
	}
	return c
}

// Shutdown stops accepting, closes idle connections, lets the requests in flight finish and closes
// each connection after its last response. When the context ends first the remaining connections
// are closed at once and the context's error is returned.
func (s *Server) Shutdown(ctx context.Context) error {
	if !s.signal(s.draining) {
		return nil
	}
	select {
	case <-s.finished:
		return nil
	case <-ctx.Done():
		s.signal(s.stopping)
		<-s.finished
		return ctx.Err()
	}
}

// Close closes listeners and connections at once and waits for their goroutines, except for those
// that hang in a read of records (see Request.Guard).
func (s *Server) Close() error {
	if s.signal(s.stopping) {
		<-s.finished
	}
	return nil
}

// signal closes one of the server's channels, once, and reports whether Serve is there to act on
// it. A server that is not being served is closed here.
func (s *Server) signal(channel chan struct{}) (serving bool) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	select {
	case <-channel:
	default:
		close(channel)
	}
	switch s.phase {
	case phaseNew, phaseListening:
		s.unbindLocked()
		s.phase = phaseClosed
		close(s.finished)
		return false
	default:
		return true
	}
}
