package admin

import (
	"cmp"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
)

// GroupMember is a member with its partitions.
type GroupMember struct {
	Member

	// Type is the member's protocol. A consumer group has "classic" members while it migrates. It is
	// empty if the broker does not say.
	Type string `json:"type"`
	// Lag is the sum over the assigned partitions whose lag is known.
	Lag        int64                `json:"lag"`
	Assignment display.PartitionSet `json:"assignment"`

	// Members of a classic group lack the fields below.
	Epoch            *int32               `json:"epoch,omitempty"`
	TargetAssignment display.PartitionSet `json:"targetAssignment,omitzero"`
	SubscribedTopics []string             `json:"subscribedTopics,omitempty"`
	SubscribedRegex  string               `json:"subscribedRegex,omitempty"`
	Streams          *StreamsMember       `json:"streams,omitempty"`
}

// members lists the members. With a topic, it leaves out the partitions of other topics.
func (d *description) members(topic string) []GroupMember {
	if d.share != nil {
		return d.share.members(topic)
	}
	if d.streams != nil {
		return d.streams.members(topic)
	}
	members := []GroupMember{}
	for i := range d.Members {
		m := &d.Members[i]
		alone := kadm.DescribedGroup{Members: d.Members[i : i+1]}
		members = append(members, GroupMember{
			Member: Member{m.MemberID, m.InstanceID, m.ClientID, m.ClientHost, classicRack(m)},
			Type:   typeClassic, Assignment: partitionSet(alone.AssignedPartitions(), topic),
		})
	}
	if d.consumer != nil {
		for i := range d.consumer.Members {
			members = append(members, consumerMember(&d.consumer.Members[i], topic))
		}
	}
	return members
}

// classicRack reads the rack from a consumer's subscription (KIP-881).
func classicRack(m *kadm.DescribedGroupMember) string {
	if subscription, is := m.Join.AsConsumer(); is {
		return rackOf(subscription.Rack)
	}
	return ""
}

func rackOf(id *string) string { return *cmp.Or(id, new("")) }

func consumerMember(m *kadm.ConsumerGroupMember, topic string) GroupMember {
	member := GroupMember{
		Member:     Member{m.MemberID, m.InstanceID, m.ClientID, m.ClientHost, rackOf(m.RackID)},
		Assignment: partitionSet(m.Assignment, topic), TargetAssignment: partitionSet(m.TargetAssignment, topic),
		Epoch: &m.MemberEpoch, SubscribedTopics: m.SubscribedTopics,
	}
	switch m.MemberType {
	case 0:
		member.Type = typeClassic
	case 1:
		member.Type = typeConsumer
	}
	if m.SubscribedTopicRegex != nil {
		member.SubscribedRegex = *m.SubscribedTopicRegex
	}
	return member
}

func partitionSet(topics kadm.TopicsSet, only string) display.PartitionSet {
	set := display.PartitionSet{}
	for topic, partitions := range topics {
		if len(partitions) > 0 && (only == "" || topic == only) {
			set[topic] = slices.Sorted(maps.Keys(partitions))
		}
	}
	return set
}

type topicPartition struct {
	topic     string
	partition int32
}

func ownersOf(members []GroupMember) map[topicPartition]*GroupMember {
	owners := map[topicPartition]*GroupMember{}
	for i := range members {
		for topic, partitions := range members[i].Assignment {
			for _, partition := range partitions {
				owners[topicPartition{topic, partition}] = &members[i]
			}
		}
	}
	return owners
}
