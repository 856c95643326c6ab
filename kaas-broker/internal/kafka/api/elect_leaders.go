package api

// ElectLeaders, key 43, v0-v2 (KIP-183, KIP-460).
//
// The leader is always the first replica of its partition, so either no election is needed, or no
// broker can lead at the moment. A request for all topics returns each topic with its leaderless
// partitions.
//
// Deviations: none.

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// What kind of leader a client wants (Kafka's ElectionType).
const (
	electPreferred int8 = 0
	electUnclean   int8 = 1
)

func (h *Handlers) electLeaders(ctx context.Context, r *protocol.Request, request *kmsg.ElectLeadersRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.ElectLeadersResponse](request)
	var refused error
	switch {
	case !h.mayCluster(r.Conn, auth.Alter):
		refused = kerr.ClusterAuthorizationFailed
	case request.ElectionType != electPreferred && request.ElectionType != electUnclean:
		refused = refuse(kerr.InvalidRequest, "unknown election type %d", request.ElectionType)
	}
	response.ErrorCode = codeOf(refused)

	snapshot := h.Catalog.Snapshot()
	if request.Topics == nil && refused == nil {
		for _, topic := range snapshot.Topics() {
			response.Topics = append(response.Topics, h.electAll(ctx, snapshot, topic, request.ElectionType))
		}
	}
	for _, asked := range request.Topics {
		topic := kmsg.NewElectLeadersResponseTopic()
		topic.Topic = asked.Topic
		for _, partition := range asked.Partitions {
			err := refused
			if err == nil {
				err = h.electLeader(snapshot, asked.Topic, partition, request.ElectionType)
			}
			row := kmsg.NewElectLeadersResponseTopicPartition()
			row.Partition = partition
			row.ErrorCode, row.ErrorMessage = h.refusalOf(ctx, "topic "+asked.Topic, err)
			topic.Partitions = append(topic.Partitions, row)
		}
		response.Topics = append(response.Topics, topic)
	}
	return response, nil
}

// electAll tells of those partitions of a topic that need a leader.
func (h *Handlers) electAll(ctx context.Context, snapshot *catalog.Snapshot, topic *catalog.Topic, kind int8) kmsg.ElectLeadersResponseTopic {
	topicResult := kmsg.NewElectLeadersResponseTopic()
	topicResult.Topic = topic.Name
	for _, partition := range everyPartition(topic) {
		err := h.electLeader(snapshot, topic.Name, partition, kind)
		if errors.Is(err, kerr.ElectionNotNeeded) {
			continue
		}
		row := kmsg.NewElectLeadersResponseTopicPartition()
		row.Partition = partition
		row.ErrorCode, row.ErrorMessage = h.refusalOf(ctx, "topic "+topic.Name, err)
		topicResult.Partitions = append(topicResult.Partitions, row)
	}
	return topicResult
}

// electLeader says why there is no election.
func (h *Handlers) electLeader(snapshot *catalog.Snapshot, name string, partition int32, kind int8) error {
	topic, err := FindPartition(snapshot, name, partition)
	switch {
	case err != nil:
		return err
	case h.Cluster.Leader(topic, partition).Leader != NoBroker:
		return kerr.ElectionNotNeeded
	case kind == electUnclean:
		return kerr.EligibleLeadersNotAvailable
	default:
		return kerr.PreferredLeaderNotAvailable
	}
}

// FindPartition finds the topic of a partition that an administrator names.
func FindPartition(snapshot *catalog.Snapshot, name string, partition int32) (*catalog.Topic, error) {
	topic, known := snapshot.ByName(name)
	if !known {
		return nil, refuse(kerr.UnknownTopicOrPartition, "there is no topic %s", name)
	}
	if !topic.HasPartition(partition) {
		return nil, refuse(kerr.UnknownTopicOrPartition, "topic %s has no partition %d", name, partition)
	}
	return topic, nil
}
