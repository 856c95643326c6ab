package session

import (
	"context"
	"crypto/tls"
	"fmt"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// maxResponse bounds the assignment of a cluster: about five million partitions.
const maxResponse = 256 << 20

type clientStream = connect.BidiStreamForClientSimple[controllerv1.SessionRequest, controllerv1.SessionResponse]

// join begins a session and returns when it has ended; joined is false if it never began.
func (c *Client) join(ctx context.Context, controller Controller) (joined bool, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	var work sync.WaitGroup
	defer work.Wait()
	defer cancel(nil)
	c.mu.Lock()
	c.joining = controller
	c.rejoin = cancel
	hello := c.hello
	c.mu.Unlock()
	defer c.leave()
	work.Go(func() {
		if c.awaitOther(ctx, controller) {
			cancel(errMoved)
		}
	})
	if controller.Node == hello.Node && c.options.Server != nil {
		c.options.Server.awaitOpen(ctx)
		d, err := c.options.Server.present()
		if err != nil {
			return false, err
		}
		return c.joinHere(ctx, &work, d, hello)
	}
	var trust *tls.Config
	if c.options.TLS != nil {
		trust = c.options.TLS(controller.Node)
	}
	client := NewHTTPClient(trust, c.options.Dial)
	defer client.CloseIdleConnections()
	url := baseURL(controller.Address, trust != nil)
	service := controllerv1.NewControllerServiceClient(client, url,
		connect.WithReadMaxBytes(maxResponse),
		connect.WithAcceptCompression("gzip", nil, nil)) // slower than the brokers' network
	heartbeats := controllerv1.NewHeartbeatServiceClient(client, url, connect.WithReadMaxBytes(maxResponse))
	// The timeout starts before the call, which may hang too.
	silent := time.AfterFunc(silence, func() { cancel(errSilent) })
	defer silent.Stop()
	stream, err := service.Session(ctx)
	if err != nil {
		return false, err
	}
	work.Go(func() { c.send(ctx, stream, hello) })
	return c.receive(ctx, stream, silent, remote{service, heartbeats, hello})
}

// awaitOther returns true when the controller or its epoch changes, and false when ctx ends.
func (c *Client) awaitOther(ctx context.Context, controller Controller) bool {
	for {
		select {
		case <-ctx.Done():
			return false
		case <-c.options.ControllerChanged:
		}
		if now, known := c.options.Controller(); known && now != controller {
			return true
		}
	}
}

// joinHere runs a session with the controller in this process.
func (c *Client) joinHere(ctx context.Context, work *sync.WaitGroup, d *activeState, hello active.Hello) (joined bool, err error) {
	member, err := d.active.Join(hello)
	if err != nil {
		return false, err
	}
	defer member.Leave(false)
	work.Go(func() {
		_ = c.report(ctx, func(r active.Report) error {
			member.Report(r)
			return nil
		})
	})
	var last assignment.Version
	for {
		next, err := member.Next(ctx, last)
		if err == nil {
			err = c.accept(here{d, hello}, next)
		}
		if err != nil {
			return joined, err
		}
		joined = true
		last = next.Version
	}
}

// receive handles the controller's messages until the session ends.
func (c *Client) receive(ctx context.Context, stream *clientStream, silent *time.Timer, controller calls) (joined bool, err error) {
	var last *assignment.Assignment
	var lastPolicy *policy.Policy
	for {
		response, err := stream.Receive()
		if err != nil && ctx.Err() != nil {
			return last != nil, context.Cause(ctx)
		} else if err != nil {
			return last != nil, decodeError(err)
		}
		c.hear(response)
		silent.Stop() // the time to decode a large policy is not the controller's silence
		nextPolicy, err := decodePolicy(lastPolicy, response)
		if err != nil {
			return last != nil, err
		}
		silent.Reset(silence)
		if nextPolicy != lastPolicy {
			lastPolicy = nextPolicy
			c.decide(nextPolicy)
			continue
		}
		next, err := decodeResponse(last, response)
		if err == nil && next != last {
			err = c.accept(controller, next)
		}
		if err != nil {
			return last != nil, err
		}
		if usage := response.GetUsage(); usage != nil && c.options.Usage != nil {
			c.options.Usage(decodeUsage(usage))
		}
		last = next
	}
}

// send sends the hello, and then reports. Errors of the stream surface in receive.
func (c *Client) send(ctx context.Context, stream *clientStream, hello active.Hello) {
	defer func() { _ = stream.CloseRequest() }() // unblocks the reader of the request stream
	err := stream.Send(&controllerv1.SessionRequest{
		Content: &controllerv1.SessionRequest_Hello{Hello: encodeHello(hello)},
		Clock:   c.clock(),
	})
	if err != nil {
		return
	}
	var known led
	var sentLoad *active.Load
	var sizes sentSizes
	_ = c.report(ctx, func(r active.Report) error {
		r.RoundTrip, _ = c.RoundTrip()
		report := known.encode(r)
		report.Sizes = sizes.encode(r.Sizes)
		if r.Load != nil && r.Load != sentLoad {
			report.Load = encodeLoad(r.Load)
			sentLoad = r.Load
		}
		return stream.Send(&controllerv1.SessionRequest{
			Content: &controllerv1.SessionRequest_Report{Report: report},
			Clock:   c.clock(),
		})
	})
}

// report sends this broker's state after each change, and otherwise each second.
func (c *Client) report(ctx context.Context, say func(active.Report) error) error {
	ticker := time.NewTicker(beat)
	defer ticker.Stop()
	for {
		if err := say(c.options.Report()); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-c.options.ReportChanged:
		case <-ticker.C:
		}
	}
}

// decodeResponse returns the assignment that results from a message, or last for a heartbeat.
func decodeResponse(last *assignment.Assignment, response *controllerv1.SessionResponse) (*assignment.Assignment, error) {
	switch {
	case response.GetAssignment() != nil:
		return decodeAssignment(response.GetAssignment())
	case response.GetChange() == nil:
		return last, nil
	case last == nil:
		return nil, fmt.Errorf("%w: a change came before the assignment", errMessage)
	default:
		return decodeChange(last, response.GetChange())
	}
}

// decide keeps a policy until the assignment that names it arrives.
func (c *Client) decide(decided *policy.Policy) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.decided = decided
}

// accept stores an assignment as the newest, unless a newer controller has already sent one.
func (c *Client) accept(controller calls, next *assignment.Assignment) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.newest != nil && next.Compare(c.newest.Version) < 0 {
		return fmt.Errorf("%w: version %v, after %v", errOutdated, next.Version, c.newest.Version)
	}
	if c.calls == nil {
		c.options.Logger.Info().Int32("controller", c.joining.Node).Str("address", c.joining.Address).Msg("this broker has joined the controller")
	}
	c.calls = controller
	c.newest = next
	c.renewed = time.Now()
	select {
	case c.notify <- struct{}{}:
	default: // apply has not yet seen the last one, and will see this one
	}
	return nil
}

func (c *Client) hear(response *controllerv1.SessionResponse) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.heard = time.Now()
	if response.Echo != nil {
		// The clocks of two machines may run at slightly different speeds.
		c.roundTrip = new(max(0, c.heard.Sub(c.created)-time.Duration(response.GetEcho())))
	}
}

func (c *Client) leave() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, inside := c.calls.(here); inside {
		c.heard = time.Now()
	}
	c.calls = nil
	c.roundTrip = nil
}
