package main

// The functions of this file build the requests of growthrequests.go. Most are of the type requestOf.

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"math"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

const (
	requestTimeoutMillis = 120_000
	// inventoryPassword is that of every user.
	inventoryPassword = "password"
	scramSHA256       = 1
)

func forEach[A, B any](all []A, build func(A) B) []B {
	built := make([]B, len(all))
	for i, one := range all {
		built[i] = build(one)
	}
	return built
}

func partitionIndexes() (all []int32) {
	for i := range int32(inventoryPartitions) {
		all = append(all, i)
	}
	return all
}

func metadataOf(_ *inventory, names []string) kmsg.Request {
	return &kmsg.MetadataRequest{Topics: forEach(names, func(name string) kmsg.MetadataRequestTopic {
		return kmsg.MetadataRequestTopic{Topic: &name}
	})}
}

// describeTopicPartitionsOf gets only the first page of a large inventory.
func describeTopicPartitionsOf(_ *inventory, names []string) kmsg.Request {
	request := kmsg.NewPtrDescribeTopicPartitionsRequest()
	request.Topics = forEach(names, func(name string) kmsg.DescribeTopicPartitionsRequestTopic {
		return kmsg.DescribeTopicPartitionsRequestTopic{Topic: name}
	})
	return request
}

func createTopicsOf(_ *inventory, names []string) kmsg.Request {
	return &kmsg.CreateTopicsRequest{TimeoutMillis: requestTimeoutMillis, Topics: forEach(names, func(name string) kmsg.CreateTopicsRequestTopic {
		return kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: inventoryPartitions, ReplicationFactor: 1}
	})}
}

func deleteTopicsOf(_ *inventory, names []string) kmsg.Request {
	return &kmsg.DeleteTopicsRequest{TimeoutMillis: requestTimeoutMillis, Topics: forEach(names, func(name string) kmsg.DeleteTopicsRequestTopic {
		return kmsg.DeleteTopicsRequestTopic{Topic: &name}
	})}
}

func createPartitionsOf(_ *inventory, names []string) kmsg.Request {
	return &kmsg.CreatePartitionsRequest{TimeoutMillis: requestTimeoutMillis, Topics: forEach(names, func(name string) kmsg.CreatePartitionsRequestTopic {
		return kmsg.CreatePartitionsRequestTopic{Topic: name, Count: inventoryPartitions + 1}
	})}
}

// reassignmentsOf names the only broker.
func reassignmentsOf(v *inventory, names []string) kmsg.Request {
	request := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	partitions := []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: []int32{v.node}}}
	request.Topics = forEach(names, func(name string) kmsg.AlterPartitionAssignmentsRequestTopic {
		return kmsg.AlterPartitionAssignmentsRequestTopic{Topic: name, Partitions: partitions}
	})
	return request
}

func abortMarkersOf(_ *inventory, names []string) kmsg.Request {
	const unusedProducerID = 1 << 40
	topics := forEach(names, func(name string) kmsg.WriteTxnMarkersRequestMarkerTopic {
		return kmsg.WriteTxnMarkersRequestMarkerTopic{Topic: name, Partitions: partitionIndexes()}
	})
	return &kmsg.WriteTxnMarkersRequest{Markers: []kmsg.WriteTxnMarkersRequestMarker{{ProducerID: unusedProducerID, Topics: topics}}}
}

func replaceConfigsOf(v *inventory, names []string) kmsg.Request {
	configs := []kmsg.AlterConfigsRequestResourceConfig{{Name: "retention.ms", Value: new("100000000" + v.unique())}}
	return &kmsg.AlterConfigsRequest{Resources: forEach(names, func(name string) kmsg.AlterConfigsRequestResource {
		return kmsg.AlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name, Configs: configs}
	})}
}

func describeConfigsOf(_ *inventory, names []string) kmsg.Request {
	return &kmsg.DescribeConfigsRequest{Resources: forEach(names, func(name string) kmsg.DescribeConfigsRequestResource {
		return kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name}
	})}
}

func alterConfigsOf(v *inventory, names []string) kmsg.Request {
	change := []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "retention.ms", Value: new("100000000" + v.unique())}}
	return &kmsg.IncrementalAlterConfigsRequest{Resources: forEach(names, func(name string) kmsg.IncrementalAlterConfigsRequestResource {
		return kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name, Configs: change}
	})}
}

