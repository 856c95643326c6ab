package protocol

import (
	"bufio"
	"context"
	"errors"
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec"
)

// readBuffer holds a size prefix and most requests, so that one read of the socket takes them
// whole.
const readBuffer = 4 << 10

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
		frame, charged, err := c.readFrame(ctx, &in)
		if err != nil {
			return err
		}
		if err := c.dispatch(ctx, frame, &charged); err != nil {
			c.server.release(charged)
			c.countRefusal(ctx, err, len(frame))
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

// readFrame reads one frame, whose bytes are charged to the budgets.
func (c *connection) readFrame(ctx context.Context, in *receiver) ([]byte, charge, error) {
	limit := c.server.limits.MaxRequestBytes
	if c.saslSession.underWay() || !c.public.authenticated(time.Now()) {
		limit = c.server.limits.MaxUnauthenticatedBytes
	}
	if err := in.awaitRequest(); err != nil {
		return nil, charge{}, err
	}
	size, err := codec.ReadFrameSize(in.buffered, limit)
	if err != nil {
		return nil, charge{}, readFailure(err)
	}
	if err := c.holdBack(ctx, in, size); err != nil {
		return nil, charge{}, err
	}
	first, err := c.reserveMemory(ctx, size)
	if err != nil {
		return nil, charge{}, err
	}
	arriving := body{connection: c, in: in, size: size, charged: charge{records: first}}
	frame, err := arriving.read(ctx)
	if err != nil {
		return nil, charge{}, readFailure(err)
	}
	return frame, arriving.charged, nil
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

// reserveMemory waits until the bytes of a frame fit beside everything unanswered of the
// connection, and charges the first of them.
func (c *connection) reserveMemory(ctx context.Context, size int) (share, error) {
	fits := func(time.Time) readiness { return c.pipeline.hasCapacity(size) }
	if err := c.wait(ctx, fits, true); err != nil {
		return share{}, err
	}
	first := int64(min(size, smallRequest))
	if !c.pipeline.staysSmall(first) {
		switch granted, err := c.queueWhileBusy(ctx, first); {
		case err != nil:
			return share{}, err
		case granted:
			return share{bytes: first, waited: first}, nil
		}
	}
	c.server.records.take(first)
	return share{bytes: first}, nil
}

// queueWhileBusy reserves memory, and leaves the queue once the bytes fit into what the connection
// may have without waiting.
func (c *connection) queueWhileBusy(ctx context.Context, size int64) (granted bool, err error) {
	records := c.server.records
	waiter := records.reserve(size)
	for waiter != nil && !records.fulfilled(waiter) {
		err = c.watchEither(ctx, waiter.granted, c.pipeline.changed, c.server.draining)
		if err != nil || c.pipeline.staysSmall(size) && !records.fulfilled(waiter) {
			records.cancel(waiter)
			return false, err
		}
	}
	return true, nil
}

// dispatch lets one frame through the gate, waits for its turn and starts it. What it is charged is
// the caller's to give back after an error, else the writer's.
func (c *connection) dispatch(ctx context.Context, frame []byte, charged *charge) error {
	if c.saslSession.expectsBareToken() {
		c.startBareToken(ctx, frame, *charged)
		return nil
	}
	received := time.Now()
	chosen, header, body, err := c.server.gate.find(frame)
	if err != nil {
		return &refusedError{header: header, err: err}
	}
	turn := func(time.Time) readiness { return c.pipeline.mayStart(chosen.Pipelined) }
	if err := c.wait(ctx, turn, false); err != nil {
		return err
	}
	c.public.noteClientID(header.ClientID)
	if err := c.admit(chosen, time.Now()); err != nil {
		return &refusedError{header: header, row: chosen, err: err}
	}
	if err := c.weigh(ctx, chosen, len(frame), charged); err != nil {
		return err
	}
	message, err := c.decode(ctx, chosen, header, body)
	if err != nil {
		return &refusedError{header: header, row: chosen, err: err}
	}
	x := c.newExchange(chosen, header, message, frame, received)
	x.charged = *charged
	c.start(ctx, x)
	return nil
}

func (c *connection) newExchange(chosen *row, header codec.RequestHeader, message kmsg.Request, frame []byte, received time.Time) *exchange {
	x := &exchange{server: c.server, socket: c.socket, pipeline: c.pipeline, row: chosen, frame: frame, pipelined: chosen.Pipelined, request: Request{
		Header: header, Message: message, Conn: c.public, Received: received, Size: len(frame),
	}}
	x.request.exchange = x
	return x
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
	c.queue <- x
}
