package main

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// groupRequests are the conversations of group members and transactional producers.
func groupRequests() []growthRow {
	return slices.Concat(
		[]growthRow{
			requestRow(oneItem, "OffsetCommit", offsetCommitOf),
			{name: "JoinGroup, SyncGroup, Heartbeat, LeaveGroup, DeleteGroups", scope: oneItem, run: joinAndLeave},
			{name: "ShareGroupHeartbeat, ShareGroupDescribe, ShareFetch, ShareAcknowledge", scope: oneItem, run: joinAndLeaveShareGroup},
			{name: "StreamsGroupHeartbeat, StreamsGroupDescribe", scope: oneItem, run: joinAndLeaveStreamsGroup},
		},
		conversations("ConsumerGroupHeartbeat, ConsumerGroupDescribe", joinAndLeaveAsConsumer),
		conversations("OffsetCommit, OffsetDelete", commitAndDeleteOffsets),
		conversations("AlterShareGroupOffsets, DescribeShareGroupOffsets, DeleteShareGroupOffsets", setAndDeleteShareOffsets),
		conversations("AddPartitionsToTxn, AddOffsetsToTxn, TxnOffsetCommit, EndTxn", commitTransaction),
	)
}

// conversations are about one topic, and about all.
func conversations(name string, talk func(ctx context.Context, v *inventory, topics []string) error) []growthRow {
	row := func(s scope, suffix string) growthRow {
		return growthRow{name: name + suffix, scope: s, run: func(ctx context.Context, v *inventory) error { return talk(ctx, v, v.namesOf(s)) }}
	}
	return []growthRow{row(oneItem, " of one"), row(allItems, " of all")}
}

func joinAndLeave(ctx context.Context, v *inventory) error {
	group := "new-" + v.unique()
	subscription := kmsg.ConsumerMemberMetadata{Topics: v.names[:1]}
	join := &kmsg.JoinGroupRequest{
		Group: group, SessionTimeoutMillis: requestTimeoutMillis, RebalanceTimeoutMillis: requestTimeoutMillis, ProtocolType: "consumer",
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription.AppendTo(nil)}},
	}
	response, err := v.ask(ctx, join)
	if errors.Is(err, kerr.MemberIDRequired) {
		join.MemberID = response.(*kmsg.JoinGroupResponse).MemberID
		response, err = v.ask(ctx, join)
	}
	if err != nil {
		return err
	}
	generation := response.(*kmsg.JoinGroupResponse).Generation
	return v.askEach(ctx,
		&kmsg.SyncGroupRequest{Group: group, Generation: generation, MemberID: join.MemberID, ProtocolType: &join.ProtocolType, Protocol: new("range")},
		&kmsg.HeartbeatRequest{Group: group, Generation: generation, MemberID: join.MemberID},
		&kmsg.LeaveGroupRequest{Group: group, Members: []kmsg.LeaveGroupRequestMember{{MemberID: join.MemberID}}},
		&kmsg.DeleteGroupsRequest{Groups: []string{group}})
}

func joinAndLeaveAsConsumer(ctx context.Context, v *inventory, topics []string) error {
	group := "new-" + v.unique()
	return v.askEach(ctx,
		&kmsg.ConsumerGroupHeartbeatRequest{
			Group: group, MemberID: "member", RebalanceTimeoutMillis: requestTimeoutMillis, SubscribedTopicNames: topics,
			Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
		},
		&kmsg.ConsumerGroupDescribeRequest{Groups: []string{group}},
		&kmsg.ConsumerGroupHeartbeatRequest{Group: group, MemberID: "member", MemberEpoch: -1, RebalanceTimeoutMillis: -1},
		&kmsg.DeleteGroupsRequest{Groups: []string{group}})
}

// joinAndLeaveShareGroup gets no records, because a new share group starts at the end of its partitions.
func joinAndLeaveShareGroup(ctx context.Context, v *inventory) error {
	const group, member = "share", "AAAAAAAAAAAAAAAAAAAAAQ"
	topics := []kmsg.ShareFetchRequestTopic{{TopicID: v.ids[v.names[0]], Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}}}
	return v.askEach(ctx,
		&kmsg.ShareGroupHeartbeatRequest{GroupID: group, MemberID: member, SubscribedTopicNames: v.names[:1]},
		&kmsg.ShareGroupDescribeRequest{GroupIDs: []string{group}},
		&kmsg.ShareFetchRequest{GroupID: new(group), MemberID: new(member), MaxBytes: 1 << 20, MaxRecords: 1, BatchSize: 1, Topics: topics},
		&kmsg.ShareAcknowledgeRequest{GroupID: new(group), MemberID: new(member), ShareSessionEpoch: -1},
		&kmsg.ShareGroupHeartbeatRequest{GroupID: group, MemberID: member, MemberEpoch: -1})
}

