package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/throttle"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// addresseeOf returns the broker that a request names, unless the active controller must execute it.
func addresseeOf(route api.Route, request kmsg.Request) (adminapi.Addressee, bool) {
	to, named := adminapi.AddresseeOf(request)
	return adminapi.Addressee{Broker: to.Broker}, named && (route.OnController == nil || !route.OnController(request))
}

// addressing forwards the requests that are for another broker. That broker authorizes, counts and
// audits them, as if the client had connected to it.
func (f *forwarder) addressing(route api.Route) protocol.StartFunc {
	return func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
		to, addressed := addresseeOf(route, r.Message)
		if !addressed {
			return route.Start(ctx, r)
		}
		return func(ctx context.Context) (reply protocol.Reply, err error) {
			if to.Broker == f.node {
				reply, err = route.Start(ctx, r)(ctx)
			} else if response, err := f.sendTo(ctx, to.Broker, r); err == nil {
				reply = protocol.Reply{Message: response, Throttle: throttle.Reported(response)}
			} else {
				reply.Message = r.Message.ResponseKind()
				to.Error = fmt.Sprintf("broker %d cannot forward the request: %v", f.node, err)
			}
			adminapi.SetAddressee(reply.Message, to)
			return reply, err
		}
	}
}

// sendTo makes one attempt. Its errors name no address, because the client is not authorized yet.
func (f *forwarder) sendTo(ctx context.Context, node int32, r *protocol.Request) (kmsg.Response, error) {
	address, reachable := f.peers.links.Address(node)
	if !reachable { // a wait would also delay the client's later requests
		return nil, fmt.Errorf("broker %d is fenced, or does not answer other brokers either", node)
	}
	defer protocol.Pause(ctx)()
	envelope := envelopeOf(r)
	f.complete(&envelope, r.Message)
	body, err := f.peers.at(address).Forward(ctx, envelope)
	switch {
	case err == nil:
		return decodeResponse(r.Message, body)
	case errors.Is(err, peer.ErrNotHere):
		return nil, fmt.Errorf("broker %d is starting", node)
	default:
		f.log.Info().Ctx(ctx).Err(err).Int32("broker", node).Int16("api_key", r.Header.Key).Msg("a forwarded request has failed")
		return nil, fmt.Errorf("broker %d has not answered; a change may still take effect", node)
	}
}
