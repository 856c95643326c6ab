package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/throttle"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/session"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// forwardBackoff is the time between two attempts to reach the controller.
	forwardBackoff = 50 * time.Millisecond
	// forwardTimeout is for requests without a timeout of their own.
	forwardTimeout = 30 * time.Second
)

// errLocal means that a request was not forwarded, because this broker is the controller.
var errLocal = errors.New("this broker is the controller")

// locator finds the active controller.
type locator interface {
	activeController() (session.Controller, bool)
	Assignment() *assignment.Assignment
}

// forwarder sends requests to the active controller, as their api.Route says, and executes those
// that it receives as the controller. It is safe for concurrent use.
type forwarder struct {
	node      int32
	listener  string // that the broker's own requests name
	cluster   locator
	incumbent incumbency
	peers     *peerClient
	log       zerolog.Logger

	handlers atomic.Pointer[api.Table] // without forwarding; nil before route
}

// route keeps the handlers, and returns a copy that forwards.
func (f *forwarder) route(handlers api.Table) api.Table {
	f.handlers.Store(&handlers)
	table := slices.Clone(handlers)
	for i, route := range handlers {
		if route.OnController != nil {
			table[i].Start = f.forwarding(route)
		}
		if adminapi.Addressable(route.Key) {
			table[i].Start = f.addressing(table[i])
		}
	}
	return table
}

func (f *forwarder) forwarding(route api.Route) protocol.StartFunc {
	return func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
		if !route.OnController(r.Message) {
			return route.Start(ctx, r)
		}
		return func(ctx context.Context) (protocol.Reply, error) {
			resume := protocol.Pause(ctx)
			response, err := f.send(ctx, r.Message, envelopeOf(r), r.Received)
			resume()
			switch {
			case err == nil:
				return protocol.Reply{Message: response, Throttle: throttle.Reported(response)}, nil
			case errors.Is(err, assignment.ErrUncertain) && ctx.Err() == nil:
				f.log.Warn().Ctx(ctx).Err(err).Int16("api_key", r.Header.Key).Msg("outcome of a forwarded request is unknown")
				response = route.Uncertain(r.Message)
				if route.Audit != nil { // the controller may have died before it could log
					route.Audit(r.Conn, r.Message, response)
				}
				return protocol.Reply{Message: response}, nil
			default:
				// This broker is the controller, or the request has timed out. The handler reports a
				// timeout for each resource of the request.
				return route.Start(ctx, r)(ctx)
			}
		}
	}
}

// envelopeOf identifies the sender of a request.
func envelopeOf(r *protocol.Request) peer.Request {
	envelope := peer.Request{Listener: r.Conn.Listener(), Subject: *r.Conn.Subject()}
	if r.Header.ClientID != nil {
		envelope.ClientID = *r.Header.ClientID
	}
	return envelope
}

// sendInternal is send for a request that this broker has authorized itself, or that has no client.
func (f *forwarder) sendInternal(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	envelope := peer.Request{Own: true, Listener: f.listener, Subject: auth.Subject{Principal: protocol.Anonymous}}
	return f.send(ctx, request, envelope, time.Now())
}

// send tries until the controller has responded or the request has timed out. envelope identifies
// the sender. The error is errLocal if the caller has to handle the request, and
// assignment.ErrUncertain if a controller may have begun.
func (f *forwarder) send(ctx context.Context, request kmsg.Request, envelope peer.Request, received time.Time) (kmsg.Response, error) {
	f.complete(&envelope, request)
	if envelope.Body == nil {
		return nil, fmt.Errorf("pass %s on to the controller: a field is too long", kmsg.NameForKey(request.Key()))
	}
	ctx, cancel := context.WithDeadline(ctx, received.Add(envelope.Timeout))
	defer cancel()
	var uncertain error
	for !f.incumbent.isActive(ctx) {
		body, err := f.attempt(ctx, envelope)
		if err == nil {
			return decodeResponse(request, body)
		}
		if mayHaveBegun(err) {
			uncertain = fmt.Errorf("pass the request on to the controller: %w: %w", assignment.ErrUncertain, err)
			if repeatable := f.handlers.Load().Find(envelope.Key).Repeatable; repeatable == nil || !repeatable(request) {
				return nil, uncertain
			}
		}
		if ended := retry.Sleep(ctx, forwardBackoff); ended != nil {
			return nil, fmt.Errorf("%w: %w", cmp.Or(uncertain, err), ended)
		}
	}
	if uncertain == nil {
		return nil, errLocal
	}
	// This broker has been elected meanwhile. The repeat needs the id of the earlier attempt.
	body, err := f.execute(ctx, envelope)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", uncertain, err)
	}
	return decodeResponse(request, body)
}

// complete adds the request to its envelope, with an id that all attempts share. The body is nil
// if the request cannot be encoded.
func (f *forwarder) complete(envelope *peer.Request, request kmsg.Request) {
	envelope.Node, envelope.ID = f.node, uuid.NewString()
	envelope.Key, envelope.Version, envelope.Body = request.Key(), request.GetVersion(), request.AppendTo([]byte{})
	applied := f.cluster.Assignment().Version
	envelope.Epoch, envelope.Generation = applied.Epoch, applied.Generation
	envelope.Timeout = forwardTimeout
	if timed, is := request.(kmsg.TimeoutRequest); is {
		envelope.Timeout = time.Duration(timed.Timeout()) * time.Millisecond
	} else if operation, is := adminapi.EnvelopeOf(request); is {
		envelope.Timeout = time.Duration(operation.TimeoutMillis) * time.Millisecond
	}
}

func (f *forwarder) attempt(ctx context.Context, envelope peer.Request) ([]byte, error) {
	controller, known := f.cluster.activeController()
	if !known || controller.Node == f.node {
		return nil, metastore.ErrNoController
	}
	return f.peers.at(controller.Address).Forward(ctx, envelope)
}

// mayHaveBegun reports whether a controller may have begun a request whose attempt has failed.
func mayHaveBegun(err error) bool {
	return !errors.Is(err, peer.ErrUnreachable) && !errors.Is(err, peer.ErrNotHere) && !errors.Is(err, metastore.ErrNoController)
}

func decodeResponse(request kmsg.Request, body []byte) (kmsg.Response, error) {
	response := request.ResponseKind()
	response.SetVersion(request.GetVersion())
	return response, response.ReadFrom(body)
}
