package api_test

import (
	"context"
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// desk is a controller that writes down what it is asked for.
type desk struct {
	quorum   active.Quorum
	assigned map[assignment.Key]int32
	removed  []int32
	err      error
}

func (d *desk) Quorum() (active.Quorum, error) { return d.quorum, d.err }

func (d *desk) Assign(_ context.Context, leaders map[assignment.Key]int32) error {
	if d.err == nil {
		d.assigned = leaders
	}
	return d.err
}

func (d *desk) Remove(_ context.Context, node int32) error {
	if node != dead {
		return active.ErrNeeded
	}
	d.removed = append(d.removed, node)
	return d.err
}

// withOffice is a cluster of several brokers whose controller is asked.
func withActiveController(t *testing.T) (*bench, *cluster, *desk) {
	t.Helper()
	c, d := newCluster(), &desk{}
	return newBench(t, c.use, func(s *setup) { s.activeController = d }), c, d
}

func reassign(partition int32, replicas []int32) *kmsg.AlterPartitionAssignmentsRequest {
	request := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	request.TimeoutMillis = 10_000
	request.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{
		Topic: "t", Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Partition: partition, Replicas: replicas}},
	}}
	return request
}

func TestReassignments(t *testing.T) {
	b, c, d := withActiveController(t)
	topic := b.topic("t", 3)
	c.leaders["t-1"] = api.Leadership{Leader: second, Epoch: 3, Assigned: third}
	c.leaders["t-2"] = api.Leadership{Leader: api.NoBroker, Epoch: 3, Assigned: third}
	for _, test := range []struct {
		name      string
		partition int32
		replicas  []int32
		want      *kerr.Error
		to        int32
	}{
		{"to another broker", 0, []int32{second}, nil, second},
		{"to a dead one", 0, []int32{dead}, kerr.InvalidReplicaAssignment, 0},
		{"to two", 0, []int32{third, second}, nil, third},
		{"canceled on its way", 1, nil, nil, second},
		{"canceled between two leaders", 2, nil, kerr.NoReassignmentInProgress, 0},
		{"canceled where nothing moves", 0, nil, kerr.NoReassignmentInProgress, 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			d.assigned = nil
			row := ask[*kmsg.AlterPartitionAssignmentsResponse](b, reassign(test.partition, test.replicas)).Topics[0].Partitions[0]
			expectCode(t, test.name, row.ErrorCode, test.want)
			var want map[assignment.Key]int32
			if test.want == nil {
				want = map[assignment.Key]int32{{Topic: topic.ID, Partition: test.partition}: test.to}
			}
			if !maps.Equal(d.assigned, want) {
				t.Errorf("the controller was asked for %v, want %v", d.assigned, want)
			}
		})
	}
	d.err = active.ErrEnded
	expectCode(t, "a controller that was replaced", ask[*kmsg.AlterPartitionAssignmentsResponse](b, reassign(0, []int32{second})).Topics[0].Partitions[0].ErrorCode,
		kerr.NotController)

	list := ask[*kmsg.ListPartitionReassignmentsResponse](b, kmsg.NewPtrListPartitionReassignmentsRequest())
	if got, want := fmt.Sprint(list.Topics), fmt.Sprintf("[{t [{1 [%d %d] [%[1]d] [%d] {map[]}}] {map[]}}]", third, second); len(list.Topics) != 1 || got != want {
		t.Errorf("on their way are %v, want %v", got, want)
	}
}

func TestElectionWithoutLeader(t *testing.T) {
	b, c, _ := withActiveController(t)
	b.topic("t", 1)
	c.leaders["t-0"] = api.Leadership{Leader: api.NoBroker, Epoch: 3, Assigned: third}
	for kind, want := range []*kerr.Error{kerr.PreferredLeaderNotAvailable, kerr.EligibleLeadersNotAvailable} {
		request := kmsg.NewPtrElectLeadersRequest()
		request.Version, request.ElectionType = 2, int8(kind)
		request.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: "t", Partitions: []int32{0}}}
		expectCode(t, want.Message, ask[*kmsg.ElectLeadersResponse](b, request).Topics[0].Partitions[0].ErrorCode, want)
	}
}

