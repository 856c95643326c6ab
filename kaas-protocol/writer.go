package protocol

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// writeLoop answers requests in the order in which they were started, until the reader closes the
// queue. It calls every FinishFunc, also when nothing can be sent any more.
func (c *connection) writeLoop(ctx context.Context) {
	out := &outbox{connection: c}
	out.watchdog.abandon = func() bool { return c.replaceWriter(ctx, out) }
	answering, cancel := context.WithCancel(ctx)
	defer cancel()
	for x := range c.queue {
		out.exchange, x.watchdog = x, &out.watchdog
		if c.answer(answering, out, x) {
			cancel()
			close(c.closing)
			c.wake()
		}
		out.exchange = nil
		if out.watchdog.abandoned {
			c.server.stalled.Add(-1)
			return
		}
	}
	close(c.answered)
}

// replaceWriter ends the connection of a writer that hangs in a file call. That goroutine keeps only
// what its call uses, and a new writer finishes the requests that are queued.
func (c *connection) replaceWriter(ctx context.Context, stalled *outbox) bool {
	if c.server.stalled.Load() >= maxStalled && ctx.Err() == nil {
		return false
	}
	c.server.stalled.Add(1)
	c.end(errStalled)
	stalled.exchange.charged.release()
	for t, topic := range stalled.sections {
		for p, section := range topic {
			if section != nil && (t != stalled.cut.Topic || p != stalled.cut.Partition) {
				topic[p] = nil
				go section.Release() // may hang too, if it closes a file
			}
		}
	}
	go c.writeLoop(ctx)
	return true
}

// answer completes one request, sends its response and takes it off the pipeline. It reports
// whether the handler has closed the connection.
func (c *connection) answer(ctx context.Context, out *outbox, x *exchange) (closed bool) {
	reply, err := c.runFinish(ctx, x)
	if reply.Throttle > 0 {
		// Before the client has the answer: it may send the next request at once.
		c.pipeline.mute(reply.Throttle)
	}
	if ctx.Err() == nil && err == nil {
		err = c.runSend(ctx, out, x, reply)
		closed = reply.Close && err == nil
	}
	x.turn.end()
	if len(reply.Sections) > 0 {
		_ = out.watchdog.guard(reply.release) // the last user of a removed file closes it
	}
	c.failed(ctx, x, err)
	recycle, settleErr := c.runSettle(ctx, x, reply)
	c.failed(ctx, x, settleErr)
	x.endSpan(reply, cmp.Or(err, settleErr))
	if recycle && err == nil {
		c.server.frames.put(x.frame)
	}
	x.frame = nil
	x.charged.release()
	c.pipeline.end(x, time.Now())
	return closed
}

// failed ends the connection for an error that keeps a request from its answer, unless it has ended
// already.
func (c *connection) failed(ctx context.Context, x *exchange, err error) {
	if err != nil && ctx.Err() == nil {
		x.row.meter.failed(ctx, endLabel(err))
		c.end(fmt.Errorf("answer %s: %w", x.row.spec.Name, err))
	}
}

// runSettle waits until the request's bytes are no longer read. It reports whether its frame may be
// used again.
func (c *connection) runSettle(ctx context.Context, x *exchange, reply Reply) (recycle bool, err error) {
	if reply.AwaitRecycle == nil {
		return reply.Recycle, nil
	}
	defer c.recovered(ctx, x.row, &err)
	return reply.AwaitRecycle(), nil
}

// runSend sends a reply and records it.
func (c *connection) runSend(ctx context.Context, out *outbox, x *exchange, reply Reply) (err error) {
	defer c.recovered(ctx, x.row, &err)
	if reply.Message != nil {
		if err := fits(x.request.Header, reply.Message); err != nil {
			return err
		}
		x.row.meter.countErrors(ctx, reply.Message)
		if token, is := reply.Message.(*kmsg.SASLAuthenticateResponse); is && x.bare {
			x.sent, err = out.sendBareToken(token)
		} else {
			x.sent, err = out.send(x, reply)
		}
		if err != nil {
			return err
		}
	}
	x.row.meter.answered(ctx, time.Since(x.request.Received), x.sent, reply.Throttle)
	x.row.meter.queued(ctx, x.request.Queued())
	return nil
}
