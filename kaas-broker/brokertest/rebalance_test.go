package brokertest

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestCooperativeRebalanceLastsUntilItsSecondRound(t *testing.T) {
	b := Start(t)
	b.CreateTopic("orders", 2, nil)
	assigned, revoking := make(chan struct{}), make(chan struct{})
	resumed, resume := context.WithCancel(t.Context())
	defer resume()
	join := func(options ...kgo.Opt) {
		client, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Addr()), kgo.ConsumerGroup("billing"),
			kgo.ConsumeTopics("orders"), kgo.HeartbeatInterval(100*time.Millisecond))...)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(client.Close)
	}
	onFirstPartition := func(do func()) func(context.Context, *kgo.Client, map[string][]int32) {
		do = sync.OnceFunc(do)
		return func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
			if len(partitions) > 0 {
				do()
			}
		}
	}
	coordinator, err := b.anyRunning()
	if err != nil {
		t.Fatal(err)
	}
	join(kgo.OnPartitionsAssigned(onFirstPartition(func() { close(assigned) })),
		kgo.OnPartitionsRevoked(onFirstPartition(func() { close(revoking); <-resumed.Done() })))
	awaitSignal(t, assigned, "the first assignment")
	join()
	awaitSignal(t, revoking, "the revocation")
	if found, err := coordinator.describeGroup(t.Context(), "billing"); err != nil || !strings.HasPrefix(found.state, "revoking orders-") {
		t.Errorf("while a member revokes a partition, the group is %v: %v", found, err)
	}
	resume()
	b.WaitForGroup("billing", 2)
}

func awaitSignal(t *testing.T, signal <-chan struct{}, what string) {
	t.Helper()
	select {
	case <-signal:
	case <-time.After(timeout):
		t.Fatalf("timed out waiting for %s", what)
	}
}

func TestClassicState(t *testing.T) {
	type members = []kmsg.DescribeGroupsResponseGroupMember
	member := func(owned []int32, assigned ...int32) kmsg.DescribeGroupsResponseGroupMember {
		subscription := kmsg.ConsumerMemberMetadata{
			Version: 1, OwnedPartitions: []kmsg.ConsumerMemberMetadataOwnedPartition{{Topic: "orders", Partitions: owned}},
		}
		assignment := kmsg.ConsumerMemberAssignment{
			Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: "orders", Partitions: assigned}},
		}
		return kmsg.DescribeGroupsResponseGroupMember{
			ProtocolMetadata: subscription.AppendTo(nil), MemberAssignment: assignment.AppendTo(nil),
		}
	}
	both := []int32{0, 1}
	for name, c := range map[string]struct {
		protocol string
		members  members
		stable   bool
	}{
		"first round":          {"consumer", members{member(both, 0), member(nil)}, false},
		"empty assignment":     {"consumer", members{member(both, 0), {}}, false},
		"second round":         {"consumer", members{member(both[:1], 0), member(nil, 1)}, true},
		"moved in one round":   {"consumer", members{member(both, 0), member(nil, 1)}, true},
		"another protocol":     {"connect", members{member(both, 0)}, true},
		"unknown subscription": {"consumer", members{{ProtocolMetadata: []byte("text")}}, true},
		"unknown assignment":   {"consumer", members{member(both, 0), {MemberAssignment: []byte("text")}}, true},
	} {
		state := classicState(kmsg.DescribeGroupsResponseGroup{State: "Stable", ProtocolType: c.protocol, Members: c.members})
		if (state == "Stable") != c.stable {
			t.Errorf("%s: the group is %s", name, state)
		}
	}
}
