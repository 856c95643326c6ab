package api_test

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
)

const onCluster = " CLUSTER " + auth.ClusterName

func needs(all ...need) []need { return all }

// orElse is a need whose lack is answered with a code.
func orElse(code int16, ways ...string) need { return need{ways: ways, without: code} }

// orHide is a need without which the answer does not name something.
func orHide(name string, ways ...string) need { return need{ways: ways, hidden: name} }

// everyAccess says for each API what its requests ask for (KafkaApis and ControllerApis in 3.7).
// None of them changes what another one finds. There are the topic orders, the group readers with
// an offset of it, and the transaction payments with one partition of it.
func everyAccess(t *testing.T, b *bench) []access {
	t.Helper()
	topic := b.topic("orders", 2)
	expectCode(t, "commit", b.commit(commitOf(9, "readers", "orders", 0, 1)), nil)
	payments := b.writer("payments")
	payments.add(3, "orders", 0)
	stranger := &writer{b: b, name: "payments", id: payments.id + 1000}
	return slices.Concat(accessToRecords(t, stranger, topic.ID), accessToGroups(), accessToShareGroups(t, b), accessToStreamsGroups(t, b),
		accessToTransactions(stranger), accessToTopics(), accessToCluster())
}

func accessToRecords(t *testing.T, stranger *writer, id [16]byte) []access {
	everyTopic, partitions := metadataRequest(12), kmsg.NewPtrDescribeTopicPartitionsRequest()
	everyTopic.Topics = nil
	created := metadataRequest(12, "no!topic")
	created.AllowAutoTopicCreation = true
	byID := metadataRequest(12)
	byID.Topics = []kmsg.MetadataRequestTopic{{TopicID: id}}
	named := kmsg.NewPtrDescribeTopicPartitionsRequest()
	named.Topics = []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: "orders"}}
	orders, _ := stranger.b.catalog.Snapshot().ByName("orders")
	producers := kmsg.NewPtrDescribeProducersRequest()
	producers.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: "orders", Partitions: []int32{0}}}
	return []access{
		{"", produceRequest(10, -1, "orders", 0, records(t, "a")), needs(orElse(29, "WRITE TOPIC orders"))},
		{"by id", produceByID(-1, id, 0, records(t, "a")), needs(orElse(29, "WRITE TOPIC orders"))},
		{"in a transaction", stranger.produceRequest("orders", "a"), needs(orElse(53, "WRITE TRANSACTIONAL_ID payments"), orElse(29, "WRITE TOPIC orders"))},
		{"by name", fetchRequest(12, orders, 0, 0), needs(orElse(29, "READ TOPIC orders"))},
		{"by id", fetchRequest(16, orders, 0, 0), needs(orElse(29, "READ TOPIC orders"))},
		{"", listRequest(8, "orders", 0, -1), needs(orElse(29, "DESCRIBE TOPIC orders"))},
		{"of the tiered offset", listRequest(11, "orders", 0, -5), needs(orElse(29, "DESCRIBE TOPIC orders"))},
		{"", epochRequest(4, "orders", -1, 0), needs(orElse(29, "CLUSTER_ACTION"+onCluster, "DESCRIBE TOPIC orders"))},
		{"", deleteRequest("orders", 0, 0), needs(orElse(29, "DELETE TOPIC orders"))},
		{"", producers, needs(orElse(29, "READ TOPIC orders"))},
		{"by name", metadataRequest(12, "orders"), needs(orElse(29, "DESCRIBE TOPIC orders"))},
		{"by id", byID, needs(orElse(29, "DESCRIBE TOPIC orders"))},
		{"of all", everyTopic, needs(orHide("orders", "DESCRIBE TOPIC orders"))},
		{"to create", created, needs(orElse(29, "DESCRIBE TOPIC no!topic"), orElse(29, "CREATE"+onCluster, "CREATE TOPIC no!topic"))},
		{"by name", named, needs(orElse(29, "DESCRIBE TOPIC orders"))},
		{"of all", partitions, needs(orHide("orders", "DESCRIBE TOPIC orders"))},
	}
}

