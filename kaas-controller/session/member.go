package session

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"connectrpc.com/connect"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
)

const (
	beat    = time.Second     // each side sends a message at least this often
	silence = 3 * time.Second // the timeout for receiving or sending a message
)

type stream = connect.BidiStream[controllerv1.SessionRequest, controllerv1.SessionResponse]

// Session implements the service: one session, on the controller's side.
func (s service) Session(ctx context.Context, stream *stream) error {
	c := callerOf(ctx)
	_ = c.stream.SetReadDeadline(time.Now().Add(silence)) // net/http supports it for HTTP/2
	first, err := stream.Receive()
	if err != nil {
		return err
	}
	if first.GetHello() == nil {
		return connect.NewError(connect.CodeInvalidArgument, fmt.Errorf("%w: the first one must be hello", errMessage))
	}
	var clock echo
	clock.set(first)
	hello := decodeHello(first.GetHello())
	s.awaitOpen(ctx)
	d, err := s.activeFor(ctx, hello.Node)
	if err != nil {
		return err
	}
	member, err := d.active.Join(hello)
	if err != nil {
		return encodeError(err)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	heard := make(chan error, 1)
	go func() {
		err := listen(stream, c, member, &clock)
		cancel(err)
		heard <- err
	}()
	policies := &sentPolicy{newest: d.policy}
	sendErr := tell(ctx, stream, c, member, &clock, policies, sentUsage{newest: s.options.Usage})
	_ = c.stream.SetReadDeadline(time.Now().Add(-time.Second)) // ends listen, if it still runs
	err = <-heard
	silent := errors.Is(err, os.ErrDeadlineExceeded)
	member.Leave(!silent)
	s.options.Logger.Info().Int32("node", hello.Node).Int64("incarnation", hello.Incarnation).AnErr("heard", err).AnErr("told", sendErr).
		Msg("session of a broker has ended")
	return encodeError(sendErr)
}

// listen passes on reports until the stream ends, or times out with os.ErrDeadlineExceeded.
func listen(stream *stream, c caller, member active.Member, clock *echo) error {
	var said reports
	for {
		_ = c.stream.SetReadDeadline(time.Now().Add(silence))
		request, err := stream.Receive()
		if err != nil {
			return err
		}
		clock.set(request)
		if request.GetReport() == nil {
			return fmt.Errorf("%w: a report was expected", errMessage)
		}
		report, err := said.decode(request.GetReport())
		if err != nil {
			return err
		}
		member.Report(report)
	}
}

// tell sends assignments until ctx or the session ends, and each policy before the assignment that
// names it. While one is sent, newer ones replace each other, so that a slow reader costs no memory.
func tell(ctx context.Context, stream *stream, c caller, member active.Member, clock *echo, policies *sentPolicy, usage sentUsage) error {
	send := func(response *controllerv1.SessionResponse) error {
		_ = c.stream.SetWriteDeadline(time.Now().Add(silence))
		response.Echo = clock.now()
		return stream.Send(response)
	}
	var sent *assignment.Assignment
	for {
		next, err := await(ctx, member, sent)
		if err != nil {
			return err
		}
		response := &controllerv1.SessionResponse{Usage: usage.encode(next == nil)}
		switch {
		case next == nil: // a heartbeat
		case sent == nil:
			response.Content = &controllerv1.SessionResponse_Assignment{Assignment: encodeAssignment(next)}
		default:
			response.Content = &controllerv1.SessionResponse_Change{Change: encodeChange(sent, next)}
		}
		if next != nil {
			if err := policies.update(send); err != nil {
				return err
			}
		}
		if err := send(response); err != nil {
			return err
		}
		if next != nil {
			sent = next
		}
	}
}

// await returns an assignment newer than sent, or nil when a heartbeat is due.
func await(ctx context.Context, member active.Member, sent *assignment.Assignment) (*assignment.Assignment, error) {
	var after assignment.Version
	if sent != nil {
		after = sent.Version
	}
	waiting, cancel := context.WithTimeout(ctx, beat)
	defer cancel()
	next, err := member.Next(waiting, after)
	if err != nil && ctx.Err() == nil && errors.Is(err, context.DeadlineExceeded) {
		return nil, nil //nolint:nilnil // nothing is new
	}
	return next, err
}

func encodeHello(h active.Hello) *controllerv1.Hello {
	return &controllerv1.Hello{
		Node: h.Node, Incarnation: h.Incarnation, Rack: h.Rack, Peer: h.Peer, Listeners: mapAll(h.Listeners, encodeEndpoint),
		PolicyDeltas: true, // a controller of v0.0.10 sends the whole policy otherwise
	}
}

func decodeHello(m *controllerv1.Hello) active.Hello {
	return active.Hello{
		Node: m.GetNode(), Incarnation: m.GetIncarnation(), Rack: m.GetRack(), Peer: m.GetPeer(),
		Listeners: mapAll(m.GetListeners(), decodeEndpoint),
	}
}
