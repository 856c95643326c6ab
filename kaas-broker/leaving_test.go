package broker_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// adminChange is a request, and how to see at a broker that it has been applied.
type adminChange struct {
	request kmsg.Request
	done    func(n *node) bool
}

// adminChanges has one of each kind, about things of one name. Later ones need earlier ones.
func adminChanges(name string, at int32) []adminChange {
	const timeout = 30_000
	auto := name + "-auto"
	partitions := func(topic string, want int32) func(*node) bool {
		return func(n *node) bool {
			t, known := n.parts.Catalog.Snapshot().ByName(topic)
			return known && t.Partitions == want || !known && want == 0
		}
	}
	retention := func(want string) func(*node) bool {
		return func(n *node) bool {
			t, known := n.parts.Catalog.Snapshot().ByName(name)
			return known && t.Overrides["retention.ms"] == want
		}
	}
	hasACL := func(want bool) func(*node) bool {
		return func(n *node) bool {
			return slices.ContainsFunc(n.parts.Policies.Current().Rules, func(r auth.Rule) bool { return r.Name == name }) == want
		}
	}
	return []adminChange{
		{&kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: timeout, Topics: []kmsg.CreateTopicsRequestTopic{
			{Topic: name, NumPartitions: 1, ReplicationFactor: 1},
		}}, partitions(name, 1)},
		{&kmsg.MetadataRequest{Version: 12, AllowAutoTopicCreation: true, Topics: []kmsg.MetadataRequestTopic{{Topic: &auto}}}, partitions(auto, 1)},
		{&kmsg.CreatePartitionsRequest{Version: 3, TimeoutMillis: timeout, Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: name, Count: 2}}}, partitions(name, 2)},
		{&kmsg.AlterConfigsRequest{Version: 2, Resources: []kmsg.AlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name,
			Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: "retention.ms", Value: new("1000")}},
		}}}, retention("1000")},
		{&kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "retention.ms", Value: new("2000")}}},
			{ResourceType: kmsg.ConfigResourceTypeClientMetrics, ResourceName: name, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "interval.ms", Value: new("2000")}}},
		}}, func(n *node) bool {
			return retention("2000")(n) && n.parts.Policies.Current().Subscriptions[name] != nil
		}},
		{&kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: timeout, Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{
			Topic: name, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Partition: 0, Replicas: []int32{at}}, {Partition: 1, Replicas: []int32{at}}},
		}}}, func(n *node) bool {
			t, known := n.parts.Catalog.Snapshot().ByName(name)
			return known && len(t.Replicas) == 2 && n.parts.Cluster.View().Leader(t, 0).Leader == at && n.parts.Cluster.View().Leader(t, 1).Leader == at
		}},
		{&kmsg.AlterReplicaLogDirsRequest{Version: 2, Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{
			Dir: "/bulk", Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: name, Partitions: []int32{0, 1}}},
		}}}, func(n *node) bool {
			t, known := n.parts.Catalog.Snapshot().ByName(name)
			return known && t.Location(0).Volume == "bulk" && t.Location(1).Volume == "bulk"
		}},
		{&kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: name, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
			Principal: "User:bob", Host: "*", Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow,
		}}}, hasACL(true)},
		{&kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: &name, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
			Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
		}}}, hasACL(false)},
		{&kmsg.AlterUserSCRAMCredentialsRequest{Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
			{Name: name, Mechanism: 1, Iterations: 4096, Salt: []byte("salt"), SaltedPassword: make([]byte, 32)},
		}}, func(n *node) bool { return n.parts.Policies.Current().Users[name] != nil }},
		{&kmsg.AlterClientQuotasRequest{Version: 1, Entries: []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: &name}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 1000}},
		}}}, func(n *node) bool {
			return slices.ContainsFunc(n.parts.Policies.Current().Quotas, func(q auth.Quota) bool { return q.Entity.User == name })
		}},
		{&kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: timeout, TopicNames: []string{name, auto}}, func(n *node) bool {
			a, err := assignment.Read(n.parts.Stores.Cluster.Root())
			uncleared := func(t *assignment.Topic) bool { return t.Cleared.IsZero() }
			return err == nil && partitions(name, 0)(n) && partitions(auto, 0)(n) && !slices.ContainsFunc(a.Topics(), uncleared)
		}},
	}
}

