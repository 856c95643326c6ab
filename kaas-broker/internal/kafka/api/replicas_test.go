package api_test

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
)

// replicasOf is what Metadata says of a partition, after checking that DescribeTopicPartitions
// agrees.
func replicasOf(t *testing.T, b *bench, topic string, partition int) string {
	t.Helper()
	const format = "replicas %v isr %v offline %v"
	row := ask[*kmsg.MetadataResponse](b, metadataRequest(12, topic)).Topics[0].Partitions[partition]
	request := kmsg.NewPtrDescribeTopicPartitionsRequest()
	request.Topics, request.ResponsePartitionLimit = []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: topic}}, 10
	other := ask[*kmsg.DescribeTopicPartitionsResponse](b, request).Topics[0].Partitions[partition]
	got := fmt.Sprintf(format, row.Replicas, row.ISR, row.OfflineReplicas)
	if described := fmt.Sprintf(format, other.Replicas, other.ISR, other.OfflineReplicas); described != got {
		t.Errorf("Metadata says %s, DescribeTopicPartitions %s", got, described)
	}
	return got
}

func TestReplicas(t *testing.T) {
	const minISR = "min.insync.replicas"
	for name, test := range map[string]struct {
		brokers  int // of 7, 8, 9, the fenced 10, and 11 without the client's listener
		settings []string
		factor   int16
		configs  []string
		answered int16
		want     string
	}{
		"one replica":                   {3, nil, 1, nil, 1, "replicas [8] isr [8] offline []"},
		"two":                           {3, nil, 2, nil, 2, "replicas [8 9] isr [8 9] offline []"},
		"three with a minimum of two":   {3, nil, 3, []string{minISR, "2"}, 3, "replicas [8 9 7] isr [8 9 7] offline []"},
		"as many as the minimum":        {3, nil, 2, []string{minISR, "2"}, 2, "replicas [8 9] isr [8 9] offline []"},
		"fewer than the minimum":        {3, nil, 1, []string{minISR, "2"}, 3, "replicas [8 9 7] isr [8 9 7] offline []"},
		"the largest minimum":           {3, nil, 1, []string{minISR, "2147483647"}, 3, "replicas [8 9 7] isr [8 9 7] offline []"},
		"the brokers' minimum":          {3, []string{minISR + "=2"}, -1, nil, 3, "replicas [8 9 7] isr [8 9 7] offline []"},
		"the brokers' factor":           {3, []string{"default.replication.factor=2"}, -1, nil, 2, "replicas [8 9] isr [8 9] offline []"},
		"more than there are brokers":   {2, nil, 3, nil, 2, "replicas [8 7] isr [8 7] offline []"},
		"a dead broker is replaced":     {4, nil, 3, nil, 3, "replicas [8 9 7] isr [8 9 7] offline []"},
		"a dead broker is missed":       {4, nil, 4, nil, 4, "replicas [8 9 7 10] isr [8 9 7] offline [10]"},
		"a broker without the listener": {5, nil, 5, nil, 5, "replicas [8 9 7 10 11] isr [8 9 7] offline [10 11]"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			c.brokers = c.brokers[:test.brokers]
			c.leaders["t-0"] = api.Leadership{Leader: second, Epoch: 1, Assigned: second}
			b := newBench(t, c.use, brokerValues(t, test.settings...))
			for _, validateOnly := range []bool{true, false} {
				request := createRequest(7, wantTopic("t", 1, test.factor, test.configs...))
				request.ValidateOnly, request.TimeoutMillis = validateOnly, 60_000
				if row := b.create(request).Topics[0]; row.ErrorCode != 0 || row.ReplicationFactor != test.answered {
					t.Errorf("CreateTopics answers error %d and factor %d, want %d", row.ErrorCode, row.ReplicationFactor, test.answered)
				}
			}
			if got := replicasOf(t, b, "t", 0); got != test.want {
				t.Errorf("%s, want %s", got, test.want)
			}
		})
	}
}

func TestReplicaListsFollowTheLeader(t *testing.T) {
	b, c, _ := withActiveController(t)
	b.create(createRequest(7, wantTopic("t", 1, 1)))
	expectCode(t, "reassignment", ask[*kmsg.AlterPartitionAssignmentsResponse](b, reassign(0, []int32{third, second})).Topics[0].Partitions[0].ErrorCode, nil)
	for _, step := range []struct {
		led  api.Leadership
		want string
	}{
		{api.Leadership{Leader: third, Assigned: third}, "replicas [9 8] isr [9 8] offline []"},
		{api.Leadership{Leader: second, Assigned: second}, "replicas [8 9] isr [8 9] offline []"},
		{api.Leadership{Leader: nodeID, Assigned: nodeID}, "replicas [7 9] isr [7 9] offline []"},
		{api.Leadership{Leader: api.NoBroker, Assigned: third}, "replicas [9 8] isr [] offline [9]"},
		{api.Leadership{Leader: dead, Assigned: dead}, "replicas [10 9] isr [] offline [10]"},
		{api.Leadership{Leader: api.NoBroker, Assigned: api.NoBroker}, "replicas [7 9] isr [] offline []"},
	} {
		c.leaders["t-0"] = step.led
		if got := replicasOf(t, b, "t", 0); got != step.want {
			t.Errorf("%+v: %s, want %s", step.led, got, step.want)
		}
	}
}

func TestReplicasOfTheLeadersRack(t *testing.T) {
	for name, test := range map[string]struct {
		racks [4]string // of 7, the leader 8, 9 and the fenced 10
		want  string
	}{
		"alone in its rack":       {[4]string{"a", "b", "c", "a"}, "replicas [8] isr [8] offline []"},
		"with another broker":     {[4]string{"b", "b", "c", "a"}, "replicas [8 7] isr [8 7] offline []"},
		"with a fenced broker":    {[4]string{"a", "b", "c", "b"}, "replicas [8 10] isr [8] offline [10]"},
		"a leader without a rack": {[4]string{"a", "", "", "a"}, "replicas [8 9] isr [8 9] offline []"},
		"no racks":                {want: "replicas [8 9 7] isr [8 9 7] offline []"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			for i, rack := range test.racks {
				c.brokers[i].Rack = rack
			}
			c.leaders["t-0"] = api.Leadership{Leader: second, Epoch: 1, Assigned: second}
			b := newBench(t, c.use, func(s *setup) { s.config.SameRackReplicas = true })
			b.create(createRequest(7, wantTopic("t", 1, 3)))
			if got := replicasOf(t, b, "t", 0); got != test.want {
				t.Errorf("%s, want %s", got, test.want)
			}
		})
	}
}
