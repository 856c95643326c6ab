package operations

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

// request plays a line of a client. Package model describes the arguments of each.
type request struct {
	model.Line
	*site
	*client
	state *model.Cluster // before the line
}

var requests = map[string]func(*request) (output string, _ error){
	"produce": (*request).produce, "send": (*request).send, "stage": (*request).stage, "end": (*request).end,
	"commit": (*request).commit, "join": (*request).join, "leave": (*request).leave, "acknowledge": (*request).acknowledge,
	"delete-offsets": (*request).deleteOffsets, "reassign": (*request).reassign, "replace-config": (*request).replaceConfig,
	"inspect": (*request).inspect, "create": (*request).create, "reject": (*request).reject, "poll": (*request).poll, "replicate": (*request).replicate,
	"streams": (*request).streams,
}

func (r *request) admin() *client { return r.site.client(model.Admin) }

func (r *request) toGroup() route { return r.admin().coordinator(groupKey, r.Args[0]) }

func (r *request) commit() (string, error) {
	return "", tell(r.client, r.toGroup(), &kmsg.OffsetCommitRequest{
		Version: 8, Group: r.Args[0], Generation: -1,
		Topics: []kmsg.OffsetCommitRequestTopic{{Topic: r.Args[1], Partitions: []kmsg.OffsetCommitRequestTopicPartition{
			{Partition: int32(r.Number(2)), Offset: int64(r.Number(3)), LeaderEpoch: 0, Metadata: new("by " + r.Actor)},
		}}},
	})
}

func (r *request) join() (string, error) {
	member := &client{site: r.site, user: r.user, id: r.Args[3], conns: map[int32]*rawconn.Conn{}}
	defer member.close()
	group, topics := r.Args[0], r.Args[1:2]
	switch r.Args[2] {
	case "consumer":
		return "", tell(member, r.toGroup(), &kmsg.ConsumerGroupHeartbeatRequest{
			Version: 1, Group: group, MemberID: uuid.NewString(), RebalanceTimeoutMillis: 2e9, SubscribedTopicNames: topics,
			Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
		})
	case "share":
		return "", tell(member, r.toGroup(), &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: group, MemberID: uuid.NewString(), SubscribedTopicNames: topics})
	}
	_, err := r.joinClassic(member, "", nil)
	return "", err
}

// joinClassic makes the only member of a group, which assigns partitions of the line's topic to
// itself.
func (r *request) joinClassic(member *client, id string, partitions []int32) (*kmsg.JoinGroupResponse, error) {
	group, topics := r.Args[0], r.Args[1:2]
	join := &kmsg.JoinGroupRequest{
		Version: 5, Group: group, MemberID: id, SessionTimeoutMillis: 2e9, RebalanceTimeoutMillis: 10_000, ProtocolType: "consumer",
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: (&kmsg.ConsumerMemberMetadata{Topics: topics}).AppendTo(nil)}},
	}
	joined, err := ask[*kmsg.JoinGroupResponse](member, r.toGroup(), join)
	if errors.Is(err, kerr.MemberIDRequired) {
		join.MemberID = joined.MemberID
		joined, err = ask[*kmsg.JoinGroupResponse](member, r.toGroup(), join)
	}
	if err != nil {
		return nil, err
	}
	var assigned kmsg.ConsumerMemberAssignment
	if len(partitions) > 0 {
		assigned.Topics = []kmsg.ConsumerMemberAssignmentTopic{{Topic: topics[0], Partitions: partitions}}
	}
	assignment := kmsg.SyncGroupRequestGroupAssignment{MemberID: joined.MemberID, MemberAssignment: assigned.AppendTo(nil)}
	return joined, cmp.Or(
		tell(member, r.toGroup(), &kmsg.SyncGroupRequest{
			Version: 3, Group: group, Generation: joined.Generation, MemberID: joined.MemberID, GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{assignment},
		}),
		tell(member, r.toGroup(), &kmsg.HeartbeatRequest{Version: 3, Group: group, Generation: joined.Generation, MemberID: joined.MemberID}),
	)
}