func accessToGroups() []access {
	join := joinOf(9, "")
	join.Group = "joiners"
	sync, beat, leave := kmsg.NewPtrSyncGroupRequest(), kmsg.NewPtrHeartbeatRequest(), kmsg.NewPtrLeaveGroupRequest()
	sync.Version, sync.Group, sync.ProtocolType, sync.Protocol = 5, "joiners", new("consumer"), new("range")
	beat.Version, beat.Group, leave.Version, leave.Group = 4, "joiners", 2, "joiners"
	someOffsets, allOffsets := kmsg.NewPtrOffsetFetchRequest(), kmsg.NewPtrOffsetFetchRequest()
	someOffsets.Version, allOffsets.Version = 9, 9
	wanted := kmsg.NewOffsetFetchRequestGroup()
	wanted.Group = "readers"
	allOffsets.Groups = []kmsg.OffsetFetchRequestGroup{wanted}
	wanted.Topics = []kmsg.OffsetFetchRequestGroupTopic{{Topic: "orders", Partitions: []int32{0}}}
	someOffsets.Groups = []kmsg.OffsetFetchRequestGroup{wanted}
	find, deleted, list := kmsg.NewPtrFindCoordinatorRequest(), kmsg.NewPtrOffsetDeleteRequest(), kmsg.NewPtrListGroupsRequest()
	find.Version, find.CoordinatorKeys, list.Version = 4, []string{"readers"}, 4
	deleted.Group, deleted.Topics = "readers", []kmsg.OffsetDeleteRequestTopic{{Topic: "orders", Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{Partition: 1}}}}
	return []access{
		{"of a group", find, needs(orElse(30, "DESCRIBE GROUP readers"))},
		{"", join, needs(orElse(30, "READ GROUP joiners"))},
		{"", sync, needs(orElse(30, "READ GROUP joiners"))},
		{"", beat, needs(orElse(30, "READ GROUP joiners"))},
		{"", leave, needs(orElse(30, "READ GROUP joiners"))},
		{"", commitOf(9, "readers", "orders", 0, 1), needs(orElse(30, "READ GROUP readers"), orElse(29, "READ TOPIC orders"))},
		{"of some topics", someOffsets, needs(orElse(30, "DESCRIBE GROUP readers"), orElse(29, "DESCRIBE TOPIC orders"))},
		{"of all topics", allOffsets, needs(orElse(30, "DESCRIBE GROUP readers"), orHide("orders", "DESCRIBE TOPIC orders"))},
		{"", &kmsg.DescribeGroupsRequest{Version: 5, Groups: []string{"readers"}}, needs(orElse(30, "DESCRIBE GROUP readers"))},
		{"", &kmsg.ConsumerGroupDescribeRequest{Version: 1, Groups: []string{"readers"}}, needs(orElse(30, "DESCRIBE GROUP readers"))},
		{
			"", &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: "joiners", MemberID: "m", MemberEpoch: 1, SubscribedTopicNames: []string{"orders"}},
			needs(orElse(30, "READ GROUP joiners"), orElse(29, "DESCRIBE TOPIC orders")),
		},
		// TestShareFetchNeedsReadOnGroupAndTopic covers the topic, which is checked only in a session.
		{"", &kmsg.ShareFetchRequest{Version: 2, GroupID: new("workers")}, needs(orElse(30, "READ GROUP workers"))},
		{"", &kmsg.ShareAcknowledgeRequest{Version: 2, GroupID: new("workers")}, needs(orElse(30, "READ GROUP workers"))},
		{"", list, needs(orHide("readers", "DESCRIBE"+onCluster, "DESCRIBE GROUP readers"))},
		{"", &kmsg.DeleteGroupsRequest{Version: 2, Groups: []string{"nobody"}}, needs(orElse(30, "DELETE GROUP nobody"))},
		{"", deleted, needs(orElse(30, "DELETE GROUP readers"), orElse(29, "READ TOPIC orders"))},
	}
}

