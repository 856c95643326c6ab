package api

// Metadata, key 3, v0-v13.
//
// Brokers are listed with their address on the client's listener, and include the controller and
// every leader. A partition without a leader has LEADER_NOT_AVAILABLE and still a leader epoch, so
// that clients discard older metadata. Leader epochs only grow, even when a topic is deleted and
// recreated. A leader without the client's listener gives LISTENER_NOT_FOUND from v6, and
// LEADER_NOT_AVAILABLE before. The top-level error code of v13 (KIP-1102) is always 0, as in Kafka.
//
// Deviations:
//   - A broker that has just started answers once it is unfenced, or 3 s after its start (Kafka
//     reads no request until it is unfenced). So does DescribeCluster.
//   - An auto-created topic is returned once its partitions are served (Kafka:
//     UNKNOWN_TOPIC_OR_PARTITION at first).
//   - If auto-creation fails, the error says why (Kafka: UNKNOWN_TOPIC_OR_PARTITION forever, even
//     for a colliding name).
//   - For 3 s after a partition has lost its leader, its assigned broker is named without an error,
//     and with the next epoch. That broker holds requests until it serves. DescribeTopicPartitions
//     shows no leader meanwhile.
//   - If a leader has stopped answering, franz-go is answered once its partitions are reassigned, or
//     4 s after the failure (Kafka: at once). It would not ask again for 5 s.
//   - For librdkafka, a crashed broker stays listed for 3 s after it is fenced.
//   - Replicas and ISR are the leader and brokers that can take over. They hold no copies.
//   - v0 lists an offline replica, as later versions do (Kafka: REPLICA_NOT_AVAILABLE).
//   - A topic with neither name nor id gets INVALID_REQUEST (Kafka: UNKNOWN_SERVER_ERROR).
//   - In v10 and v11, topics by id or without a name get INVALID_REQUEST as in Kafka, but the
//     response still lists the brokers.
//   - Up to v8, a partition with LEADER_NOT_AVAILABLE names a live broker as its leader (Kafka:
//     -1), because kafka-go would fail the write at once.

import (
	"context"
	"errors"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// metadataKnowsListeners is the first version whose clients know LISTENER_NOT_FOUND.
const metadataKnowsListeners int16 = 6

// metadataRetriesWithoutLeader is the first version whose clients all wait for a partition with the
// leader -1. kafka-go, which asks up to v8, ignores the partition's error code and fails the write
// at once. Kafka with replicas never shows -1 during a failover, but here a slow takeover does. So
// older versions name a broker, whose NOT_LEADER_OR_FOLLOWER makes the client try again. Newer
// versions keep -1, by which Kafka's tools find unavailable partitions.
const metadataRetriesWithoutLeader int16 = 9

// metadataCall is one Metadata request.
type metadataCall struct {
	*Handlers
	conn    *protocol.Conn
	request *kmsg.MetadataRequest
	brokers *clusterView
	client  clientProfile
}

func (h *Handlers) metadata(ctx context.Context, r *protocol.Request, request *kmsg.MetadataRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.MetadataResponse](request)
	h.awaitUnfenced(ctx)
	if err := countAnswer(ctx, r, h.metadataBytes(request)); err != nil {
		return nil, err
	}
	client := profileOf(r.Conn)
	if client.awaitsSuccessors {
		h.awaitSuccessors(ctx, r, request.Topics)
	}
	call := metadataCall{h, r.Conn, request, h.viewFor(r.Conn.Listener(), request.Version >= metadataKnowsListeners), client}
	cluster := h.Broker.ClusterID
	response.ClusterID, response.ControllerID, response.Brokers = &cluster, call.brokers.controller(), call.brokers.endpoints
	if client.listsCrashed {
		response.Brokers = h.withCrashed(r.Conn, response.Brokers)
	}
	switch {
	case request.Topics == nil:
		call.addAll(response)
	case !namesTopicsByItsVersion(request):
		refuseMetadata(request, response)
	default:
		call.addNamed(ctx, response)
	}
	if request.IncludeClusterAuthorizedOperations && request.Version >= 8 && request.Version <= 10 {
		response.AuthorizedOperations = h.clusterOperationsFor(r.Conn)
	}
	if request.IncludeTopicAuthorizedOperations {
		h.addTopicOperations(r.Conn, response)
	}
	return response, ctx.Err()
}

// fewTopicBytes is the estimate below which repeated names are not worth a look at all topics.
const fewTopicBytes = 1 << 20

// metadataBytes estimates the response size.
func (h *Handlers) metadataBytes(request *kmsg.MetadataRequest) int {
	snapshot := h.Catalog.Snapshot()
	named := rowBytes * len(request.Topics)
	for i := range request.Topics {
		topic, known := snapshot.ByID(request.Topics[i].TopicID)
		if !known {
			topic, known = snapshot.ByName(textOf(request.Topics[i].Topic))
		}
		if known {
			named += bytesOf(topic)
		}
	}
	if request.Topics != nil && named < fewTopicBytes {
		return named
	}
	all := rowBytes * len(request.Topics)
	for _, topic := range snapshot.Topics() {
		all += bytesOf(topic)
	}
	if request.Topics == nil {
		return all
	}
	return min(named, all) // each is reported once, however often it is named
}

func bytesOf(topic *catalog.Topic) int { return rowBytes*(1+int(topic.Partitions)) + len(topic.Name) }

// namesTopicsByItsVersion reports whether every topic is identified as the request version allows.
// The id field exists from v10, but is valid only from v12 (KIP-516).
func namesTopicsByItsVersion(request *kmsg.MetadataRequest) bool {
	for i := range request.Topics {
		topic := &request.Topics[i]
		if request.Version < 12 && (topic.Topic == nil || topic.TopicID != [16]byte{}) {
			return false
		}
	}
	return true
}