// leave asks for the member's id, because the member may be one that a restore has brought back.
func (r *request) leave() (string, error) {
	group := r.Args[0]
	switch r.state.Groups[group].Protocol {
	case model.Streams:
		_, err := r.keepStreamsMembers(nil)
		return "", err
	case "consumer":
		described, err := ask[*kmsg.ConsumerGroupDescribeResponse](r.client, r.toGroup(), &kmsg.ConsumerGroupDescribeRequest{Groups: r.Args[:1]})
		if err != nil {
			return "", err
		}
		return "", tell(r.client, r.toGroup(), &kmsg.ConsumerGroupHeartbeatRequest{
			Version: 1, Group: group, MemberID: described.Groups[0].Members[0].MemberID, MemberEpoch: -1, RebalanceTimeoutMillis: -1,
		})
	case "share":
		described, err := ask[*kmsg.ShareGroupDescribeResponse](r.client, r.toGroup(), &kmsg.ShareGroupDescribeRequest{Version: 1, GroupIDs: r.Args[:1]})
		if err != nil {
			return "", err
		}
		return "", tell(r.client, r.toGroup(), &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: group, MemberID: described.Groups[0].Members[0].MemberID, MemberEpoch: -1})
	}
	described, err := ask[*kmsg.DescribeGroupsResponse](r.client, r.toGroup(), &kmsg.DescribeGroupsRequest{Version: 4, Groups: r.Args[:1]})
	if err != nil {
		return "", err
	}
	return "", tell(r.client, r.toGroup(), &kmsg.LeaveGroupRequest{Version: 2, Group: group, MemberID: described.Groups[0].Members[0].MemberID})
}

func (r *request) acknowledge() (string, error) { return r.decide(int32(r.Number(3)), kgo.AckAccept) }

// decide acknowledges records until it has that many, or none come.
func (r *request) decide(count int32, decision kgo.AckStatus) (output string, _ error) {
	id, partition, member := r.ids[r.Args[1]], int32(r.Number(2)), uuid.NewString()
	leader := r.admin().leader(r.Args[1], partition)
	for left, empty := count, 0; left > 0 && empty < 3; member = uuid.NewString() {
		fetched, err := ask[*kmsg.ShareFetchResponse](r.client, leader, &kmsg.ShareFetchRequest{
			Version: 2, GroupID: &r.Args[0], MemberID: &member, MaxWaitMillis: 500, MinBytes: 1, MaxBytes: 1 << 20, MaxRecords: left, ShareAcquireMode: 1,
			Topics: []kmsg.ShareFetchRequestTopic{{TopicID: id, Partitions: []kmsg.ShareFetchRequestTopicPartition{{Partition: partition}}}},
		})
		if err != nil {
			return output, err
		}
		outputBefore, leftBefore := output, left
		accepted := kmsg.ShareAcknowledgeRequestTopicPartition{Partition: partition}
		for _, row := range partitionsOf(fetched) {
			records, _, err := decode(&kmsg.FetchResponseTopicPartition{RecordBatches: row.Records}, 0, kgo.ReadUncommitted())
			if err != nil {
				return output, err
			}
			for _, acquired := range row.AcquiredRecords {
				accepted.AcknowledgementBatches = append(accepted.AcknowledgementBatches, kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{
					FirstOffset: acquired.FirstOffset, LastOffset: acquired.LastOffset, AcknowledgeTypes: []int8{int8(decision)},
				})
				for _, record := range records {
					if record.Offset >= acquired.FirstOffset && record.Offset <= acquired.LastOffset {
						output, left = output+fmt.Sprintf("%d=%s ", record.Offset, recordOf(record).Value), left-1
					}
				}
			}
		}
		closing := &kmsg.ShareAcknowledgeRequest{Version: 2, GroupID: &r.Args[0], MemberID: &member, ShareSessionEpoch: -1}
		if len(accepted.AcknowledgementBatches) == 0 {
			empty++
		} else {
			closing.Topics = []kmsg.ShareAcknowledgeRequestTopic{{TopicID: id, Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{accepted}}}
		}
		err = tell(r.client, leader, closing)
		if errors.Is(err, kerr.ShareSessionNotFound) { // the partition has moved, so fetch again
			output, left, empty = outputBefore, leftBefore, empty+1
		} else if err != nil {
			return output, err
		}
	}
	return output, nil
}

func partitionsOf(fetched *kmsg.ShareFetchResponse) (rows []kmsg.ShareFetchResponseTopicPartition) {
	for _, topic := range fetched.Topics {
		rows = append(rows, topic.Partitions...)
	}
	return rows
}

func (r *request) deleteOffsets() (string, error) {
	group, topic := r.Args[0], kmsg.OffsetDeleteRequestTopic{Topic: r.Args[1]}
	if g := r.state.Groups[group]; g != nil && g.Share {
		return "", tell(r.client, r.toGroup(), &kmsg.DeleteShareGroupOffsetsRequest{GroupID: group, Topics: []kmsg.DeleteShareGroupOffsetsRequestTopic{{Topic: topic.Topic}}})
	}
	for i := range partitionCount(r.state, topic.Topic) {
		topic.Partitions = append(topic.Partitions, kmsg.OffsetDeleteRequestTopicPartition{Partition: int32(i)})
	}
	return "", tell(r.client, r.toGroup(), &kmsg.OffsetDeleteRequest{Group: group, Topics: []kmsg.OffsetDeleteRequestTopic{topic}})
}

// partitionCount is 1 for a missing topic, so that a request still names it.
func partitionCount(c *model.Cluster, topic string) int {
	if t := c.Topics[topic]; t != nil {
		return len(t.Partitions)
	}
	return 1
}

