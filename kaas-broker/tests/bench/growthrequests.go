package main

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// requestOf builds a request about the items with these names.
type requestOf func(v *inventory, names []string) kmsg.Request

func readingRequests() []growthRow {
	return slices.Concat(
		[]growthRow{
			fixedRow(oneItem, "ApiVersions", &kmsg.ApiVersionsRequest{ClientSoftwareName: "bench", ClientSoftwareVersion: "1", NodeID: -1}),
			fixedRow(oneItem, "DescribeCluster", &kmsg.DescribeClusterRequest{EndpointType: 1}),
			fixedRow(allItems, "ListPartitionReassignments", &kmsg.ListPartitionReassignmentsRequest{TimeoutMillis: requestTimeoutMillis}),
			fixedRow(oneItem, "DescribeUserScramCredentials", &kmsg.DescribeUserSCRAMCredentialsRequest{}),
			fixedRow(allItems, "Metadata without names", &kmsg.MetadataRequest{}),
			fixedRow(allItems, "ListGroups", &kmsg.ListGroupsRequest{}),
			fixedRow(allItems, "ListTransactions", kmsg.NewPtrListTransactionsRequest()),
			fixedRow(allItems, "ListConfigResources", &kmsg.ListConfigResourcesRequest{}),
			fixedRow(allItems, "DescribeClientQuotas without a filter", &kmsg.DescribeClientQuotasRequest{}),
			fixedRow(allItems, "DescribeAcls without a filter", describeACLsOf(nil, nil)),
			requestRow(oneItem, "DescribeClientQuotas", describeQuotasOf),
			requestRow(oneItem, "DescribeAcls", describeACLsOf),
		},
		oneAndAll("Metadata", metadataOf),
		oneAndAll("DescribeTopicPartitions", describeTopicPartitionsOf),
		oneAndAll("DescribeConfigs", describeConfigsOf),
		oneAndAll("DescribeLogDirs", describeLogDirsOf),
		oneAndAll("DescribeProducers", describeProducersOf),
		oneAndAll("Fetch", fetchOf),
		oneAndAll("ListOffsets, latest", listOffsetsAt(-1)),
		oneAndAll("ListOffsets, by time", listOffsetsAt(1)),
		oneAndAll("ListOffsets, largest timestamp", listOffsetsAt(-3)),
		oneAndAll("OffsetForLeaderEpoch", offsetForLeaderEpochOf),
		oneAndAll("FindCoordinator", findCoordinatorOf),
		oneAndAll("OffsetFetch", offsetFetchOf),
		oneAndAll("DescribeGroups", func(_ *inventory, names []string) kmsg.Request { return &kmsg.DescribeGroupsRequest{Groups: names} }),
		oneAndAll("DescribeTransactions", func(_ *inventory, names []string) kmsg.Request {
			return &kmsg.DescribeTransactionsRequest{TransactionalIDs: names}
		}),
	)
}

func changingRequests() []growthRow {
	return slices.Concat(
		[]growthRow{
			requestRow(oneItem, "OffsetCommit", offsetCommitOf),
			requestRow(oneItem, "InitProducerId", initProducerIDOf),
			requestRow(oneItem, "AlterClientQuotas", alterQuotasOf),
			newItemRow("CreateAcls, DeleteAcls", createACLsOf, deleteACLsOf),
			newItemRow("CreateTopics, DeleteTopics", createTopicsOf, deleteTopicsOf),
			{name: "JoinGroup, SyncGroup, Heartbeat, LeaveGroup, DeleteGroups", scope: oneItem, run: joinAndLeave},
			{name: "ConsumerGroupHeartbeat, ConsumerGroupDescribe", scope: oneItem, run: joinAndLeaveAsConsumer},
		},
		oneAndAll("Produce", produceOf),
		oneAndAll("DeleteRecords without effect", deleteRecordsOf),
		oneAndAll("IncrementalAlterConfigs", alterConfigsOf),
	)
}

// requestRow asks about the first item or about all.
func requestRow(s scope, name string, build requestOf) growthRow {
	return growthRow{name: name, scope: s, run: func(ctx context.Context, v *inventory) error {
		names := v.names
		if s == oneItem {
			names = names[:1]
		}
		return v.askEach(ctx, build(v, names))
	}}
}

func oneAndAll(name string, build requestOf) []growthRow {
	return []growthRow{requestRow(oneItem, name+" of one", build), requestRow(allItems, name+" of all", build)}
}

func fixedRow(s scope, name string, request kmsg.Request) growthRow {
	return requestRow(s, name, func(*inventory, []string) kmsg.Request { return request })
}

// newItemRow creates something with a new name, and removes it.
func newItemRow(name string, create, remove requestOf) growthRow {
	return growthRow{name: name, scope: oneItem, run: func(ctx context.Context, v *inventory) error {
		names := []string{"new-" + v.unique()}
		return v.askEach(ctx, create(v, names), remove(v, names))
	}}
}

func (v *inventory) askEach(ctx context.Context, requests ...kmsg.Request) error {
	for _, request := range requests {
		if _, err := v.ask(ctx, request); err != nil {
			return err
		}
	}
	return nil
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

func joinAndLeaveAsConsumer(ctx context.Context, v *inventory) error {
	group := "new-" + v.unique()
	return v.askEach(ctx,
		&kmsg.ConsumerGroupHeartbeatRequest{
			Group: group, MemberID: "member", RebalanceTimeoutMillis: requestTimeoutMillis, SubscribedTopicNames: v.names[:1],
			Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
		},
		&kmsg.ConsumerGroupDescribeRequest{Groups: []string{group}},
		&kmsg.ConsumerGroupHeartbeatRequest{Group: group, MemberID: "member", MemberEpoch: -1, RebalanceTimeoutMillis: -1},
		&kmsg.DeleteGroupsRequest{Groups: []string{group}})
}
