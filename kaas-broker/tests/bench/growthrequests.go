package main

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// requestOf builds a request about the items with these names.
type requestOf func(v *inventory, names []string) kmsg.Request

func readingRequests() []growthRow {
	return slices.Concat(
		[]growthRow{
			fixedRow(oneItem, "ApiVersions", &kmsg.ApiVersionsRequest{ClientSoftwareName: "bench", ClientSoftwareVersion: "1", NodeID: -1}),
			fixedRow(oneItem, "DescribeCluster", &kmsg.DescribeClusterRequest{EndpointType: 1}),
			fixedRow(allItems, "ListPartitionReassignments", &kmsg.ListPartitionReassignmentsRequest{TimeoutMillis: requestTimeoutMillis}),
			fixedRow(oneItem, "DescribeQuorum", &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{
				{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}},
			}}),
			fixedRow(oneItem, "UpdateFeatures without effect", &kmsg.UpdateFeaturesRequest{
				TimeoutMillis:  requestTimeoutMillis,
				FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: "group.version", MaxVersionLevel: 1, UpgradeType: 1}},
			}),
			refusedRow("UnregisterBroker of an unknown one", &kmsg.UnregisterBrokerRequest{BrokerID: 99}, kerr.BrokerIDNotRegistered),
			{name: "SaslHandshake, SaslAuthenticate", scope: oneItem, run: authenticate, onlyKaas: true},
			fixedRow(allItems, "ElectLeaders without names", &kmsg.ElectLeadersRequest{TimeoutMillis: requestTimeoutMillis}),
			fixedRow(allItems, "Metadata without names", &kmsg.MetadataRequest{}),
			fixedRow(allItems, "ListGroups", &kmsg.ListGroupsRequest{}),
			fixedRow(allItems, "ListTransactions", kmsg.NewPtrListTransactionsRequest()),
			fixedRow(allItems, "ListConfigResources", &kmsg.ListConfigResourcesRequest{}),
			fixedRow(allItems, "DescribeClientQuotas without a filter", &kmsg.DescribeClientQuotasRequest{}),
			fixedRow(allItems, "DescribeAcls without a filter", describeACLsOf(nil, nil)),
			requestRow(oneItem, "DescribeClientQuotas", describeQuotasOf),
			requestRow(oneItem, "DescribeAcls", describeACLsOf),
		},
		oneAndAll("DescribeUserScramCredentials", describeUsersOf),
		oneAndAll("Metadata", metadataOf),
		oneAndAll("DescribeTopicPartitions", describeTopicPartitionsOf),
		oneAndAll("DescribeConfigs", describeConfigsOf),
		oneAndAll("DescribeLogDirs", describeLogDirsOf),
		oneAndAll("DescribeProducers", describeProducersOf),
		oneAndAll("Fetch", fetchOf),
		oneAndAll("ListOffsets, latest", listOffsetsAt(-1)),
		oneAndAll("ListOffsets, by time", listOffsetsByNewTime),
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
			requestRow(oneItem, "InitProducerId", initProducerIDOf),
			newItemsRow(oneItem, "CreateAcls, DeleteAcls of one", createACLsOf, deleteACLsOf),
			newItemsRow(allItems, "CreateAcls, DeleteAcls of a tenth", createACLsOf, deleteACLsOf),
			newItemsRow(oneItem, "AlterUserScramCredentials, to create and to delete one", createUsersOf, deleteUsersOf),
			newItemsRow(allItems, "AlterUserScramCredentials, to create and to delete a tenth", createUsersOf, deleteUsersOf),
			newItemsRow(oneItem, "CreateTopics, DeleteTopics of one", createTopicsOf, deleteTopicsOf),
			newItemsRow(oneItem, "CreateTopics, CreatePartitions, DeleteTopics of one", createTopicsOf, createPartitionsOf, deleteTopicsOf),
			newItemsRow(allItems, "CreateTopics, CreatePartitions, DeleteTopics of a tenth", createTopicsOf, createPartitionsOf, deleteTopicsOf),
			{name: "AlterReplicaLogDirs without effect", scope: oneItem, run: moveToSameDirectory},
		},
		oneAndAll("AlterClientQuotas", alterQuotasOf),
		oneAndAll("AlterPartitionReassignments without effect", reassignmentsOf),
		oneAndAll("AlterConfigs", replaceConfigsOf),
		oneAndAll("WriteTxnMarkers", abortMarkersOf),
		oneAndAll("Produce", produceOf),
		oneAndAll("DeleteRecords without effect", deleteRecordsOf),
		oneAndAll("IncrementalAlterConfigs", alterConfigsOf),
	)
}

// requestRow asks about the first item or about all.
func requestRow(s scope, name string, build requestOf) growthRow {
	return growthRow{name: name, scope: s, run: func(ctx context.Context, v *inventory) error {
		return v.askEach(ctx, build(v, v.namesOf(s)))
	}}
}

func oneAndAll(name string, build requestOf) []growthRow {
	return []growthRow{requestRow(oneItem, name+" of one", build), requestRow(allItems, name+" of all", build)}
}

func fixedRow(s scope, name string, request kmsg.Request) growthRow {
	return requestRow(s, name, func(*inventory, []string) kmsg.Request { return request })
}

// refusedRow is for a request that cannot succeed twice.
func refusedRow(name string, request kmsg.Request, want error) growthRow {
	return growthRow{name: name, scope: oneItem, run: func(ctx context.Context, v *inventory) error {
		if _, err := v.ask(ctx, request); !errors.Is(err, want) {
			return cmp.Or(err, errors.New("the request was not refused"))
		}
		return nil
	}}
}

// newItemsRow sends requests about one new name, or about a tenth as many as there are items. The last
// request removes what the others have created.
func newItemsRow(s scope, name string, steps ...requestOf) growthRow {
	return growthRow{name: name, scope: s, run: func(ctx context.Context, v *inventory) error {
		names := make([]string, max(len(v.namesOf(s))/10, 1))
		for i := range names {
			names[i] = "new-" + v.unique()
		}
		return v.askEach(ctx, forEach(steps, func(build requestOf) kmsg.Request { return build(v, names) })...)
	}}
}

func (v *inventory) namesOf(s scope) []string {
	if s == oneItem {
		return v.names[:1]
	}
	return v.names
}

func (v *inventory) askEach(ctx context.Context, requests ...kmsg.Request) error {
	for _, request := range requests {
		if _, err := v.askUntilLoaded(ctx, request); err != nil {
			return err
		}
	}
	return nil
}

func authenticate(ctx context.Context, v *inventory) error {
	login := scram.Auth{User: v.names[0], Pass: inventoryPassword}
	client, err := kgo.NewClient(kgo.SeedBrokers(v.saslAddress), kgo.SASL(login.AsSha256Mechanism()))
	if err != nil {
		return err
	}
	defer client.Close()
	return client.Ping(ctx)
}

func moveToSameDirectory(ctx context.Context, v *inventory) error {
	described, err := v.ask(ctx, describeLogDirsOf(v, v.names[:1]))
	if err != nil {
		return err
	}
	return v.askEach(ctx, &kmsg.AlterReplicaLogDirsRequest{Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{
		Dir:    described.(*kmsg.DescribeLogDirsResponse).Dirs[0].Dir,
		Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: v.names[0], Partitions: partitionIndexes()}},
	}}})
}