func refuseMetadata(request *kmsg.MetadataRequest, response *kmsg.MetadataResponse) {
	for _, wanted := range request.Topics {
		name := textOf(wanted.Topic)
		row := kmsg.NewMetadataResponseTopic()
		row.ErrorCode, row.Topic, row.TopicID = kerr.InvalidRequest.Code, &name, wanted.TopicID
		response.Topics = append(response.Topics, row)
	}
}

// addAll lists every topic that the client may describe.
func (c *metadataCall) addAll(response *kmsg.MetadataResponse) {
	topics := c.Catalog.Snapshot().Advertised().Topics()
	response.Topics = make([]kmsg.MetadataResponseTopic, 0, len(topics))
	for _, topic := range topics {
		if c.seesTopic(c.conn, topic.Name) {
			response.Topics = append(response.Topics, c.topic(topic))
		}
	}
}

// addNamed answers each topic once. As in Kafka, names are ignored if any topic is given by id.
func (c *metadataCall) addNamed(ctx context.Context, response *kmsg.MetadataResponse) {
	byID := false
	for i := range c.request.Topics {
		byID = byID || c.request.Topics[i].TopicID != [16]byte{}
	}
	response.Topics = make([]kmsg.MetadataResponseTopic, 0, len(c.request.Topics))
	client := requestDeadline{until: time.Now().Add(leaderWait)}
	ids, names := map[uuid.UUID]bool{}, map[string]bool{}
	for _, wanted := range c.request.Topics {
		switch {
		case byID && wanted.TopicID != [16]byte{} && !ids[wanted.TopicID]:
			ids[wanted.TopicID] = true
			response.Topics = append(response.Topics, c.topicByID(wanted.TopicID))
		case !byID && wanted.Topic == nil:
			row := kmsg.NewMetadataResponseTopic()
			row.ErrorCode, row.Topic = kerr.InvalidRequest.Code, new(string)
			response.Topics = append(response.Topics, row)
		case !byID && !names[*wanted.Topic]:
			names[*wanted.Topic] = true
			response.Topics = append(response.Topics, c.topicByName(ctx, client, *wanted.Topic))
		}
	}
}

func (c *metadataCall) topicByID(id uuid.UUID) kmsg.MetadataResponseTopic {
	topic, known := c.Catalog.Snapshot().Advertised().ByID(id)
	row := kmsg.NewMetadataResponseTopic()
	row.TopicID = id
	switch {
	case !known:
		row.ErrorCode = kerr.UnknownTopicID.Code
	case !c.mayTopic(c.conn, auth.Describe, topic.Name):
		row.ErrorCode = kerr.TopicAuthorizationFailed.Code // without the name: ids are no secret
	default:
		return c.topic(topic)
	}
	return row
}

func (c *metadataCall) topicByName(ctx context.Context, client requestDeadline, name string) kmsg.MetadataResponseTopic {
	if name == catalog.OffsetsTopic && !c.Config.Groups.OffsetsTopic {
		c.offsetsTopicHint.Do(func() {
			c.Logger.Warn().Str("topic", name).Msg("a client has asked for the topic of committed offsets, which is written only with kaas.offsets.topic.enable=true")
		})
	}
	topic, err := c.topicFor(c.conn, c.Catalog.Snapshot().Advertised(), auth.Describe, name)
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		topic, err = c.missingTopic(ctx, c.conn, client, name, c.request.AllowAutoTopicCreation)
	}
	if err == nil {
		return c.topic(topic)
	}
	row := kmsg.NewMetadataResponseTopic()
	row.ErrorCode, row.Topic, row.IsInternal = codeOf(err), &name, catalog.IsInternal(name)
	return row
}

// topic describes a topic without waiting for anything.
func (c *metadataCall) topic(topic *catalog.Topic) kmsg.MetadataResponseTopic {
	row := kmsg.NewMetadataResponseTopic()
	row.Topic, row.TopicID, row.IsInternal = &topic.Name, topic.ID, topic.Internal
	row.Partitions = make([]kmsg.MetadataResponseTopicPartition, topic.Partitions)
	leaderless := false
	for index := range topic.Partitions {
		partition := &row.Partitions[index]
		partition.Default()
		led := c.Cluster.Leader(topic, index)
		placed := c.brokers.placement(topic, index, c.brokers.predicted(led, c.client))
		partition.Partition, partition.ErrorCode = index, placed.code
		partition.Leader, partition.LeaderEpoch = placed.leader, placed.epoch
		if placed.code == kerr.LeaderNotAvailable.Code && c.request.Version < metadataRetriesWithoutLeader {
			partition.Leader = c.brokers.likelyLeader(placed)
		}
		partition.Replicas, partition.ISR, partition.OfflineReplicas = placed.replicas, placed.isr, placed.offline
		leaderless = leaderless || led.Leader == NoBroker
	}
	if leaderless && c.request.Topics != nil && c.Leaderless != nil {
		c.Leaderless(topic)
	}
	return row
}

// addTopicOperations adds the client's authorized operations to each topic that it may describe.
func (h *Handlers) addTopicOperations(conn *protocol.Conn, response *kmsg.MetadataResponse) {
	for i := range response.Topics {
		topic := &response.Topics[i]
		if topic.Topic != nil && topic.ErrorCode != kerr.TopicAuthorizationFailed.Code {
			topic.AuthorizedOperations = h.authorizedOperations(conn, auth.Topic, *topic.Topic)
		}
	}
}