func (r *request) replicate() (string, error) {
	topic := kmsg.AlterPartitionAssignmentsRequestTopic{Topic: r.Args[0]}
	for i := range partitionCount(r.state, topic.Topic) {
		topic.Partitions = append(topic.Partitions, kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: int32(i), Replicas: []int32{1, 2, 3}[:r.Number(1)]})
	}
	return "", tell(r.client, r.anyBroker, &kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: 30_000, Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{topic}})
}

func (r *request) reassign() (string, error) {
	topic, partition := r.Args[0], int32(r.Number(1))
	err := tell(r.client, r.anyBroker, &kmsg.AlterPartitionAssignmentsRequest{
		TimeoutMillis: 30_000, Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{
			{Partition: partition, Replicas: []int32{int32(r.Number(2))}},
		}}},
	})
	if err != nil {
		return "", err
	}
	elected := tell(r.client, r.anyBroker, &kmsg.ElectLeadersRequest{
		Version: 2, TimeoutMillis: 30_000, Topics: []kmsg.ElectLeadersRequestTopic{{Topic: topic, Partitions: []int32{partition}}},
	})
	if errors.Is(elected, kerr.ElectionNotNeeded) {
		elected = nil
	}
	return "", cmp.Or(elected, tell(r.client, r.anyBroker, &kmsg.ListPartitionReassignmentsRequest{TimeoutMillis: 30_000}))
}

// create asks a broker that forwards the request, and so must learn its outcome also from the next controller.
func (r *request) create() (string, error) {
	return "", tell(r.client, toNode(int32(r.Controller()%r.Size()+1)), &kmsg.CreateTopicsRequest{
		Version: 7, TimeoutMillis: 30_000, Topics: []kmsg.CreateTopicsRequestTopic{{Topic: r.Args[0], NumPartitions: 1, ReplicationFactor: 1}},
	})
}

func (r *request) replaceConfig() (string, error) {
	resource := kmsg.AlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: r.Args[0]}
	for _, pair := range r.Args[1:] {
		key, value, _ := strings.Cut(pair, "=")
		resource.Configs = append(resource.Configs, kmsg.AlterConfigsRequestResourceConfig{Name: key, Value: &value})
	}
	return "", tell(r.client, r.anyBroker, &kmsg.AlterConfigsRequest{Version: 2, Resources: []kmsg.AlterConfigsRequestResource{resource}})
}

func (r *request) inspect() (string, error) {
	topic, index := r.Args[0], int32(r.Number(1))
	described, err := ask[*kmsg.DescribeTopicPartitionsResponse](r.client, r.anyBroker,
		&kmsg.DescribeTopicPartitionsRequest{Topics: []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: topic}}, ResponsePartitionLimit: 100})
	if err != nil {
		return "", err
	}
	if int(index) >= len(described.Topics[0].Partitions) {
		return "", kerr.UnknownTopicOrPartition
	}
	epoch := kmsg.OffsetForLeaderEpochRequestTopicPartition{Partition: index, CurrentLeaderEpoch: -1, LeaderEpoch: described.Topics[0].Partitions[index].LeaderEpoch}
	ends, err := ask[*kmsg.OffsetForLeaderEpochResponse](r.client, r.leader(topic, index), &kmsg.OffsetForLeaderEpochRequest{
		Version: 4, ReplicaID: -1, Topics: []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: topic, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{epoch}}},
	})
	if err != nil {
		return "", err
	}
	producers, err := ask[*kmsg.DescribeProducersResponse](r.client, r.leader(topic, index),
		&kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{{Topic: topic, Partitions: []int32{index}}}})
	if err != nil {
		return "", err
	}
	if err := tell(r.client, r.anyBroker, &kmsg.ListConfigResourcesRequest{Version: 1}); err != nil {
		return "", err
	}
	metadataLog := kmsg.DescribeQuorumRequestTopic{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}
	if err := tell(r.client, r.anyBroker, &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{metadataLog}}); err != nil {
		return "", err
	}
	open := 0
	for _, p := range producers.Topics[0].Partitions[0].ActiveProducers {
		if p.CurrentTxnStartOffset >= 0 {
			open++
		}
	}
	return fmt.Sprintf("the epoch ends at %d; %d open transactions", ends.Topics[0].Partitions[0].EndOffset, open),
		tell(r.client, r.anyBroker, &kmsg.DescribeClusterRequest{})
}

// restart is an event of the environment: restart NODE stop|kill|power-off
func (w *world) restart(l model.Line) {
	switch p := w.here.Process(l.Number(0)); l.Args[1] {
	case "stop":
		_ = p.Stop() // the cluster reports an error
	case "kill":
		p.Kill()
	default:
		p.PowerOff()
	}
	time.Sleep(time.Second)
	w.start()
}