func accessToTransactions(stranger *writer) []access {
	idempotent, find := kmsg.NewPtrInitProducerIDRequest(), kmsg.NewPtrFindCoordinatorRequest()
	idempotent.Version, idempotent.ProducerID, idempotent.ProducerEpoch = 4, -1, -1
	find.Version, find.CoordinatorType, find.CoordinatorKeys = 4, 1, []string{"payments"}
	group, end, offsets := kmsg.NewPtrAddOffsetsToTxnRequest(), kmsg.NewPtrEndTxnRequest(), kmsg.NewPtrTxnOffsetCommitRequest()
	group.Version, group.TransactionalID, group.ProducerID, group.Group = 3, stranger.name, stranger.id, "readers"
	end.Version, end.TransactionalID, end.ProducerID = 3, stranger.name, stranger.id
	offsets.Version, offsets.TransactionalID, offsets.ProducerID, offsets.Group, offsets.Generation = 3, stranger.name, stranger.id, "readers", -1
	offsets.Topics = []kmsg.TxnOffsetCommitRequestTopic{{Topic: "orders", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{kmsg.NewTxnOffsetCommitRequestTopicPartition()}}}
	described := kmsg.NewPtrDescribeTransactionsRequest()
	described.TransactionalIDs = []string{"payments"}
	write := orElse(53, "WRITE TRANSACTIONAL_ID payments")
	return []access{
		{"of a transaction", find, needs(orElse(53, "DESCRIBE TRANSACTIONAL_ID payments"))},
		{"with a transactional id", initRequest(4, "refunds"), needs(orElse(53, "WRITE TRANSACTIONAL_ID refunds"))},
		{"without one", idempotent, needs(orElse(31, "IDEMPOTENT_WRITE"+onCluster, "WRITE TOPIC *"))},
		{"by producers", stranger.addRequest(3, "orders", 0), needs(write, orElse(29, "WRITE TOPIC orders"))},
		{"by brokers", stranger.addRequest(4, "orders", 0), needs(orElse(31, "CLUSTER_ACTION"+onCluster))},
		{"", group, needs(write, orElse(30, "READ GROUP readers"))},
		{"", offsets, needs(write, orElse(30, "READ GROUP readers"), orElse(29, "READ TOPIC orders"))},
		{"", end, needs(write)},
		{"", markersOf(1, stranger, 0, 0, "missing"), needs(orElse(31, "CLUSTER_ACTION"+onCluster))},
		{"", described, needs(orElse(53, "DESCRIBE TRANSACTIONAL_ID payments"), orHide("orders", "DESCRIBE TOPIC orders"))},
		{"", kmsg.NewPtrListTransactionsRequest(), needs(orHide("payments", "DESCRIBE TRANSACTIONAL_ID payments"))},
	}
}

func accessToTopics() []access {
	late := deleteTopicsRequest(6, "orders")
	late.TimeoutMillis = 0 // nothing is deleted
	grow := growRequest(3, growTo("orders", 3))
	grow.ValidateOnly = true
	return []access{
		{"", validated(createRequest(7, wantTopic("new", 1, 1))), needs(orElse(29, "CREATE"+onCluster, "CREATE TOPIC new"))},
		{"", late, needs(orElse(29, "DELETE"+onCluster, "DELETE TOPIC orders"))},
		{"", grow, needs(orElse(29, "ALTER TOPIC orders"))},
		{"of a topic", describeRequest(4, describeResource(ofTopic, "orders")), needs(orElse(29, "DESCRIBE_CONFIGS TOPIC orders"))},
		{"of a broker", describeRequest(4, describeResource(ofBroker, "7")), needs(orElse(31, "DESCRIBE_CONFIGS"+onCluster))},
		{"of a group", describeRequest(4, describeResource(ofGroupConfig, "g")), needs(orElse(30, "DESCRIBE_CONFIGS GROUP g"))},
		{"of a group", alterRequest(1, alterResource(ofGroupConfig, "g")), needs(orElse(30, "ALTER_CONFIGS GROUP g"))},
		{"of a topic", alterRequest(1, alterTopic("orders")), needs(orElse(29, "ALTER_CONFIGS TOPIC orders"))},
		{"of a broker", alterRequest(1, alterResource(ofBroker, "7")), needs(orElse(31, "ALTER_CONFIGS"+onCluster))},
	}
}