func TestQuorumOfACluster(t *testing.T) {
	b, _, d := withActiveController(t)
	heard := time.UnixMilli(1_700_000_000_000)
	d.quorum = active.Quorum{
		Leader: second, Decided: assignment.Version{Epoch: 4, Generation: 50},
		Followers: []active.Follower{
			{Node: nodeID, Applied: assignment.Version{Epoch: 4, Generation: 49}, Heard: heard},
			{Node: second, Applied: assignment.Version{Epoch: 4, Generation: 40}, Heard: heard},
			{Node: third, Applied: assignment.Version{Epoch: 4, Generation: 50}, Heard: heard},
		},
	}
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.Version = 1
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	row := ask[*kmsg.DescribeQuorumResponse](b, request).Topics[0].Partitions[0]
	if row.ErrorCode != 0 || row.LeaderID != second || row.LeaderEpoch != 4 || row.HighWatermark != 50 || len(row.CurrentVoters) != 3 {
		t.Fatalf("%+v", row)
	}
	behind, leader, follower := row.CurrentVoters[0], row.CurrentVoters[1], row.CurrentVoters[2]
	if behind.LogEndOffset != 49 || behind.LastFetchTimestamp != heard.UnixMilli() || behind.LastCaughtUpTimestamp != -1 {
		t.Errorf("a broker that is behind: %+v", behind)
	}
	if leader.LogEndOffset != 50 || leader.LastCaughtUpTimestamp <= heard.UnixMilli() {
		t.Errorf("the controller: %+v", leader)
	}
	if follower.LogEndOffset != 50 || follower.LastCaughtUpTimestamp != heard.UnixMilli() {
		t.Errorf("a broker that is up to date: %+v", follower)
	}
}

func TestUnregisterBroker(t *testing.T) {
	b, _, d := withActiveController(t)
	for node, want := range map[int32]*kerr.Error{second: kerr.InvalidRequest, dead: nil, 99: kerr.BrokerIDNotRegistered} {
		request := kmsg.NewPtrUnregisterBrokerRequest()
		request.BrokerID = node
		expectCode(t, fmt.Sprint("broker ", node), ask[*kmsg.UnregisterBrokerResponse](b, request).ErrorCode, want)
	}
	if fmt.Sprint(d.removed) != fmt.Sprint([]int32{dead}) {
		t.Errorf("removed %v", d.removed)
	}
}

// Who may not ask is refused at the top, and in each row where the answer has an error there.
func TestAdministrationNeedsTheCluster(t *testing.T) {
	c := newCluster()
	b := newBench(t, c.use, func(s *setup) { s.activeController, s.authorizer = &desk{}, withoutType(auth.Cluster) })
	b.topic("t", 1)
	refused := kerr.ClusterAuthorizationFailed
	moved := ask[*kmsg.AlterPartitionAssignmentsResponse](b, reassign(0, []int32{second}))
	expectCode(t, "reassignment", moved.ErrorCode, refused)
	expectCode(t, "a row of it", moved.Topics[0].Partitions[0].ErrorCode, refused)
	elect := kmsg.NewPtrElectLeadersRequest()
	elect.Version, elect.Topics = 2, []kmsg.ElectLeadersRequestTopic{{Topic: "t", Partitions: []int32{0}}}
	elected := ask[*kmsg.ElectLeadersResponse](b, elect)
	expectCode(t, "election", elected.ErrorCode, refused)
	expectCode(t, "a row of it", elected.Topics[0].Partitions[0].ErrorCode, refused)
	expectCode(t, "list", ask[*kmsg.ListPartitionReassignmentsResponse](b, kmsg.NewPtrListPartitionReassignmentsRequest()).ErrorCode, refused)
	expectCode(t, "quorum", ask[*kmsg.DescribeQuorumResponse](b, kmsg.NewPtrDescribeQuorumRequest()).ErrorCode, refused)
	expectCode(t, "removal", ask[*kmsg.UnregisterBrokerResponse](b, kmsg.NewPtrUnregisterBrokerRequest()).ErrorCode, refused)
	dirs := kmsg.NewPtrDescribeLogDirsRequest()
	dirs.Version = 4
	if reported := ask[*kmsg.DescribeLogDirsResponse](b, dirs); reported.ErrorCode != refused.Code || len(reported.Dirs) > 0 {
		t.Errorf("log directories: %+v", reported)
	}
}