func describeLogDirsOf(_ *inventory, names []string) kmsg.Request {
	return &kmsg.DescribeLogDirsRequest{Topics: forEach(names, func(name string) kmsg.DescribeLogDirsRequestTopic {
		return kmsg.DescribeLogDirsRequestTopic{Topic: name, Partitions: partitionIndexes()}
	})}
}

func describeProducersOf(_ *inventory, names []string) kmsg.Request {
	return &kmsg.DescribeProducersRequest{Topics: forEach(names, func(name string) kmsg.DescribeProducersRequestTopic {
		return kmsg.DescribeProducersRequestTopic{Topic: name, Partitions: partitionIndexes()}
	})}
}

func produceOf(v *inventory, names []string) kmsg.Request {
	builder := batch.NewBuilder()
	builder.Add(time.Now().UnixMilli(), nil, []byte(strings.Repeat("x", 100)))
	records, _ := builder.Build() // It fails only without records.
	partitions := forEach(partitionIndexes(), func(i int32) kmsg.ProduceRequestTopicPartition {
		return kmsg.ProduceRequestTopicPartition{Partition: i, Records: records}
	})
	return &kmsg.ProduceRequest{Acks: -1, TimeoutMillis: requestTimeoutMillis, Topics: forEach(names, func(name string) kmsg.ProduceRequestTopic {
		return kmsg.ProduceRequestTopic{Topic: name, TopicID: v.ids[name], Partitions: partitions}
	})}
}

// fetchOf reads the first batch of each partition, without a session.
func fetchOf(v *inventory, names []string) kmsg.Request {
	partitions := forEach(partitionIndexes(), func(i int32) kmsg.FetchRequestTopicPartition {
		partition := kmsg.NewFetchRequestTopicPartition()
		partition.Partition, partition.PartitionMaxBytes = i, 200
		return partition
	})
	request := kmsg.NewPtrFetchRequest()
	request.Topics = forEach(names, func(name string) kmsg.FetchRequestTopic {
		return kmsg.FetchRequestTopic{Topic: name, TopicID: v.ids[name], Partitions: partitions}
	})
	return request
}

func listOffsetsAt(timestamp int64) requestOf {
	partitions := forEach(partitionIndexes(), func(i int32) kmsg.ListOffsetsRequestTopicPartition {
		return kmsg.ListOffsetsRequestTopicPartition{Partition: i, CurrentLeaderEpoch: -1, Timestamp: timestamp}
	})
	return func(_ *inventory, names []string) kmsg.Request {
		return &kmsg.ListOffsetsRequest{ReplicaID: -1, TimeoutMillis: requestTimeoutMillis, Topics: forEach(names, func(name string) kmsg.ListOffsetsRequestTopic {
			return kmsg.ListOffsetsRequestTopic{Topic: name, Partitions: partitions}
		})}
	}
}

// listOffsetsByNewTime asks for an earlier time in each request, because a partition of kaas remembers
// its last search.
func listOffsetsByNewTime(v *inventory, names []string) kmsg.Request {
	v.serial++
	return listOffsetsAt(math.MaxInt32-int64(v.serial))(v, names)
}

func offsetForLeaderEpochOf(_ *inventory, names []string) kmsg.Request {
	partitions := forEach(partitionIndexes(), func(i int32) kmsg.OffsetForLeaderEpochRequestTopicPartition {
		return kmsg.OffsetForLeaderEpochRequestTopicPartition{Partition: i, CurrentLeaderEpoch: -1}
	})
	return &kmsg.OffsetForLeaderEpochRequest{ReplicaID: -1, Topics: forEach(names, func(name string) kmsg.OffsetForLeaderEpochRequestTopic {
		return kmsg.OffsetForLeaderEpochRequestTopic{Topic: name, Partitions: partitions}
	})}
}

func deleteRecordsOf(_ *inventory, names []string) kmsg.Request {
	partitions := forEach(partitionIndexes(), func(i int32) kmsg.DeleteRecordsRequestTopicPartition {
		return kmsg.DeleteRecordsRequestTopicPartition{Partition: i}
	})
	return &kmsg.DeleteRecordsRequest{TimeoutMillis: requestTimeoutMillis, Topics: forEach(names, func(name string) kmsg.DeleteRecordsRequestTopic {
		return kmsg.DeleteRecordsRequestTopic{Topic: name, Partitions: partitions}
	})}
}

func findCoordinatorOf(_ *inventory, names []string) kmsg.Request {
	return &kmsg.FindCoordinatorRequest{CoordinatorKeys: names}
}

