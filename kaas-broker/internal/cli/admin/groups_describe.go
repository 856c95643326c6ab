package admin

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
)

// DescribeGroups describes groups. With a topic, it leaves out the partitions of other topics. It does
// not use kadm's Lag, which returns neither a result nor an error if the client may not fetch a group's
// offsets.
func (c *Client) DescribeGroups(ctx context.Context, names []string, topic string) []Group {
	names = unique(names)
	found, noTopic := c.findGroups(ctx, names), c.checkTopic(ctx, topic)
	groups := make([]Group, len(names))
	var consuming []*Group
	sharing := map[string]*Group{}
	var read []string
	for i, name := range names {
		g, f := &groups[i], found[name]
		*g = Group{GroupSummary: GroupSummary{Name: name, Coordinator: -1}, Members: []GroupMember{}, Partitions: []PartitionLag{}}
		g.Error = errorText(cmp.Or(f.err, noTopic))
		if g.Error != "" {
			continue
		}
		g.fillIn(&f.description, topic)
		if f.share != nil {
			sharing[name] = g
			read = slices.AppendSeq(read, maps.Keys(f.share.partitions(topic)))
			continue
		}
		consuming = append(consuming, g)
		read = append(read, f.addReadTopics(g.Members, topic)...)
	}
	starts, ends := c.boundsOf(ctx, unique(read))
	for _, g := range consuming {
		g.addLag(found[g.Name], topic, starts, ends)
	}
	for name, g := range sharing {
		g.addShareLag(found[name].share, topic, starts, ends)
	}
	c.addDeadLetters(ctx, sharing)
	return groups
}

// fillIn sets all but the lag.
func (g *Group) fillIn(described *description, topic string) {
	g.GroupSummary = GroupSummary{g.Name, described.State, described.ProtocolType, described.Coordinator.NodeID, typeClassic}
	g.Assignor, g.Members = described.Protocol, described.members(topic)
	if consumer := described.consumer; consumer != nil {
		g.Type, g.Epoch, g.AssignmentEpoch = typeConsumer, &consumer.Epoch, &consumer.AssignmentEpoch
	}
	if streams := described.streams; streams != nil {
		g.Type, g.Epoch, g.AssignmentEpoch, g.Streams = typeStreams, &streams.Epoch, &streams.AssignmentEpoch, streams.details()
	}
	if share := described.share; share != nil {
		g.Type, g.Epoch, g.AssignmentEpoch = typeShare, &share.GroupEpoch, &share.AssignmentEpoch
	}
}

// addReadTopics gives committed an entry for each topic that the group reads. It returns those topics,
// or with a name only that one of them.
func (f *foundGroup) addReadTopics(members []GroupMember, only string) (topics []string) {
	addTopics(f.committed, f.JoinTopics())
	if f.consumer != nil {
		addTopics(f.committed, f.consumer.SubscribedTopics())
	}
	// kadm finds only the partitions of classic members by itself.
	for at := range ownersOf(members) {
		if _, found := f.committed.Lookup(at.topic, at.partition); !found {
			f.committed.Add(kadm.OffsetResponse{Offset: kadm.Offset{Topic: at.topic, Partition: at.partition, At: -1}})
		}
	}
	for topic := range f.committed {
		if only == "" || topic == only {
			topics = append(topics, topic)
		}
	}
	return topics
}

// addLag lists all partitions of the topics that the group reads, and sums up their lag for the
// group and its members. Without a start offset, the lag counts from 0.
func (g *Group) addLag(f *foundGroup, topic string, allStarts, allEnds listedOffsets) {
	owners := ownersOf(g.Members)
	starts, ends := kadm.ListedOffsets{}, kadm.ListedOffsets{}
	for name := range f.committed {
		if topic == "" || name == topic {
			starts[name], ends[name] = allStarts.offsets[name], allEnds.offsets[name]
		}
	}
	for _, lag := range kadm.CalculateGroupLagWithStartOffsets(f.DescribedGroup, f.committed, starts, ends).Sorted() {
		if topic != "" && lag.Topic != topic || lag.Partition < 0 {
			continue
		}
		end, err := allEnds.of(lag.Topic, lag.Partition)
		if isDeleted(err) {
			continue
		}
		g.Lag += max(lag.Lag, 0)
		one := PartitionLag{Topic: lag.Topic, Partition: lag.Partition, Committed: lag.Commit.At, EndOffset: end, Lag: lag.Lag, Error: errorText(cmp.Or(err, lag.Err))}
		one.compareWithStart(starts)
		if owner := owners[topicPartition{lag.Topic, lag.Partition}]; owner != nil {
			one.Member = &owner.Member
			owner.Lag += max(lag.Lag, 0)
		}
		g.Partitions = append(g.Partitions, one)
	}
}
