package brokertest_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
)

func TestStreamsGroupIsAssignedAtOnce(t *testing.T) {
	b := brokertest.Start(t)
	b.CreateTopic("orders", 2, nil)
	b.WaitForGroup("counter", 0)
	none := []kmsg.TaskIDs{}
	join := kmsg.StreamsGroupHeartbeatRequest{
		Group: "counter", MemberID: "member", ProcessID: new("process"), RebalanceTimeoutMillis: 60_000,
		ActiveTasks: none, StandbyTasks: none, WarmupTasks: none,
		Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{
			{SubtopologyID: "0", SourceTopics: []string{"orders"}},
		}},
	}
	client := newClient(t, b)
	if joined, err := join.RequestWith(within(t), client.SeedBrokers()[0]); err != nil || len(joined.ActiveTasks) != 1 {
		t.Fatalf("the join got %+v, %v", joined, err)
	}
	b.WaitForGroup("counter", 1)
	if state := listedState(t, client, "counter"); state != "streams Stable" {
		t.Errorf("the group is %q", state)
	}
}