// offsetCommitOf commits for the group of the first name. Its offsets differ each time, so that they must be stored.
func offsetCommitOf(v *inventory, names []string) kmsg.Request {
	partitions := forEach(partitionIndexes(), func(i int32) kmsg.OffsetCommitRequestTopicPartition {
		return kmsg.OffsetCommitRequestTopicPartition{Partition: i, LeaderEpoch: -1, Metadata: new(v.unique())}
	})
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group = names[0]
	request.Topics = forEach(names, func(name string) kmsg.OffsetCommitRequestTopic {
		return kmsg.OffsetCommitRequestTopic{Topic: name, TopicID: v.ids[name], Partitions: partitions}
	})
	return request
}

func offsetFetchOf(_ *inventory, names []string) kmsg.Request {
	return &kmsg.OffsetFetchRequest{Groups: forEach(names, func(name string) kmsg.OffsetFetchRequestGroup {
		return kmsg.OffsetFetchRequestGroup{Group: name, MemberEpoch: -1}
	})}
}

// initProducerIDOf registers the first name.
func initProducerIDOf(_ *inventory, names []string) kmsg.Request {
	return &kmsg.InitProducerIDRequest{TransactionalID: &names[0], TransactionTimeoutMillis: requestTimeoutMillis, ProducerID: -1, ProducerEpoch: -1}
}

func createACLsOf(_ *inventory, names []string) kmsg.Request {
	request := &kmsg.CreateACLsRequest{}
	for _, name := range names {
		for _, kind := range []kmsg.ACLResourceType{kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeGroup} {
			request.Creations = append(request.Creations, kmsg.CreateACLsRequestCreation{
				ResourceType: kind, ResourceName: name, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
				Principal: "User:" + name, Host: "*", Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow,
			})
		}
	}
	return request
}

// describeACLsOf asks for the ACLs of the first name, or for all if there is none.
func describeACLsOf(_ *inventory, names []string) kmsg.Request {
	request := &kmsg.DescribeACLsRequest{
		ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	}
	if len(names) > 0 {
		request.ResourceName = &names[0]
	}
	return request
}

func deleteACLsOf(_ *inventory, names []string) kmsg.Request {
	return &kmsg.DeleteACLsRequest{Filters: forEach(names, func(name string) kmsg.DeleteACLsRequestFilter {
		return kmsg.DeleteACLsRequestFilter{
			ResourceType: kmsg.ACLResourceTypeAny, ResourceName: &name, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
			Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
		}
	})}
}

func createUsersOf(_ *inventory, names []string) kmsg.Request {
	const iterations, salt = 4096, "0123456789abcdef"
	salted, _ := pbkdf2.Key(sha256.New, inventoryPassword, []byte(salt), iterations, sha256.Size) // It fails only for wrong lengths.
	return &kmsg.AlterUserSCRAMCredentialsRequest{Upsertions: forEach(names, func(name string) kmsg.AlterUserSCRAMCredentialsRequestUpsertion {
		return kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
			Name: name, Mechanism: scramSHA256, Iterations: iterations, Salt: []byte(salt), SaltedPassword: salted,
		}
	})}
}

func describeUsersOf(_ *inventory, names []string) kmsg.Request {
	return &kmsg.DescribeUserSCRAMCredentialsRequest{Users: forEach(names, func(name string) kmsg.DescribeUserSCRAMCredentialsRequestUser {
		return kmsg.DescribeUserSCRAMCredentialsRequestUser{Name: name}
	})}
}

func deleteUsersOf(_ *inventory, names []string) kmsg.Request {
	return &kmsg.AlterUserSCRAMCredentialsRequest{Deletions: forEach(names, func(name string) kmsg.AlterUserSCRAMCredentialsRequestDeletion {
		return kmsg.AlterUserSCRAMCredentialsRequestDeletion{Name: name, Mechanism: scramSHA256}
	})}
}

func alterQuotasOf(v *inventory, names []string) kmsg.Request {
	v.unique()
	change := []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: float64(1e6 + v.serial)}}
	return &kmsg.AlterClientQuotasRequest{Entries: forEach(names, func(name string) kmsg.AlterClientQuotasRequestEntry {
		return kmsg.AlterClientQuotasRequestEntry{Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: &name}}, Ops: change}
	})}
}

// describeQuotasOf asks for the quota of the first name.
func describeQuotasOf(_ *inventory, names []string) kmsg.Request {
	return &kmsg.DescribeClientQuotasRequest{Components: []kmsg.DescribeClientQuotasRequestComponent{{EntityType: "user", Match: &names[0]}}}
}
