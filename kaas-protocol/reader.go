package protocol

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec"
)

// readBuffer holds a size prefix and most requests, so that one read of the socket takes them
// whole.
const readBuffer = 4 << 10

// errTooPlain refuses a request above Limits.MaxPlainBytes.
var errTooPlain = errors.New("request is too large for its kind")

// refusedError is a request that the gate does not let in: the connection is closed.
type refusedError struct {
	header codec.RequestHeader
	row    *row // nil when the key has none
	err    error
}

func (e *refusedError) Error() string { return "refuse request: " + e.err.Error() }
func (e *refusedError) Unwrap() error { return e.err }

// readLoop reads, admits and starts requests until the connection can take no more, and returns
// why.
func (c *connection) readLoop(ctx context.Context) error {
	in := receiver{connection: c}
	in.buffered = bufio.NewReaderSize(&in, readBuffer)
	c.unread = in.buffered
	for {
		if err := c.wait(ctx, c.mayRead, true); err != nil {
			return err
		}
		x := &exchange{server: c.server, socket: c.socket, pipeline: c.pipeline}
		if err := c.readFrame(ctx, &in, x); err != nil {
			return err
		}
		if err := c.dispatch(ctx, x); err != nil {
			x.charged.release()
			c.countRefusal(ctx, err, len(x.frame))
			return err
		}
	}
}

// mayRead reports whether the next frame may be read. After a SASL request that is when it has been
// answered: the answer decides what may come next, how large, and in which form.
func (c *connection) mayRead(now time.Time) readiness {
	if c.afterSASL {
		if answered := c.pipeline.mayStart(false); !answered.ready {
			return answered
		}
	}
	return c.pipeline.mayRead(now)
}

// readFrame reads and charges the frame of x.
func (c *connection) readFrame(ctx context.Context, in *receiver, x *exchange) error {
	limits := &c.server.limits
	limit := limits.MaxRequestBytes
	if c.saslSession.underWay() || !c.public.authenticated(time.Now()) {
		limit = limits.MaxUnauthenticatedBytes
	}
	if err := in.awaitRequest(); err != nil {
		return err
	}
	size, err := codec.ReadFrameSize(in.buffered, limit)
	if err != nil {
		return readFailure(err)
	}
	key, err := c.holdBack(ctx, in, size)
	if err != nil {
		return err
	}
	if key != keyProduce && size > limits.MaxPlainBytes {
		return &refusedError{err: fmt.Errorf("%d bytes without records: %w", size, errTooPlain)}
	}
	x.charged = c.newCharge(key)
	if err := x.charged.checkFits(int64(size)); err != nil {
		return &refusedError{err: err}
	}
	fits := func(time.Time) readiness { return c.pipeline.hasCapacity(size) }
	if err := c.wait(ctx, fits, true); err != nil {
		return err
	}
	x.frame, err = c.readBody(ctx, in, key, size, &x.charged)
	if err != nil {
		x.charged.release()
		return readFailure(err)
	}
	return nil
}

// readFailure tells a client that left from one that sent nonsense.
func readFailure(err error) error {
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return errClientGone
	case errors.Is(err, codec.ErrFrameSize):
		return &refusedError{err: err}
	default:
		return err
	}
}

// dispatch lets one frame through the gate, waits until it may start, and starts it. What it is
// charged is the caller's to give back after an error, else the writer's.
func (c *connection) dispatch(ctx context.Context, x *exchange) error {
	x.request = Request{Conn: c.public, Received: time.Now(), Size: len(x.frame), exchange: x}
	if c.saslSession.expectsBareToken() {
		c.startBareToken(ctx, x)
		return nil
	}
	chosen, header, body, err := c.server.gate.find(x.frame)
	if err != nil {
		return &refusedError{header: header, err: err}
	}
	x.row = chosen
	x.request.Header = header
	mayStart := func(time.Time) readiness { return c.pipeline.mayStart(chosen.Pipelined) }
	if err := c.wait(ctx, mayStart, false); err != nil {
		return err
	}
	c.public.noteClientID(header.ClientID)
	if err := c.admit(chosen, time.Now()); err != nil {
		return x.refused(err)
	}
	checked, err := c.check(ctx, x, body)
	if err != nil {
		return x.refused(err)
	}
	if err := c.awaitResources(ctx, x, checked.RequestSize); err != nil {
		return err
	}
	x.request.Message, err = c.decode(ctx, x, checked)
	if err != nil {
		x.turn.end()
		return x.refused(err)
	}
	c.start(ctx, x)
	return nil
}

func (x *exchange) refused(reason error) error {
	return &refusedError{header: x.request.Header, row: x.row, err: reason}
}

// awaitResources waits for the memory of a request, and then for its first turn.
func (c *connection) awaitResources(ctx context.Context, x *exchange, size codec.RequestSize) error {
	weight := weightOf(size)
	if err := x.charged.checkFits(weight); err != nil {
		return x.refused(fmt.Errorf("%s with %d list entries: %w", x.row.spec.Name, size.Rows, err))
	}
	began := time.Now()
	if err := x.charged.growWeight(ctx, weight); err != nil {
		return err
	}
	if c.server.limits.Turns > 0 {
		x.turn.turns = c.server.turns
		x.turn.work = requestWork(x.row, size.Rows, len(x.frame))
	}
	x.turn.begin(ctx)
	waited := time.Since(began)
	x.turn.waited.Store(int64(waited))
	if ctx.Err() != nil {
		// The connection was closed meanwhile, perhaps because its user was removed.
		x.turn.end()
		return context.Cause(ctx)
	}
	// Under overload, work for clients that have given up would crowd out the rest. Kafka executes
	// a change that it has read, and so do these APIs.
	mayDrop := x.row.Grace == 0 && x.row.Key != keyProduce
	if mayDrop && waited >= lookInterval && c.peerGone() {
		x.turn.end()
		return errClientGone
	}
	return nil
}

// start runs the handler's first part and queues the second. The queue has capacity for every
// request that mayRead lets in.
func (c *connection) start(ctx context.Context, x *exchange) {
	x.row.meter.started(ctx, x.request.Header.Version, x.request.Size)
	c.used = c.used || !x.row.allowedBeforeAuth()
	c.afterSASL = x.row.isSASL()
	c.pipeline.begin(x)
	x.beginSpan(ctx)
	if err := c.runStart(ctx, x); err != nil {
		c.end(err)
	}
	x.turn.end()
	c.queue <- x
}
