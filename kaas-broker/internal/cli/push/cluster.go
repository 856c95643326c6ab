package push

import (
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/semaphore"
)

// cluster is kaas or the target.
type cluster struct {
	name string // in messages
	raw  *kgo.Client
	adm  *kadm.Client

	ctx     context.Context // ends the senders
	senders sync.WaitGroup

	// A request for offsets has one view, so each view has its own merger.
	offsets   [views]merger[int64, int64]
	fetches   merger[fetchQuery, *kmsg.FetchResponseTopicPartition]
	produces  merger[[]byte, int64]
	markers   merger[markerQuery, struct{}]
	producers merger[int64, int32]

	outdated atomic.Bool
	lookup   *semaphore.Weighted // guards what follows, also during a request
	leaders  map[string]leaders
	loadedAt time.Time
	loadErr  error
}

// topicRef has the id of a topic, so that a new topic of the same name is not mistaken for it.
type topicRef struct {
	name string
	id   [16]byte
}

type leaders struct {
	id    [16]byte
	nodes map[int32]int32
}

func newCluster(ctx context.Context, name string, client *kgo.Client) *cluster {
	c := &cluster{name: name, raw: client, adm: kadm.NewClient(client), ctx: ctx, lookup: semaphore.NewWeighted(1)}
	for v := range views {
		c.offsets[v].send = v.sendListOffsets
	}
	c.fetches.send, c.produces.send, c.producers.send = sendFetch, sendProduce, sendDescribeProducers
	c.markers.send, c.markers.weigh = sendMarkers, func(q markerQuery) float64 { return float64(q.count) / maxMarkers }
	return c
}

// describe returns the metadata of some topics, or of all that the user may see.
func (c *cluster) describe(ctx context.Context, names ...string) (*kmsg.MetadataResponse, error) {
	request := kmsg.NewPtrMetadataRequest()
	request.IncludeTopicAuthorizedOperations = true
	for _, name := range names {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	response, err := request.RequestWith(ctx, c.raw)
	return response, c.explain(err, "")
}

// permits checks the authorized operations of a topic. A broker that omits them denies nothing.
func (c *cluster) permits(t *kmsg.MetadataResponseTopic, acl string, operations ...kmsg.ACLOperation) error {
	for _, operation := range operations {
		if t.ErrorCode == 0 && t.AuthorizedOperations != math.MinInt32 && t.AuthorizedOperations&(1<<operation) == 0 {
			return c.needs(acl)
		}
	}
	if t.ErrorCode == kerr.UnknownTopicOrPartition.Code || t.ErrorCode == kerr.LeaderNotAvailable.Code {
		return nil
	}
	return c.explain(kerr.ErrorForCode(t.ErrorCode), acl)
}

// leader returns the node id of the partition's leader. Any failed call makes it ask again.
func (l log) leader(ctx context.Context) (int32, error) {
	c := l.cluster
	if err := c.lookup.Acquire(ctx, 1); err != nil {
		return 0, err
	}
	defer c.lookup.Release(1)
	topic := c.leaders[l.name]
	node, found := topic.nodes[l.partition]
	// Partitions that fail together share one request, and its error.
	if (c.outdated.Load() || c.loadErr != nil || !found || node < 0 || topic.id != l.id) && time.Since(c.loadedAt) >= minBackoff {
		c.outdated.Store(false)
		c.loadErr = c.loadLeaders(c.ctx)
		c.loadedAt, topic = time.Now(), c.leaders[l.name]
		node, found = topic.nodes[l.partition]
	}
	switch {
	case c.loadErr != nil:
		return 0, c.loadErr
	case !found:
		return 0, kerr.UnknownTopicOrPartition
	case topic.id != l.id:
		return 0, retryf("the topic was deleted and created again: repeat the command")
	case node < 0:
		return 0, kerr.LeaderNotAvailable
	}
	return node, nil
}

func (c *cluster) loadLeaders(ctx context.Context) error {
	response, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, c.raw)
	if err != nil {
		return err
	}
	c.leaders = make(map[string]leaders, len(response.Topics))
	for _, t := range response.Topics {
		nodes := make(map[int32]int32, len(t.Partitions))
		for _, p := range t.Partitions {
			nodes[p.Partition] = p.Leader
		}
		c.leaders[text(t.Topic)] = leaders{t.TopicID, nodes}
	}
	return nil
}

func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}