func joinAndLeaveStreamsGroup(ctx context.Context, v *inventory) error {
	join := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	join.Group, join.MemberID, join.ProcessID, join.RebalanceTimeoutMillis = "new-"+v.unique(), "member", new("process"), requestTimeoutMillis
	join.ActiveTasks, join.StandbyTasks, join.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
	join.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{
		{SubtopologyID: "0", SourceTopics: v.names[:1]},
	}}
	leave := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	leave.Group, leave.MemberID, leave.MemberEpoch = join.Group, join.MemberID, -1
	groups := []string{join.Group}
	return v.askEach(ctx, join, &kmsg.StreamsGroupDescribeRequest{Groups: groups}, leave, &kmsg.DeleteGroupsRequest{Groups: groups})
}

func commitAndDeleteOffsets(ctx context.Context, v *inventory, topics []string) error {
	commit := offsetCommitOf(v, topics).(*kmsg.OffsetCommitRequest)
	commit.Group = "offsets"
	partitions := forEach(partitionIndexes(), func(i int32) kmsg.OffsetDeleteRequestTopicPartition {
		return kmsg.OffsetDeleteRequestTopicPartition{Partition: i}
	})
	return v.askEach(ctx, commit, &kmsg.OffsetDeleteRequest{Group: commit.Group, Topics: forEach(topics, func(name string) kmsg.OffsetDeleteRequestTopic {
		return kmsg.OffsetDeleteRequestTopic{Topic: name, Partitions: partitions}
	})})
}

func setAndDeleteShareOffsets(ctx context.Context, v *inventory, topics []string) error {
	const group = "share-offsets"
	return v.askEach(ctx,
		&kmsg.AlterShareGroupOffsetsRequest{GroupID: group, Topics: forEach(topics, func(name string) kmsg.AlterShareGroupOffsetsRequestTopic {
			return kmsg.AlterShareGroupOffsetsRequestTopic{Topic: name, Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{}}}
		})},
		&kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: group}}},
		&kmsg.DeleteShareGroupOffsetsRequest{GroupID: group, Topics: forEach(topics, func(name string) kmsg.DeleteShareGroupOffsetsRequestTopic {
			return kmsg.DeleteShareGroupOffsetsRequestTopic{Topic: name}
		})})
}

// commitTransaction commits one offset, and writes a marker into each partition.
func commitTransaction(ctx context.Context, v *inventory, topics []string) error {
	name := topics[0]
	response, err := v.askUntilLoaded(ctx, initProducerIDOf(v, topics))
	if err != nil {
		return err
	}
	producer := response.(*kmsg.InitProducerIDResponse)
	id, epoch := producer.ProducerID, producer.ProducerEpoch
	return v.askEach(ctx,
		&kmsg.AddPartitionsToTxnRequest{
			TransactionalID: name, ProducerID: id, ProducerEpoch: epoch,
			Topics: forEach(topics, func(topic string) kmsg.AddPartitionsToTxnRequestTopic {
				return kmsg.AddPartitionsToTxnRequestTopic{Topic: topic, Partitions: partitionIndexes()}
			}),
		},
		&kmsg.AddOffsetsToTxnRequest{TransactionalID: name, ProducerID: id, ProducerEpoch: epoch, Group: name},
		&kmsg.TxnOffsetCommitRequest{
			TransactionalID: name, Group: name, ProducerID: id, ProducerEpoch: epoch, Generation: -1,
			Topics: []kmsg.TxnOffsetCommitRequestTopic{
				{Topic: name, TopicID: v.ids[name], Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{LeaderEpoch: -1}}},
			},
		},
		&kmsg.EndTxnRequest{TransactionalID: name, ProducerID: id, ProducerEpoch: epoch, Commit: true})
}
