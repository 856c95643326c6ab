package protocol

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// Reasons for which a connection ends. A request that is refused or a handler that fails ends it
// with an error of its own.
var (
	errClientGone   = errors.New("client disconnected")
	errIdle         = errors.New("idle for too long")
	errDraining     = errors.New("server drains")
	errServerStops  = errors.New("server stops")
	errSaidClose    = errors.New("handler closed the connection")
	errSlowRequest  = errors.New("request did not arrive in time")
	errSlowClient   = errors.New("client does not read its responses")
	errShortSection = errors.New("record bytes ended early")
	errPanic        = errors.New("handler panicked")
)

// lingerTime is how long a connection that is closed gracefully still discards what the client
// sends. A socket closed with unread bytes answers with a reset, which can make the client lose the
// last response.
const lingerTime = time.Second

// connection is one accepted socket: a reader goroutine (serve), a writer goroutine (writeLoop),
// and what they share.
type connection struct {
	server      *Server
	listener    *listener
	public      *Conn
	socket      *socket
	stream      net.Conn // the socket, or TLS on it
	pipeline    *pipeline
	queue       chan *exchange
	cancel      context.CancelCauseFunc
	stopping    <-chan struct{} // closed when the server stops
	closing     chan struct{}   // closed by the writer when a handler has said Close
	answered    chan struct{}   // closed by the writer when it has finished the last request
	saslSession *saslSession    // nil without SASL
	opened      time.Time
	claimedUser atomic.Pointer[string] // in the latest SASL exchange

	// Only the reader uses these:
	used      bool          // a request has come that needs authentication on a SASL listener
	afterSASL bool          // the last request was a SASL request
	begun     [2]uint64     // bit n: a request of key n has come
	unread    *bufio.Reader // what has been read from the stream

	wasOverdue bool // the last result of Request.Overdue; only the writer uses it

	reasoned sync.Once
	reason   error       // set once, by because
	ending   atomic.Bool // there is a reason
}

// exchange is one request from its start to its answer.
type exchange struct {
	server   *Server
	socket   *socket
	pipeline *pipeline
	watchdog *watchdog // of the writer that finishes it
	request  Request
	row      *row
	finish   FinishFunc
	frame    []byte
	charged  charge
	turn     requestTurn
	sent     int64      // bytes of the response
	bare     bool       // a token without Kafka's headers; so is its answer
	span     trace.Span // nil without a tracer
}

// serve runs the connection until it has ended. It is the reader goroutine.
func (c *connection) serve(ctx context.Context) {
	stop := context.AfterFunc(ctx, func() { c.end(errServerStops) })
	defer stop()
	err := c.open(ctx)
	if err == nil {
		go c.writeLoop(ctx)
		err = c.readLoop(ctx)
		close(c.queue)
		if !answersFirst(err) {
			c.end(err)
		}
		c.awaitWriter(ctx)
	}
	if answersFirst(err) && ctx.Err() == nil {
		c.because(err)
		draining := errors.Is(err, errDraining)
		if c.used || !draining {
			c.linger()
		}
		if draining && (!c.used || c.socket.delivered()) {
			c.socket.resetOnClose()
		}
	}
	c.end(err)
	c.public.closed()
	c.stream.Close()
	c.reportAuthentication()
	c.logEnd()
}

// answersFirst reports whether earlier requests are still answered after reading has ended with
// err, so that the client gets the last response. Kafka takes one request at a time, and would have
// answered them before it read the client's mistake.
func answersFirst(err error) bool {
	var refusal *refusedError
	return errors.Is(err, errDraining) || errors.Is(err, errIdle) || errors.Is(err, errSaidClose) || errors.As(err, &refusal)
}

// open does what precedes the first request: the TLS handshake, and the client's authentication if
// that needs no SASL exchange.
func (c *connection) open(ctx context.Context) error {
	if encrypted, is := c.stream.(*tls.Conn); is {
		if err := c.handshake(ctx, encrypted); err != nil {
			return err
		}
		state := encrypted.ConnectionState()
		c.public.info.TLS = &state
	}
	if c.saslSession != nil {
		return nil
	}
	principal, err := c.principal()
	if err != nil {
		return fmt.Errorf("%w: name the client certificate: %w", errAuthFailed, err)
	}
	c.public.authenticate(auth.Subject{Principal: principal}, time.Time{})
	return nil
}

// principal returns the client's principal on a listener without SASL.
func (c *connection) principal() (string, error) {
	state, name := c.public.TLS(), c.listener.config.Principal
	if state == nil || len(state.PeerCertificates) == 0 || name == nil {
		return Anonymous, nil
	}
	return name(state.PeerCertificates[0])
}

// plaintext reports whether bytes may bypass the stream.
func (c *connection) plaintext() bool { return c.stream == net.Conn(c.socket) }

// end cancels the connection's requests and closes the socket at once, which frees reader and
// writer. It never waits for the peer, as closing TLS would.
func (c *connection) end(reason error) {
	c.because(reason)
	c.cancel(reason)
	c.socket.Close()
}

// because records why the connection ends. Only the first reason counts.
func (c *connection) because(reason error) {
	c.reasoned.Do(func() {
		if errors.Is(reason, context.Canceled) {
			reason = errServerStops
		}
		c.reason = reason
		c.ending.Store(true)
	})
}

// awaitWriter waits until everything that was started has been answered, or the client has gone.
func (c *connection) awaitWriter(ctx context.Context) {
	if err := c.watch(ctx, c.answered, nil); err != nil {
		c.end(err)
	}
	<-c.answered
}

// linger sends FIN and discards what the client still sends, until it closes too or lingerTime has
// passed.
func (c *connection) linger() {
	if encrypted, is := c.stream.(*tls.Conn); is {
		c.socket.sendTimeout = lingerTime
		_ = encrypted.CloseWrite()
	}
	if err := c.socket.closeWrite(); err != nil {
		return
	}
	_ = c.socket.SetReadDeadline(time.Now().Add(lingerTime))
	_, _ = io.Copy(io.Discard, c.socket)
}

// wake interrupts a reader that waits for the next request, after the server's draining channel or
// the connection's closing channel has been closed: the reader looks at them after each deadline
// that it sets.
func (c *connection) wake() { _ = c.socket.SetReadDeadline(time.Unix(1, 0)) }