// send writes a request to a broker and disconnects after some time, without reading.
func (f *fixture) send(to *node, request kmsg.Request, leaveAfter time.Duration) {
	f.t.Helper()
	conn, err := f.Client(1)(context.Background(), "tcp", to.Addr("PLAINTEXT").String())
	if err != nil {
		f.t.Fatal(err)
	}
	defer conn.Close()
	if err := rawconn.New(conn, "test").Send(request); err != nil {
		f.t.Fatal(err)
	}
	time.Sleep(leaveAfter)
}

// As in Kafka, a request that has arrived is executed whenever its client leaves.
func TestClientLeavesDuringChange(t *testing.T) {
	testtier.Change(t)
	for name, test := range map[string]struct{ brokers, at int }{"a single broker": {1, 0}, "the controller": {2, 0}, "forwarded": {2, 1}} {
		t.Run(name, func(t *testing.T) {
			prepare := func(f *fixture) {
				withACLs(f)
				withBulk(f)
				f.options.Single = test.brokers == 1
			}
			playStarted(t, test.brokers, prepare, func(f *fixture) {
				t := f.t
				time.Sleep(10 * time.Second)
				at := f.nodes[test.at]
				// A file call takes up to 500 µs, a sync up to 2 ms, and a write of the assignment
				// several of each.
				for i, after := range []int{0, 200, 1000, 2200, 3800, 6200, 10200, 16200, 32200} {
					for _, change := range adminChanges(fmt.Sprint("name-", i), at.id()) {
						f.send(at, change.request, time.Duration(after)*time.Microsecond)
						time.Sleep(time.Second)
						for _, n := range f.nodes {
							if !change.done(n) {
								t.Fatalf("%T, left after %d µs: not done at broker %d", change.request, after, n.id())
							}
						}
					}
				}
			})
		})
	}
}

// The first replica leads, however uneven that is, and the lists reach every broker.
func TestManualAssignmentStays(t *testing.T) {
	testtier.Change(t)
	withThreeBrokers(t, func(t *testing.T, f *fixture) {
		lists := [][]int32{{3, 2}, {3, 1}, {3, 2}, {3, 1}, {3, 2}, {3, 1}}
		topic := kmsg.CreateTopicsRequestTopic{Topic: "t", NumPartitions: -1, ReplicationFactor: -1}
		growth := kmsg.CreatePartitionsRequestTopic{Topic: "t", Count: int32(len(lists))}
		for i, list := range lists[:3] {
			topic.ReplicaAssignment = append(topic.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i), Replicas: list})
			growth.Assignment = append(growth.Assignment, kmsg.CreatePartitionsRequestTopicAssignment{Replicas: lists[3+i]})
		}
		f.send(f.nodes[1], &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 5000, Topics: []kmsg.CreateTopicsRequestTopic{topic}}, time.Second)
		f.send(f.nodes[0], &kmsg.CreatePartitionsRequest{Version: 3, TimeoutMillis: 5000, Topics: []kmsg.CreatePartitionsRequestTopic{growth}}, time.Second)
		time.Sleep(time.Minute)
		for _, n := range f.nodes {
			made, known := n.parts.Catalog.Snapshot().ByName("t")
			if !known || made.ReplicationFactor != 2 {
				t.Fatalf("broker %d has %+v", n.id(), made)
			}
			for i, list := range lists {
				if leader := n.parts.Cluster.View().Leader(made, int32(i)).Leader; leader != list[0] || !slices.Equal(made.Replicas[int32(i)], list) {
					t.Errorf("broker %d: partition %d has leader %d and replicas %v, want %v", n.id(), i, leader, made.Replicas[int32(i)], list)
				}
			}
		}
	})
}