func accessToCluster() []access {
	describe, alter := needs(orElse(31, "DESCRIBE"+onCluster)), needs(orElse(31, "ALTER"+onCluster))
	describeConfigs, alterConfigs := needs(orElse(31, "DESCRIBE_CONFIGS"+onCluster)), needs(orElse(31, "ALTER_CONFIGS"+onCluster))
	rule := kmsg.NewCreateACLsRequestCreation()
	rule.ResourceType, rule.ResourceName, rule.ResourcePatternType = kmsg.ACLResourceTypeTopic, "orders", kmsg.ACLResourcePatternTypeLiteral
	rule.Principal, rule.Host, rule.Operation, rule.PermissionType = "User:ada", "*", kmsg.ACLOperationRead, kmsg.ACLPermissionTypeAllow
	filter := kmsg.NewDeleteACLsRequestFilter()
	filter.ResourceType, filter.Operation, filter.PermissionType = kmsg.ACLResourceTypeUser, kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	rules := &kmsg.DescribeACLsRequest{
		Version: 3, ResourceType: filter.ResourceType, ResourcePatternType: filter.ResourcePatternType, Operation: filter.Operation, PermissionType: filter.PermissionType,
	}
	elect, move := kmsg.NewPtrElectLeadersRequest(), kmsg.NewPtrAlterPartitionAssignmentsRequest()
	elect.Version, elect.Topics = 2, []kmsg.ElectLeadersRequestTopic{{Topic: "orders", Partitions: []int32{0}}}
	move.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: "orders", Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{}}}}
	quota := kmsg.AlterClientQuotasRequestEntry{Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: new("ada")}}}
	quorum := kmsg.NewPtrDescribeQuorumRequest()
	quorum.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	configs := func(kind kmsg.ConfigResourceType, name string) *kmsg.AlterConfigsRequest {
		return &kmsg.AlterConfigsRequest{Version: 2, ValidateOnly: true, Resources: []kmsg.AlterConfigsRequestResource{{ResourceType: kind, ResourceName: name}}}
	}
	return []access{
		{"", kmsg.NewPtrDescribeClusterRequest(), nil},
		{"", rules, describe},
		{"", &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{rule}}, alter},
		{"", &kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{filter}}, alter},
		{"of a topic", configs(ofTopic, "orders"), needs(orElse(29, "ALTER_CONFIGS TOPIC orders"))},
		{"of a broker", configs(ofBroker, "7"), alterConfigs},
		{"", &kmsg.DescribeLogDirsRequest{Version: 4}, describe},
		{"", relocateRequest("/data", "orders", 0), alter},
		{"", elect, alter},
		{"", move, alter},
		{"", kmsg.NewPtrListPartitionReassignmentsRequest(), describe},
		{"", &kmsg.DescribeClientQuotasRequest{Version: 1}, describeConfigs},
		{"", &kmsg.AlterClientQuotasRequest{Version: 1, ValidateOnly: true, Entries: []kmsg.AlterClientQuotasRequestEntry{quota}}, alterConfigs},
		{"", kmsg.NewPtrDescribeUserSCRAMCredentialsRequest(), describe},
		{"", &kmsg.AlterUserSCRAMCredentialsRequest{Deletions: []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: "nobody", Mechanism: 1}}}, alter},
		{"", quorum, describe},
		{"", &kmsg.UpdateFeaturesRequest{Version: 1, ValidateOnly: true}, alter},
		{"", &kmsg.UnregisterBrokerRequest{BrokerID: 99}, alter},
		{"", kmsg.NewPtrListConfigResourcesRequest(), describeConfigs},
	}
}
