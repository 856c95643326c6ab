package peer

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"connectrpc.com/connect"
	"github.com/google/uuid"
	"google.golang.org/protobuf/types/known/durationpb"

	peerv1 "github.com/kaas-rs/kaas/kaas-broker/internal/base/proto/kaas/peer/v1"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// Client calls other brokers. Its HTTP client keeps the connections, one pool for all addresses.
type Client struct {
	http   connect.HTTPClient
	scheme string

	mu      sync.Mutex
	peers   map[string]remote // by address
	emptied time.Time
}

// ClientOptions configure a Client.
type ClientOptions struct {
	// HTTP has the broker's certificate and knows those of its peers. It should notice a peer that
	// hangs (http2.Transport.ReadIdleTimeout): the calls of one address share a connection.
	HTTP *http.Client
	// Plain is for tests: no TLS.
	Plain bool
}

// NewClient returns a client that has no connections yet.
func NewClient(o ClientOptions) *Client {
	c := &Client{http: o.HTTP, scheme: "https://", peers: make(map[string]remote)}
	if o.Plain {
		c.scheme = "http://"
	}
	return c
}

// At returns the Service of the broker at an address, host:port.
//
// Beside what that broker answers, errors are ErrUnreachable when it was certainly not asked, the
// cause of ctx's end, and others when that is not known.
func (c *Client) At(address string) Service { return c.remoteAt(address) }

func (c *Client) remoteAt(address string) remote {
	c.mu.Lock()
	defer c.mu.Unlock()
	known, found := c.peers[address]
	if !found {
		// A restarted broker can have a new address. The entries hold no connections.
		if time.Since(c.emptied) > time.Minute {
			c.peers, c.emptied = map[string]remote{}, time.Now()
		}
		url, limit := c.scheme+address, connect.WithReadMaxBytes(maxMessage)
		known = remote{
			address: address, service: peerv1.NewPeerServiceClient(c.http, url, limit),
			mirrors: peerv1.NewMirrorServiceClient(c.http, url, limit), shares: peerv1.NewShareServiceClient(c.http, url, limit),
		}
		c.peers[address] = known
	}
	return known
}

// remote turns calls into messages.
type remote struct {
	address string
	service peerv1.PeerServiceClient
	mirrors peerv1.MirrorServiceClient
	shares  peerv1.ShareServiceClient
}

func (r remote) Release(ctx context.Context, key Key, epoch int32) error {
	_, err := r.service.Release(ctx, &peerv1.ReleaseRequest{
		TopicId: idText(key.Topic), Partition: key.Partition, Epoch: epoch,
	})
	return r.explain(ctx, err)
}

func (r remote) explain(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	return callError(ctx, r.address, err)
}

func (r remote) WriteMarkers(ctx context.Context, m coordinator.Marker, to []coordinator.TransactionPartition) []error {
	response, err := r.service.WriteMarkers(ctx, &peerv1.WriteMarkersRequest{Marker: markerTo(m), Partitions: partitionsTo(to)})
	var errs []error
	if err = r.explain(ctx, err); err == nil {
		errs, err = resultsFrom(response.GetResults(), len(to))
	}
	if err != nil {
		return slices.Repeat([]error{err}, len(to))
	}
	return errs
}

func (r remote) Append(ctx context.Context, to Key, records batch.Batch) error {
	_, err := r.service.Append(ctx, &peerv1.AppendRequest{TopicId: idText(to.Topic), Partition: to.Partition, Batch: records})
	return r.explain(ctx, err)
}

func (r remote) MarkOffsets(ctx context.Context, number int, m coordinator.Marker) error {
	_, err := r.service.MarkOffsets(ctx, &peerv1.MarkOffsetsRequest{Slot: int32(number), Marker: markerTo(m)})
	return r.explain(ctx, err)
}

func (r remote) VerifyTransaction(ctx context.Context, v coordinator.Verification) ([]error, error) {
	response, err := r.service.VerifyTransaction(ctx, &peerv1.VerifyTransactionRequest{
		TransactionalId: v.TransactionalID, Producer: producerTo(v.Producer), Partitions: partitionsTo(v.Partitions), Group: v.Group,
	})
	if err != nil {
		return nil, r.explain(ctx, err)
	}
	return resultsFrom(response.GetResults(), len(v.Partitions))
}

func (r remote) AddToTransaction(ctx context.Context, v coordinator.Verification) (int64, error) {
	response, err := r.service.AddToTransaction(ctx, &peerv1.AddToTransactionRequest{
		TransactionalId: v.TransactionalID, Producer: producerTo(v.Producer), Partitions: partitionsTo(v.Partitions), Group: v.Group,
	})
	return response.GetOpenAt(), r.explain(ctx, err)
}

func (r remote) ForgetTopic(ctx context.Context, numbers []int, topic string, id uuid.UUID) error {
	slots := make([]int32, len(numbers))
	for i, number := range numbers {
		slots[i] = int32(number)
	}
	_, err := r.service.ForgetTopic(ctx, &peerv1.ForgetTopicRequest{Slots: slots, Topic: topic, TopicId: idText(id)})
	return r.explain(ctx, err)
}

func (r remote) Forward(ctx context.Context, request Request) ([]byte, error) {
	message := &peerv1.ForwardRequest{
		Node: request.Node, ApiKey: int32(request.Key), ApiVersion: int32(request.Version), Body: request.Body, ClientId: validText(request.ClientID),
		Listener: request.Listener, Principal: request.Subject.Principal, Groups: request.Subject.Groups, Own: request.Own,
		Timeout: durationpb.New(request.Timeout), RequestId: request.ID, Epoch: request.Epoch, Generation: request.Generation,
	}
	if request.Subject.Addr.IsValid() {
		message.ClientAddress = request.Subject.Addr.String()
	}
	response, err := r.service.Forward(ctx, message)
	if err != nil {
		return nil, r.explain(ctx, err)
	}
	return response.GetBody(), nil
}

func (r remote) Reach(ctx context.Context, node int32, address string) (string, error) {
	response, err := r.service.Reach(ctx, &peerv1.ReachRequest{Node: node, Address: address})
	return response.GetProblem(), r.explain(ctx, err)
}
