package protocol

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"time"
)

// errHandshakeQueue is the server's fault, and so no failed authentication.
var errHandshakeQueue = errors.New("TLS handshake timed out in the queue: too many clients connect for this much CPU")

// tlsSocket is the socket below TLS. From the end of the ClientHello on, its handshake computes
// only during a turn. A turn ends at the next read or write, so a slow client holds none.
type tlsSocket struct {
	*socket

	// Only the handshake changes these.
	await   func(begun bool) error // nil outside the handshake
	turns   *turns
	work    work
	begun   bool // the ClientHello is complete
	holding bool
	refused error // why the wait for a turn has ended
}

// takeTurns makes a configuration wait for a turn after the ClientHello.
func takeTurns(config *tls.Config) {
	current := config.GetConfigForClient
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if err := hello.Conn.(*tlsSocket).beginTurn(); err != nil {
			return nil, err
		}
		return current(hello)
	}
}

func (c *connection) handshake(ctx context.Context, encrypted *tls.Conn) error {
	ctx, cancel := context.WithTimeoutCause(ctx, c.server.limits.HandshakeTimeout, errHandshakeQueue)
	defer cancel()
	s := encrypted.NetConn().(*tlsSocket)
	s.await = func(begun bool) error { return c.awaitTurn(ctx, &s.work, begun) }
	err := encrypted.HandshakeContext(ctx)
	s.endTurn()
	s.await = nil
	if err == nil || s.refused != nil {
		return s.refused
	}
	return fmt.Errorf("%w: %w", errHandshake, err)
}

func (c *connection) awaitTurn(ctx context.Context, w *work, begun bool) (err error) {
	turn := c.server.turns.ask(w)
	for turn != nil && err == nil {
		select {
		case <-turn:
			turn = nil
		case <-ctx.Done():
			err = context.Cause(ctx)
		case <-c.server.draining:
			err = errDraining
		case <-time.After(lookInterval):
		}
		// A client may close after its last handshake message, and have sent requests before.
		if reset, finished, _ := c.socket.peerState(); !begun && (reset || finished) {
			err = errClientGone
		}
	}
	if err != nil {
		c.server.turns.leave(w)
	}
	return err
}

func (s *tlsSocket) beginTurn() error {
	s.refused = s.await(s.begun)
	if s.refused != nil {
		s.resetOnClose()
		s.Close() // before TLS sends an alert, which Java clients would not retry
		return s.refused
	}
	s.begun, s.holding = true, true
	return nil
}

func (s *tlsSocket) endTurn() {
	if s.holding {
		s.holding = false
		s.turns.leave(&s.work)
	}
}

// Read takes a turn for later messages too: the signature may follow a HelloRetryRequest, and a
// client's certificate must be verified.
func (s *tlsSocket) Read(p []byte) (int, error) {
	s.endTurn()
	n, err := s.socket.Read(p)
	if err == nil && s.await != nil && s.begun {
		if err := s.beginTurn(); err != nil {
			return 0, err
		}
	}
	return n, err
}

func (s *tlsSocket) Write(p []byte) (int, error) {
	s.endTurn()
	return s.socket.Write(p)
}
