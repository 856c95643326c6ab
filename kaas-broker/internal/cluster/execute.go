package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/adminauth"
	"github.com/kaas-rs/kaas/kaas-codec"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// receive executes a request that another broker has forwarded, if this one is its addressee or the
// controller.
func (f *forwarder) receive(ctx context.Context, r peer.Request) ([]byte, error) {
	if f.handlers.Load() == nil {
		return nil, errors.Join(peer.ErrNotHere, dataplane.ErrStarting)
	}
	if route := f.handlers.Load().Find(r.Key); !r.Own && route.Start != nil && adminapi.Addressable(route.Key) {
		if message, err := decodeRequest(r); err == nil {
			if to, addressed := addresseeOf(route, message); addressed && to.Broker == f.node {
				return run(ctx, route.Start, r, message)
			}
		}
	}
	if !f.incumbent.isActive(ctx) {
		controller, known := f.cluster.activeController()
		if !known || controller.Node == f.node {
			controller.Node = assignment.NoBroker
		}
		return nil, &peer.NotHereError{Leader: controller.Node, Epoch: controller.Epoch}
	}
	return f.execute(ctx, r)
}

// execute runs the handler of a forwarded request, and returns the body of the response. The
// controller authorizes a client's request by its own ACLs. A broker's own request runs as the
// cluster owner, who is a super user.
func (f *forwarder) execute(ctx context.Context, r peer.Request) ([]byte, error) {
	var start protocol.StartFunc
	switch route := f.handlers.Load().Find(r.Key); {
	case r.Own:
		start, r.Subject = route.Internal, auth.Subject{Principal: adminauth.Principal}
	case route.OnController != nil:
		start = route.Start
	}
	if start == nil {
		return nil, fmt.Errorf("requests of key %d are not forwarded", r.Key)
	}
	message, err := decodeRequest(r)
	if err != nil {
		return nil, fmt.Errorf("decode a forwarded request: %w", err)
	}
	return run(ctx, start, r, message)
}

func headerOf(r peer.Request) codec.RequestHeader {
	return codec.RequestHeader{Key: r.Key, Version: r.Version, ClientID: &r.ClientID}
}

func decodeRequest(r peer.Request) (kmsg.Request, error) {
	return codec.Latest().DecodeRequest(headerOf(r), r.Body)
}

func run(ctx context.Context, start protocol.StartFunc, r peer.Request, message kmsg.Request) ([]byte, error) {
	ctx = metastore.WithRequest(ctx, r.ID)
	conn := protocol.NewConn(protocol.ConnInfo{
		ID: fmt.Sprintf("request %s of broker %d", r.ID, r.Node), Listener: r.Listener, Subject: r.Subject, ClientID: r.ClientID,
	})
	reply, err := start(ctx, &protocol.Request{Header: headerOf(r), Message: message, Conn: conn, Received: time.Now(), Size: len(r.Body)})(ctx)
	if err != nil {
		return nil, err
	}
	body := codec.AppendResponseBody(nil, reply.Message)
	if body == nil {
		return nil, errors.New("the response is too large to encode")
	}
	return body, nil
}
