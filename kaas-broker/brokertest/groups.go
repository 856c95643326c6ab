package brokertest

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// WaitForGroup waits until a group has that many members, and no rebalance is in progress. With 0 it
// waits until the group is empty or does not exist. It works for consumer groups of both protocols,
// share groups and streams groups. It fails the test after two minutes, with the group's last
// state.
//
// It sees only what the coordinator knows. A client may run its assignment callback and fetch its
// offsets later, and a share group's member learns of a new assignment at its next heartbeat.
func (b *Broker) WaitForGroup(group string, members int) {
	b.t.Helper()
	if members < 0 {
		b.t.Fatalf("wait for group %s: it cannot have %d members", group, members)
	}
	await(b.t, fmt.Sprintf("wait for %d members of group %s", members, group), func(ctx context.Context) error {
		coordinator, err := b.coordinator(ctx, group)
		if err != nil {
			return err
		}
		found, err := coordinator.describeGroup(ctx, group)
		if err == nil && (found.members != members || members > 0 && found.state != "Stable") {
			return fmt.Errorf("it is %s, and has %d", found.state, found.members)
		}
		return err
	})
}

// WaitForGroup is [Broker.WaitForGroup] for the whole cluster.
func (c *Cluster) WaitForGroup(group string, members int) {
	c.t.Helper()
	c.brokers[0].WaitForGroup(group, members)
}

func (b *Broker) coordinator(ctx context.Context, group string) (*run, error) {
	r, err := b.anyRunning()
	if err != nil {
		return nil, err
	}
	response := &kmsg.FindCoordinatorResponse{}
	if err := r.request(ctx, &kmsg.FindCoordinatorRequest{Version: 3, CoordinatorKey: group}, response); err != nil {
		return nil, err
	}
	if err := responseError(response.ErrorCode, response.ErrorMessage); err != nil {
		return nil, err
	}
	return b.runningBroker(response.NodeID)
}

type groupState struct {
	state   string
	members int
}

// describeGroup tries each kind of group. It sends the requests of the newer kinds only for a group
// that is listed, because settings can disable them.
func (r *run) describeGroup(ctx context.Context, group string) (groupState, error) {
	classic := &kmsg.DescribeGroupsResponse{}
	if err := r.request(ctx, &kmsg.DescribeGroupsRequest{Version: 5, Groups: []string{group}}, classic); err != nil {
		return groupState{}, err
	}
	g := classic.Groups[0]
	if g.ErrorCode != 0 || g.State != "Dead" {
		return groupState{classicState(g), len(g.Members)}, responseError(g.ErrorCode, nil)
	}
	listed := &kmsg.ListGroupsResponse{}
	if err := r.request(ctx, &kmsg.ListGroupsRequest{Version: 4}, listed); err != nil {
		return groupState{}, err
	}
	for _, other := range listed.Groups {
		if other.Group == group {
			return r.describeNewerGroup(ctx, group, other.ProtocolType)
		}
	}
	return groupState{state: "unknown"}, responseError(listed.ErrorCode, nil)
}

// classicState corrects the coordinator's state, which is Stable between the two rounds of a
// cooperative rebalance. Then a member has joined with a partition that nobody was assigned.
func classicState(g kmsg.DescribeGroupsResponseGroup) string {
	if g.State != "Stable" || g.ProtocolType != "consumer" {
		return g.State
	}
	var owned []kmsg.ConsumerMemberMetadataOwnedPartition
	assigned := map[string][]int32{}
	for _, member := range g.Members {
		var subscription kmsg.ConsumerMemberMetadata
		if subscription.ReadFrom(member.ProtocolMetadata) == nil {
			owned = append(owned, subscription.OwnedPartitions...)
		}
		var assignment kmsg.ConsumerMemberAssignment
		if len(member.MemberAssignment) > 0 && assignment.ReadFrom(member.MemberAssignment) != nil {
			return g.State
		}
		for _, topic := range assignment.Topics {
			assigned[topic.Topic] = append(assigned[topic.Topic], topic.Partitions...)
		}
	}
	for _, topic := range owned {
		for _, partition := range topic.Partitions {
			if !slices.Contains(assigned[topic.Topic], partition) {
				return fmt.Sprintf("revoking %s-%d", topic.Topic, partition)
			}
		}
	}
	return g.State
}

func (r *run) describeNewerGroup(ctx context.Context, group, protocol string) (found groupState, err error) {
	var code int16
	switch protocol {
	case "streams":
		response := &kmsg.StreamsGroupDescribeResponse{}
		if err := r.request(ctx, &kmsg.StreamsGroupDescribeRequest{Groups: []string{group}}, response); err != nil {
			return found, err
		}
		g := response.Groups[0]
		found, code = groupState{g.State, len(g.Members)}, g.ErrorCode
	case "share":
		response := &kmsg.ShareGroupDescribeResponse{}
		if err := r.request(ctx, &kmsg.ShareGroupDescribeRequest{Version: 1, GroupIDs: []string{group}}, response); err != nil {
			return found, err
		}
		g := response.Groups[0]
		found, code = groupState{g.GroupState, len(g.Members)}, g.ErrorCode
	default:
		response := &kmsg.ConsumerGroupDescribeResponse{}
		if err := r.request(ctx, &kmsg.ConsumerGroupDescribeRequest{Groups: []string{group}}, response); err != nil {
			return found, err
		}
		g := response.Groups[0]
		found, code = groupState{g.State, len(g.Members)}, g.ErrorCode
	}
	if code == kerr.GroupIDNotFound.Code {
		return found, errors.New("the group is being created or deleted")
	}
	return found, responseError(code, nil)
}
