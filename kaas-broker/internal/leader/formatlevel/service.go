package formatlevel

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"connectrpc.com/connect"
	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	peerv1 "github.com/kaas-rs/kaas/kaas-broker/internal/base/proto/kaas/peer/v1"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

const (
	// maxMessage bounds requests and responses, in bytes.
	maxMessage = 16 << 10
	// closeTimeout is how long the deletion of a topic waits for other brokers to unbind it.
	closeTimeout = 5 * time.Second
)

// Handler serves the active controller below the path that it returns. Only brokers of the cluster
// may reach it. awaitClosed returns when this broker has closed its partitions of a deleted topic.
func (b *Broker) Handler(plane *dataplane.Ref, awaitClosed func(context.Context, uuid.UUID) error) (path string, handler http.Handler) {
	return peerv1.NewFormatServiceHandler(service{slotLeader{b, plane}, awaitClosed},
		connect.WithReadMaxBytes(maxMessage), connect.WithCompressMinBytes(maxMessage))
}

type service struct {
	slotLeader
	awaitClosed func(context.Context, uuid.UUID) error
}

func (s service) DescribeFormat(_ context.Context, r *peerv1.DescribeFormatRequest) (*peerv1.DescribeFormatResponse, error) {
	if self := s.broker.options.Node; r.GetNode() != self {
		return nil, fmt.Errorf("this is broker %d, not %d", self, r.GetNode())
	}
	return s.broker.describe(), nil
}

func (s service) AwaitTopicClosed(ctx context.Context, r *peerv1.AwaitTopicClosedRequest) (*peerv1.AwaitTopicClosedResponse, error) {
	id, err := uuid.Parse(r.GetTopicId())
	if err != nil {
		return nil, connect.NewError(connect.CodeInvalidArgument, err)
	}
	return &peerv1.AwaitTopicClosedResponse{}, s.awaitClosed(ctx, id)
}

func (b *Broker) describe() *peerv1.DescribeFormatResponse {
	b.mu.Lock()
	defer b.mu.Unlock()
	return &peerv1.DescribeFormatResponse{
		HighestLevel: int32(formats.MaxLevel), ConfiguredLevel: int32(b.options.Configured), AppliedEpoch: b.applied,
	}
}

func describePeer(ctx context.Context, client *http.Client, peer assignment.Broker) (*peerv1.DescribeFormatResponse, error) {
	if client == nil || peer.Peer == "" {
		return nil, errors.New("there is no connection to it")
	}
	status, err := clientOf(client, peer).DescribeFormat(ctx, &peerv1.DescribeFormatRequest{Node: peer.ID})
	if connect.CodeOf(err) == connect.CodeUnimplemented {
		return &peerv1.DescribeFormatResponse{HighestLevel: int32(clusterdir.BaseLevel)}, nil
	}
	return status, err
}

func clientOf(client *http.Client, peer assignment.Broker) peerv1.FormatServiceClient {
	return peerv1.NewFormatServiceClient(client, "https://"+peer.Peer, connect.WithReadMaxBytes(maxMessage))
}

// AwaitUnbound waits a few seconds for the other live brokers to unbind a deleted topic. Deleting a
// bound partition is safe, but it fences the journal that the leader's other partitions use.
func (b *Broker) AwaitUnbound(ctx context.Context, client *http.Client, a *assignment.Assignment, topic uuid.UUID) {
	if client == nil || b.Format().Level < clusterdir.JournalLevel {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()
	var asking sync.WaitGroup
	for _, other := range a.Brokers {
		if other.ID != b.options.Node && other.State != assignment.Fenced {
			asking.Go(func() {
				_, _ = clientOf(client, other).AwaitTopicClosed(ctx, &peerv1.AwaitTopicClosedRequest{TopicId: topic.String()})
			})
		}
	}
	asking.Wait()
}
