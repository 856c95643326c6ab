package peer

import (
	"context"
	"errors"
	"net/http"
	"net/netip"

	"connectrpc.com/connect"

	"github.com/kaas-rs/kaas/kaas-auth"
	peerv1 "github.com/kaas-rs/kaas/kaas-broker/internal/base/proto/kaas/peer/v1"
)

// maxMessage bounds a message, in bytes: a forwarded request may be as large as Kafka allows
// [socket.request.max.bytes].
const maxMessage = 100 << 20

// worthCompressing is the size of a message, in bytes, below which it is sent as it is.
const worthCompressing = 64 << 10

// NewHandler serves a Service below the path that it returns. Only brokers of the cluster may reach
// it.
func NewHandler(service Service) (path string, handler http.Handler) {
	return peerv1.NewPeerServiceHandler(server{service},
		connect.WithReadMaxBytes(maxMessage), connect.WithCompressMinBytes(worthCompressing))
}

// server turns messages into calls of a Service.
type server struct{ service Service }

// malformed refuses a request that no broker of this version sends.
func malformed(err error) error { return connect.NewError(connect.CodeInvalidArgument, err) }

func (s server) Release(ctx context.Context, r *peerv1.ReleaseRequest) (*peerv1.ReleaseResponse, error) {
	id, err := idFrom(r.GetTopicId())
	if err != nil {
		return nil, malformed(err)
	}
	if err := s.service.Release(ctx, Key{Topic: id, Partition: r.GetPartition()}, r.GetEpoch()); err != nil {
		return nil, refusal(err)
	}
	return &peerv1.ReleaseResponse{}, nil
}

func (s server) WriteMarkers(
	ctx context.Context, r *peerv1.WriteMarkersRequest,
) (*peerv1.WriteMarkersResponse, error) {
	marker, err := markerFrom(r.GetMarker())
	if err != nil {
		return nil, malformed(err)
	}
	partitions, err := partitionsFrom(r.GetPartitions())
	if err != nil {
		return nil, malformed(err)
	}
	errs := s.service.WriteMarkers(ctx, marker, partitions)
	return &peerv1.WriteMarkersResponse{Results: resultsTo(errs)}, nil
}

func (s server) Append(ctx context.Context, r *peerv1.AppendRequest) (*peerv1.AppendResponse, error) {
	id, err := idFrom(r.GetTopicId())
	if err != nil {
		return nil, malformed(err)
	}
	if err := s.service.Append(ctx, Key{Topic: id, Partition: r.GetPartition()}, r.GetBatch()); err != nil {
		return nil, refusal(err)
	}
	return &peerv1.AppendResponse{}, nil
}

func (s server) MarkOffsets(
	ctx context.Context, r *peerv1.MarkOffsetsRequest,
) (*peerv1.MarkOffsetsResponse, error) {
	marker, err := markerFrom(r.GetMarker())
	if err != nil {
		return nil, malformed(err)
	}
	if err := s.service.MarkOffsets(ctx, int(r.GetSlot()), marker); err != nil {
		return nil, refusal(err)
	}
	return &peerv1.MarkOffsetsResponse{}, nil
}

func (s server) VerifyTransaction(
	ctx context.Context, r *peerv1.VerifyTransactionRequest,
) (*peerv1.VerifyTransactionResponse, error) {
	v, err := verificationFrom(r)
	if err != nil {
		return nil, malformed(err)
	}
	errs, err := s.service.VerifyTransaction(ctx, v)
	if err != nil {
		return nil, refusal(err)
	}
	return &peerv1.VerifyTransactionResponse{Results: resultsTo(errs)}, nil
}

func (s server) AddToTransaction(
	ctx context.Context, r *peerv1.AddToTransactionRequest,
) (*peerv1.AddToTransactionResponse, error) {
	v, err := verificationFrom(r)
	if err != nil {
		return nil, malformed(err)
	}
	openAt, err := s.service.AddToTransaction(ctx, v)
	if err != nil {
		return nil, refusal(err)
	}
	return &peerv1.AddToTransactionResponse{OpenAt: openAt}, nil
}

func (s server) ForgetTopic(
	ctx context.Context, r *peerv1.ForgetTopicRequest,
) (*peerv1.ForgetTopicResponse, error) {
	id, err := idFrom(r.GetTopicId())
	if err != nil {
		return nil, malformed(err)
	}
	slots := make([]int, len(r.GetSlots()))
	for i, number := range r.GetSlots() {
		slots[i] = int(number)
	}
	if err := s.service.ForgetTopic(ctx, slots, r.GetTopic(), id); err != nil {
		return nil, refusal(err)
	}
	return &peerv1.ForgetTopicResponse{}, nil
}

func (s server) Forward(ctx context.Context, r *peerv1.ForwardRequest) (*peerv1.ForwardResponse, error) {
	key, invalidKey := shortFrom("api key", r.GetApiKey())
	version, invalidVersion := shortFrom("api version", r.GetApiVersion())
	client := auth.Subject{Principal: r.GetPrincipal(), Groups: r.GetGroups()}
	var invalidAddress error
	if r.GetClientAddress() != "" {
		client.Addr, invalidAddress = netip.ParseAddr(r.GetClientAddress())
	}
	if err := errors.Join(invalidKey, invalidVersion, invalidAddress); err != nil {
		return nil, malformed(err)
	}
	body, err := s.service.Forward(ctx, Request{
		Node: r.GetNode(), Key: key, Version: version, Body: r.GetBody(), ClientID: r.GetClientId(), Listener: r.GetListener(),
		Subject: client, Own: r.GetOwn(), Timeout: r.GetTimeout().AsDuration(),
		ID: r.GetRequestId(), Epoch: r.GetEpoch(), Generation: r.GetGeneration(),
	})
	if err != nil {
		return nil, refusal(err)
	}
	return &peerv1.ForwardResponse{Body: body}, nil
}

func (s server) Reach(ctx context.Context, r *peerv1.ReachRequest) (*peerv1.ReachResponse, error) {
	problem, err := s.service.Reach(ctx, r.GetNode(), r.GetAddress())
	if err != nil {
		return nil, refusal(err)
	}
	return &peerv1.ReachResponse{Problem: validText(problem)}, nil
}
