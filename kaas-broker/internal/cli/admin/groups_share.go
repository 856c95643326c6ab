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
)

// shareGroup is a share group (KIP-932) with the start offset and lag of its partitions.
type shareGroup struct {
	kadm.DescribedShareGroup

	offsets kadm.ShareOffsets
}

// IsShare reports whether the group is a share group, whose partitions have a start offset in place
// of a committed one, and may have several members.
func (g *GroupSummary) IsShare() bool { return g.Type == typeShare }

// shareGroup returns nil if there is no such share group, or the cluster cannot have any.
func (c *Client) shareGroup(ctx context.Context, name string) (*shareGroup, error) {
	if offered, err := c.offers(ctx, kmsg.DescribeShareGroupOffsets); !offered {
		return nil, err
	}
	groups, err := c.adm.DescribeShareGroups(ctx, name)
	g, found := groups[name]
	switch {
	case err != nil || !found:
		return nil, cmp.Or(shardError(err), ErrNoAnswer)
	case errors.Is(g.Err, kerr.GroupIDNotFound), errors.Is(g.Err, kerr.UnsupportedVersion):
		return nil, nil
	case g.Err != nil:
		return nil, g.Err
	}
	offsets, err := c.adm.DescribeShareGroupOffsets(ctx, name)
	return &shareGroup{g, offsets[name].Offsets}, cmp.Or(shardError(err), offsets[name].Err)
}

// deadLetters returns nil if the coordinator reports none, as Apache Kafka and older releases do.
func (c *Client) deadLetters(ctx context.Context, name string) (letters *adminapi.DeadLetters, _ error) {
	request := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	request.Groups = []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: name, Topics: []kmsg.DescribeShareGroupOffsetsRequestGroupTopic{}}}
	adminapi.Put(&request.Groups[0].UnknownTags, adminapi.DeadLetters{})
	response, err := request.RequestWith(ctx, c.raw)
	if err != nil || len(response.Groups) == 0 {
		return nil, cmp.Or(err, ErrNoAnswer)
	}
	described, found, err := adminapi.Get[adminapi.DeadLetters](&response.Groups[0].UnknownTags)
	if found {
		letters = &described
	}
	return letters, cmp.Or(kerr.ErrorForCode(response.Groups[0].ErrorCode), err)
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

// addShareLag lists the partitions that are assigned or have a start offset. Only the broker knows
// their lag, because records after the start offset may be finished.
func (c *Client) addShareLag(ctx context.Context, g *Group, share *shareGroup, topic string) {
	all := share.AssignedPartitions()
	share.offsets.Each(func(o kadm.ShareOffset) { all.Add(o.Topic, o.Partition) })
	partitions := partitionSet(all, topic)
	for _, name := range slices.Sorted(maps.Keys(partitions)) {
		ends, unknown := c.listOffsets(ctx, name, c.adm.ListEndOffsets)
		var starts kadm.ListedOffsets
		if unknown == nil { // or else it would wait for a leader again
			starts, _ = c.listOffsets(ctx, name, c.adm.ListStartOffsets)
		}
		for _, index := range partitions[name] {
			o, found := share.offsets.Lookup(name, index)
			if !found {
				o.StartOffset, o.Lag = -1, -1
			}
			end, err := offsetOf(ends, unknown, name, index)
			if isDeleted(err) {
				continue
			}
			one := PartitionLag{Topic: name, Partition: index, Committed: o.StartOffset, EndOffset: end, Lag: o.Lag, Error: errorText(cmp.Or(o.Err, err))}
			one.compareWithStart(starts)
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
