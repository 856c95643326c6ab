package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/source"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	requestTimeout = 15 * time.Second
	dialBackoff    = 250 * time.Millisecond
	// startTimeout is how long a source may list no broker.
	startTimeout = 5 * time.Second
	// These keep replies below the size that package source accepts.
	topicsPerRequest = 500
	groupsPerRequest = 50

	// The timestamps of ListOffsets.
	latest   = -1
	earliest = -2
)

var errNoBrokers = errors.New("the source lists no broker at this listener: its brokers are still starting, or are fenced")

var validClusterID = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[!-~]{1,255}$`) })

// remote reads the metadata of a source cluster. Its errors are safe to show.
type remote struct {
	client                        *source.Client
	close                         func()
	clusterID                     string // empty: any
	topics, excludeTopics, groups *regexp.Regexp
}

// connect makes no request yet. The caller must close the remote.
func connect(ctx context.Context, dialer source.Dialer, s scope) (*remote, error) {
	topics, badTopics := adminapi.CompilePattern(s.topics)
	excludeTopics, badExclusion := adminapi.CompilePattern(s.excludeTopics)
	groups, badGroups := adminapi.CompilePattern(s.groups)
	if err := cmp.Or(badTopics, badExclusion, badGroups); err != nil {
		return nil, err
	}
	client, err := dialer.Open(s.properties)
	if err != nil {
		return nil, err
	}
	r := &remote{client, sync.OnceFunc(client.Close), s.clusterID, topics, excludeTopics, groups}
	context.AfterFunc(ctx, r.close) // some lookups of the client ignore the context of a request
	return r, nil
}

func ask[R kmsg.Response](ctx context.Context, r *remote, request kmsg.Request) (R, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	response, err := r.client.Request(ctx, request)
	if awaitRedial(ctx, err) {
		response, err = r.client.Request(ctx, request)
	}
	typed, matches := response.(R)
	if err == nil && !matches {
		err = source.ErrMalformed
	}
	return typed, err
}

// awaitRedial backs off after a failed dial, and reports whether to repeat the request. franz-go
// does so only if it knows another broker.
func awaitRedial(ctx context.Context, err error) bool {
	failure, is := errors.AsType[*net.OpError](err)
	return is && failure.Op == "dial" && !failure.Timeout() && retry.Sleep(ctx, dialBackoff) == nil
}

// listing has the topics of the source that the mirror's user may see.
type listing struct {
	at        time.Time
	clusterID string
	topics    map[string]sourceTopic
	brokers   map[int32]string // addresses by node id
}

type sourceTopic struct {
	id         uuid.UUID
	partitions int32
	epoch      int32 // the highest of its leaders
	selected   bool  // by the patterns
	internal   bool
	leaders    map[int32]int32 // node ids by partition
	err        error
}

// matches reports whether the source has the topic that a row was copied from.
func (l listing) matches(row *assignment.Topic) bool {
	t, found := l.topics[row.Name]
	return found && t.err == nil && t.id == row.Mirror.SourceID
}

// missingPartitions counts the partitions that the source has beyond those of a row.
func (l listing) missingPartitions(row *assignment.Topic) int {
	if !l.matches(row) {
		return 0
	}
	return max(int(l.topics[row.Name].partitions)-len(row.Partitions), 0)
}

// metadata waits while the source lists no broker, as it does until the first one is unfenced.
func (r *remote) metadata(ctx context.Context) (*kmsg.MetadataResponse, error) {
	waiting, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for {
		response, err := ask[*kmsg.MetadataResponse](ctx, r, kmsg.NewPtrMetadataRequest())
		if err != nil || len(response.Brokers) > 0 {
			return response, err
		}
		if retry.Sleep(waiting, pollInterval) != nil {
			return nil, errNoBrokers
		}
	}
}

// list also checks the id of the cluster.
func (r *remote) list(ctx context.Context) (listing, error) {
	l := listing{at: time.Now(), topics: map[string]sourceTopic{}, brokers: map[int32]string{}}
	response, err := r.metadata(ctx)
	switch {
	case err != nil:
		return listing{}, err
	case response.ClusterID == nil || !validClusterID().MatchString(*response.ClusterID):
		return listing{}, source.ErrMalformed
	case r.clusterID != "" && r.clusterID != *response.ClusterID:
		return listing{}, fmt.Errorf("%w: %s instead of %s; correct the address, or create a new mirror", errOtherCluster, *response.ClusterID, r.clusterID)
	case response.Version < metadataWithIDs:
		return listing{}, tooOld(requirement{kmsg.Metadata, metadataWithIDs}.above(response.Version))
	}
	l.clusterID = *response.ClusterID
	for _, b := range response.Brokers {
		l.brokers[b.NodeID] = net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
	}
	for _, t := range response.Topics {
		name := *cmp.Or(t.Topic, new(""))
		if errors.Is(catalog.ValidateName(name), catalog.ErrInvalidName) {
			return listing{}, source.ErrMalformed
		}
		topic := sourceTopic{
			id: t.TopicID, partitions: int32(len(t.Partitions)), err: source.ErrorFor(t.ErrorCode),
			selected: !t.IsInternal && r.topics.MatchString(name) && !r.excludeTopics.MatchString(name),
			internal: t.IsInternal, leaders: make(map[int32]int32, len(t.Partitions)),
		}
		for _, p := range t.Partitions {
			topic.epoch, topic.leaders[p.Partition] = max(topic.epoch, p.LeaderEpoch), p.Leader
		}
		l.topics[name] = topic
	}
	return l, nil
}

// settings describes topics or groups. The result may lack some.
func (r *remote) settings(ctx context.Context, kind kmsg.ConfigResourceType, names []string) (map[string]kmsg.DescribeConfigsResponseResource, error) {
	all := map[string]kmsg.DescribeConfigsResponseResource{}
	for chunk := range slices.Chunk(names, topicsPerRequest) {
		request := kmsg.NewPtrDescribeConfigsRequest()
		for _, name := range chunk {
			request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kind, ResourceName: name})
		}
		response, err := ask[*kmsg.DescribeConfigsResponse](ctx, r, request)
		if err != nil {
			return nil, fmt.Errorf("read settings: %w", err)
		}
		for _, resource := range response.Resources {
			if slices.Contains(chunk, resource.ResourceName) {
				all[resource.ResourceName] = resource
			}
		}
	}
	return all, nil
}

// bounds returns the latest or the earliest offsets of topics. It leaves out the partitions that
// fail, so that one offline leader does not stop the rest.
func (r *remote) bounds(ctx context.Context, l listing, rows []*assignment.Topic, timestamp int64) map[assignment.Key]int64 {
	return r.namesakeBounds(ctx, l, filter(rows, l.matches), timestamp)
}

// namesakeBounds is bounds for the source's topics of the same names, whatever their ids.
func (r *remote) namesakeBounds(ctx context.Context, l listing, rows []*assignment.Topic, timestamp int64) map[assignment.Key]int64 {
	if len(rows) == 0 {
		return nil
	}
	request, ids := kmsg.NewPtrListOffsetsRequest(), map[string]uuid.UUID{}
	for _, row := range rows {
		ids[row.Name] = row.ID
		topic := kmsg.ListOffsetsRequestTopic{Topic: row.Name}
		for i := range l.topics[row.Name].partitions {
			p := kmsg.NewListOffsetsRequestTopicPartition()
			p.Partition, p.Timestamp = i, timestamp
			topic.Partitions = append(topic.Partitions, p)
		}
		request.Topics = append(request.Topics, topic)
	}
	response, _ := ask[*kmsg.ListOffsetsResponse](ctx, r, request)
	if response == nil {
		return nil
	}
	found := map[assignment.Key]int64{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 && p.Offset >= 0 {
				found[assignment.Key{Topic: ids[t.Topic], Partition: p.Partition}] = p.Offset
			}
		}
	}
	return found
}
