package admin

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
)

// shareGroup is a share group (KIP-932) with the start offset and lag of its partitions.
type shareGroup struct {
	kadm.DescribedShareGroup

	offsets kadm.ShareOffsets
}

// IsShare reports whether the group is a share group, whose partitions have a start offset in place
// of a committed one, and may have several members.
func (g *GroupSummary) IsShare() bool { return g.Type == typeShare }

func (c *Client) addShareGroups(ctx context.Context, names []string, found foundGroups) {
	groups, err := c.adm.DescribeShareGroups(ctx, names...)
	for _, name := range names {
		g, answered := groups[name]
		if isOtherProtocol(g.Err) {
			continue
		}
		f := found[name]
		f.share, f.err = &shareGroup{DescribedShareGroup: g}, answerOf(answered, g.Err, err)
		f.State, f.ProtocolType, f.Protocol = g.GroupState, typeShare, g.Assignor
	}
	names = found.names(func(g *foundGroup) bool { return g.err == nil && g.share != nil })
	if len(names) == 0 { // kadm would describe all
		return
	}
	offsets, err := c.adm.DescribeShareGroupOffsets(ctx, names...)
	for _, name := range names {
		g, answered := offsets[name]
		f := found[name]
		f.share.offsets, f.err = g.Offsets, answerOf(answered, g.Err, err)
		f.committed = f.share.starts()
	}
}

// addDeadLetters adds none if the coordinator reports none, as Apache Kafka does.
func (c *Client) addDeadLetters(ctx context.Context, groups map[string]*Group) {
	if len(groups) == 0 {
		return
	}
	request := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	for name := range groups {
		asked := kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: name, Topics: []kmsg.DescribeShareGroupOffsetsRequestGroupTopic{}}
		adminapi.Put(&asked.UnknownTags, adminapi.DeadLetters{})
		request.Groups = append(request.Groups, asked)
	}
	response, err := request.RequestWith(ctx, c.raw)
	for _, g := range groups {
		g.Error = errorText(cmp.Or(err, ErrNoAnswer))
	}
	if response == nil {
		return
	}
	for _, row := range response.Groups {
		g := groups[row.GroupID]
		if g == nil {
			continue
		}
		letters, found, err := adminapi.Get[adminapi.DeadLetters](&row.UnknownTags)
		if found {
			g.DeadLetters = &letters
		}
		g.Error = errorText(cmp.Or(kerr.ErrorForCode(row.ErrorCode), err))
	}
}

// IsShareGroup reports whether a group is a share group, and whether it exists at all.
func (c *Client) IsShareGroup(ctx context.Context, name string) (share, exists bool, err error) {
	g, _, err := c.group(ctx, name)
	return g.share != nil, g.State != stateDead, err
}

// starts returns the start offsets in the form of committed ones.
func (g *shareGroup) starts() kadm.OffsetResponses {
	starts := kadm.OffsetResponses{}
	g.offsets.Each(func(o kadm.ShareOffset) {
		starts.Add(kadm.OffsetResponse{Offset: kadm.Offset{Topic: o.Topic, Partition: o.Partition, At: o.StartOffset}})
	})
	return starts
}

func (g *shareGroup) members(topic string) []GroupMember {
	members := make([]GroupMember, len(g.Members))
	for i, m := range g.Members {
		members[i] = GroupMember{
			Member: Member{ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost, Rack: rackOf(m.RackID)}, Type: typeShare,
			Assignment: partitionSet(m.Assignment, topic), Epoch: &m.MemberEpoch, SubscribedTopics: m.SubscribedTopicNames,
		}
	}
	return members
}

// partitions are those that are assigned or have a start offset. With a topic, only its own count.
func (g *shareGroup) partitions(topic string) display.PartitionSet {
	all := g.AssignedPartitions()
	g.offsets.Each(func(o kadm.ShareOffset) { all.Add(o.Topic, o.Partition) })
	return partitionSet(all, topic)
}

// addShareLag lists the partitions. Only the broker knows their lag, because records after the start
// offset may be finished.
func (g *Group) addShareLag(share *shareGroup, topic string, starts, ends listedOffsets) {
	partitions := share.partitions(topic)
	for _, name := range slices.Sorted(maps.Keys(partitions)) {
		for _, index := range partitions[name] {
			o, found := share.offsets.Lookup(name, index)
			if !found {
				o.StartOffset, o.Lag = -1, -1
			}
			end, err := ends.of(name, index)
			if isDeleted(err) {
				continue
			}
			one := PartitionLag{Topic: name, Partition: index, Committed: o.StartOffset, EndOffset: end, Lag: o.Lag, Error: errorText(cmp.Or(o.Err, err))}
			one.compareWithStart(starts.offsets)
			g.Partitions = append(g.Partitions, one)
			g.Lag += max(o.Lag, 0)
		}
	}
	for i := range g.Members {
		for name, assigned := range g.Members[i].Assignment {
			for _, index := range assigned {
				g.Members[i].Lag += max(share.offsets[name][index].Lag, 0)
			}
		}
	}
}

// checkMayBeShare refuses to treat a group as a share group if it is not one and cannot become one.
func (c *Client) checkMayBeShare(ctx context.Context, g *description) error {
	if g.share == nil && g.State != stateDead {
		return errors.New("the group is not a share group; delete it first, or choose another name")
	}
	return c.CheckShareGroups(ctx, kmsg.AlterShareGroupOffsets)
}

// ErrNoShareGroups is an error of CheckShareGroups.
var ErrNoShareGroups = errors.New("the cluster does not support share groups")

// CheckShareGroups fails unless the cluster offers this API of share groups.
func (c *Client) CheckShareGroups(ctx context.Context, api kmsg.Key) error {
	if offered, err := c.offers(ctx, api); !offered {
		return cmp.Or(err, ErrNoShareGroups)
	}
	return nil
}

// alterShareOffsets is kadm's CommitOffsets for a share group.
func (c *Client) alterShareOffsets(ctx context.Context, group string, offsets kadm.Offsets) (kadm.OffsetResponses, error) {
	results, err := c.adm.AlterShareGroupOffsets(ctx, group, offsets)
	responses := kadm.OffsetResponses{}
	results.EachError(func(topic string, partition int32, err error) {
		responses.Add(kadm.OffsetResponse{Offset: kadm.Offset{Topic: topic, Partition: partition}, Err: err})
	})
	return responses, err
}
