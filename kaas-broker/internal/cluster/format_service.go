package cluster

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"connectrpc.com/connect"
	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	peerv1 "github.com/kaas-rs/kaas/kaas-broker/internal/base/proto/kaas/peer/v1"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	// maxFormatMessage bounds the requests and responses of FormatService, in bytes.
	maxFormatMessage = 16 << 10
	// unbindTimeout is how long the deletion of a topic waits for other brokers to unbind it.
	unbindTimeout = 5 * time.Second
)

// formatService answers the active controller.
type formatService struct {
	node  int32
	epoch int64 // of the format
	// awaitClosed returns when this broker has closed its partitions of a deleted topic.
	awaitClosed func(context.Context, uuid.UUID) error
}

func (s formatService) handler() (path string, handler http.Handler) {
	return peerv1.NewFormatServiceHandler(s, connect.WithReadMaxBytes(maxFormatMessage), connect.WithCompressMinBytes(maxFormatMessage))
}

// DescribeFormat reports the level as configured, which keeps a controller of v0.0.10 from lowering it.
func (s formatService) DescribeFormat(_ context.Context, r *peerv1.DescribeFormatRequest) (*peerv1.DescribeFormatResponse, error) {
	if r.GetNode() != s.node {
		return nil, fmt.Errorf("this is broker %d, not %d", s.node, r.GetNode())
	}
	return &peerv1.DescribeFormatResponse{HighestLevel: int32(formats.Level), ConfiguredLevel: int32(formats.Level), AppliedEpoch: s.epoch}, nil
}

func (s formatService) AwaitTopicClosed(ctx context.Context, r *peerv1.AwaitTopicClosedRequest) (*peerv1.AwaitTopicClosedResponse, error) {
	id, err := uuid.Parse(r.GetTopicId())
	if err != nil {
		return nil, connect.NewError(connect.CodeInvalidArgument, err)
	}
	return &peerv1.AwaitTopicClosedResponse{}, s.awaitClosed(ctx, id)
}

// awaitUnbound waits a few seconds for the other live brokers to unbind a deleted topic. Deleting a
// bound partition is safe, but it fences the journal that the leader's other partitions use.
func (m *membership) awaitUnbound(ctx context.Context, a *assignment.Assignment, topic uuid.UUID) {
	client := m.peers.http.Load()
	if client == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, unbindTimeout)
	defer cancel()
	var asking sync.WaitGroup
	for _, other := range a.Brokers {
		if other.ID == m.options.Config.BrokerID || other.State == assignment.Fenced {
			continue
		}
		service := peerv1.NewFormatServiceClient(client, "https://"+other.Peer, connect.WithReadMaxBytes(maxFormatMessage))
		asking.Go(func() {
			_, _ = service.AwaitTopicClosed(ctx, &peerv1.AwaitTopicClosedRequest{TopicId: topic.String()})
		})
	}
	asking.Wait()
}
