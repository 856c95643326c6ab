package clitest

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// RunConsumerGroup takes a group of the consumer protocol (KIP-848) through a rebalance. It needs
// Kafka 4, or kaas at format level 3.
func RunConsumerGroup(t *testing.T, address string) {
	sh, client := NewShell(t, address), newClient(t, address, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	sh.Expect("topics create rides -p 2", 0)
	for _, partition := range []int32{0, 0, 0, 1} {
		if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "rides", Partition: partition}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	sh.Expect("groups reset-offsets fares -t rides:0 --to 1", 0, "fares: created")

	ada, bob := &consumer{t: t, client: client, id: "ada"}, &consumer{t: t, client: client, id: "bob"}
	ada.await(2)
	sh.Await("groups list", 0, "fares Stable consumer 0 3")
	sh.Expect("groups describe fares", 0, "State: Stable", "Members: 1", "Lag: 3", "Group type: consumer", "Assignor: range",
		"rides 0 1 3 2 kgo", "rides 1 - 1 1 kgo", "ada - kgo consumer 2 3 rides:0-1 rides:0-1")
	sh.Expect("groups reset-offsets fares --to latest", 1, "the group is Stable (members: 1)")
	sh.Expect("groups delete fares", 1, "NON_EMPTY_GROUP")

	// The group waits for ada to give up a partition.
	bob.until(func() bool { return bob.epoch > ada.epoch })
	sh.Await("groups describe fares", 0, "State: Reconciling", "Group epoch: 3 Assignment epoch: 3",
		"ada - kgo consumer 2 3 rides:0-1 rides:0 ", "bob - kgo consumer 3 0 - rides:1")
	ada.await(1)
	bob.await(1)
	sh.Await("groups describe fares -o json", 0, `"state": "Stable"`, `"type": "consumer", "assignor": "range", "epoch": 3`,
		`"lag": 2, "assignment": { "rides": [ 0 ] }, "epoch": 3, "targetAssignment": { "rides": [ 0 ] }, "subscribedTopics": [ "rides" ]`,
		`"lag": 1, "member": { "id": "bob"`)

	ada.leave()
	bob.leave()
	sh.Await("groups describe fares", 0, "State: Empty", "Group type: consumer", "rides 0 1 3 2 - - -", "!TARGET")
	sh.Expect("groups reset-offsets fares --to latest", 0, "fares: altered rides-0: 1 -> 3")
	sh.Expect("groups delete fares --dry-run", 0, "would be deleted")
	sh.Expect("groups delete fares", 0, "fares: deleted")
	sh.Await("groups describe fares", 1, "no such group")
}

// consumer is a member of the group fares that sends a heartbeat only on demand.
type consumer struct {
	t      *testing.T
	client *kgo.Client
	id     string
	epoch  int32
	owned  []kmsg.ConsumerGroupHeartbeatRequestTopic
}

func (c *consumer) heartbeat() {
	c.t.Helper()
	request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	request.Group, request.MemberID, request.MemberEpoch = "fares", c.id, c.epoch
	request.RebalanceTimeoutMillis, request.ServerAssignor = 60_000, new("range")
	request.SubscribedTopicNames = []string{"rides"}
	request.Topics = append([]kmsg.ConsumerGroupHeartbeatRequestTopic{}, c.owned...)
	response, err := request.RequestWith(c.t.Context(), c.client)
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if err != nil {
		c.t.Fatalf("heartbeat of %s: %v", c.id, err)
	}
	if c.epoch = response.MemberEpoch; response.Assignment != nil {
		c.owned = nil
		for _, topic := range response.Assignment.Topics {
			c.owned = append(c.owned, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: topic.TopicID, Partitions: topic.Partitions})
		}
	}
}

// await sends heartbeats until the member has so many partitions, and acknowledges them.
func (c *consumer) await(partitions int) {
	c.t.Helper()
	c.until(func() bool { return len(c.owned) == 1 && len(c.owned[0].Partitions) == partitions })
	c.heartbeat()
}

func (c *consumer) until(done func() bool) {
	c.t.Helper()
	deadline := time.Now().Add(awaitTimeout)
	for c.heartbeat(); !done(); c.heartbeat() {
		if time.Now().After(deadline) {
			c.t.Fatalf("%s stays in epoch %d with %v", c.id, c.epoch, c.owned)
		}
		time.Sleep(pollInterval)
	}
}

func (c *consumer) leave() {
	c.t.Helper()
	c.epoch = -1
	c.heartbeat()
}
