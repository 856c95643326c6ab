package api

// DescribeQuorum, key 55, v0-v2 (KIP-595, KIP-836, KIP-853).
//
// kaas has no metadata log. One active controller decides, and any broker can succeed it. So the
// voters are the live brokers, the epoch is the controller epoch, and offsets are generations of
// the partition assignment.
//
// Deviations:
//   - A lagging broker has no last-caught-up time.
//   - Voters have no directory IDs, and their endpoints are those of the client's listener (Kafka:
//     the controller listener).

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// metadataTopic is the name of Kafka's metadata log, which has one partition.
const metadataTopic = "__cluster_metadata"

func (h *Handlers) describeQuorum(ctx context.Context, r *protocol.Request, request *kmsg.DescribeQuorumRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.DescribeQuorumResponse](request)
	if !h.mayCluster(r.Conn, auth.Describe) {
		response.ErrorCode, response.ErrorMessage = plainly(kerr.ClusterAuthorizationFailed)
		return response, nil
	}
	response.ErrorMessage = new(string)
	asksOnlyForIt := len(request.Topics) == 1 && request.Topics[0].Topic == metadataTopic &&
		len(request.Topics[0].Partitions) == 1 && request.Topics[0].Partitions[0].Partition == 0
	var quorum active.Quorum
	if asksOnlyForIt {
		var err error
		if quorum, err = h.ActiveController.Quorum(); err != nil {
			response.ErrorCode, response.ErrorMessage = plainly(err)
			return response, nil
		}
		response.Nodes = h.quorumNodes(quorum, r.Conn.Listener())
	}
	for _, asked := range request.Topics {
		topic := kmsg.NewDescribeQuorumResponseTopic()
		topic.Topic = asked.Topic
		for _, partition := range asked.Partitions {
			row := kmsg.NewDescribeQuorumResponseTopicPartition()
			row.Partition, row.ErrorMessage = partition.Partition, new(string)
			if asksOnlyForIt {
				describeFollowers(&row, quorum)
			} else {
				row.ErrorCode, row.ErrorMessage = plainly(kerr.UnknownTopicOrPartition)
			}
			topic.Partitions = append(topic.Partitions, row)
		}
		response.Topics = append(response.Topics, topic)
	}
	return response, nil
}

func describeFollowers(row *kmsg.DescribeQuorumResponseTopicPartition, quorum active.Quorum) {
	row.LeaderID, row.LeaderEpoch, row.HighWatermark = quorum.Leader, quorum.Decided.Epoch, quorum.Decided.Generation
	for _, follower := range quorum.Followers {
		voter := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
		voter.ReplicaID, voter.LogEndOffset = follower.Node, follower.Applied.Generation
		voter.LastFetchTimestamp, voter.LastCaughtUpTimestamp = follower.Heard.UnixMilli(), unknownTime
		if follower.Node == quorum.Leader {
			voter.LogEndOffset, voter.LastFetchTimestamp = quorum.Decided.Generation, time.Now().UnixMilli()
		}
		if voter.LogEndOffset == quorum.Decided.Generation {
			voter.LastCaughtUpTimestamp = voter.LastFetchTimestamp
		}
		row.CurrentVoters = append(row.CurrentVoters, voter)
	}
}

// quorumNodes lists the endpoints of the voters that have the listener.
func (h *Handlers) quorumNodes(quorum active.Quorum, listener string) []kmsg.DescribeQuorumResponseNode {
	var nodes []kmsg.DescribeQuorumResponseNode
	for _, follower := range quorum.Followers {
		if at, reached := h.endpointOf(follower.Node, listener); reached {
			nodes = append(nodes, kmsg.DescribeQuorumResponseNode{
				NodeID:    follower.Node,
				Listeners: []kmsg.DescribeQuorumResponseNodeListener{{Name: listener, Host: at.Host, Port: uint16(at.Port)}},
			})
		}
	}
	return nodes
}

// unknownTime stands for an unknown timestamp.
const unknownTime int64 = -1
