package admin

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/groupoffsets"
)

// ListedGroup is a group in a list, with the lag that DescribeGroups would sum up.
type ListedGroup struct {
	GroupSummary

	// Lag is -1 if the lag of a partition is unknown.
	Lag int64 `json:"lag"`
	// Missed counts the offsets that were deleted unread. It is -1 if unknown, as for share groups.
	Missed int64 `json:"missed"`
}

// ListGroupsWithLag is ListGroups with each group's lag. It asks for all groups at once, and a
// failure only leaves their lag unknown.
//
// With a topic, it lists the groups that have an offset or a subscribed member in it, with their
// lag there. It also keeps the groups whose offsets cannot be read, because they may have one.
func (c *Client) ListGroupsWithLag(ctx context.Context, topic string) ([]ListedGroup, error) {
	if err := c.checkTopic(ctx, topic); err != nil {
		return nil, err
	}
	var topics []string
	if topic != "" {
		topics = []string{topic}
	}
	groups, err := c.ListGroups(ctx, topics...)
	ctx, cancel := context.WithTimeout(ctx, min(c.sideTimeout(), leaderTimeout))
	defer cancel()
	positions := c.positions(ctx, groups, topics...)
	unrelated := map[string]bool{}
	if topic != "" {
		for name, committed := range positions {
			maps.DeleteFunc(committed, func(other string, _ map[int32]kadm.OffsetResponse) bool { return other != topic })
			unrelated[name] = len(committed) == 0
		}
	}
	lags, missed := c.consumerLags(ctx, positions)
	for name, offsets := range c.shareOffsets(ctx, groups) {
		lags[name] = 0
		offsets.Each(func(o kadm.ShareOffset) {
			if topic == "" || o.Topic == topic {
				lags[name] = plusKnown(lags[name], max(o.Lag, 0), o.Err == nil)
			}
		})
		unrelated[name] = topic != "" && len(offsets[topic]) == 0
	}
	if topic != "" {
		for _, name := range c.groupsAssigned(ctx, topic) { // a share group has no offset before its first fetch
			unrelated[name] = false
		}
	}
	listed := []ListedGroup{}
	for _, g := range groups {
		if unrelated[g.Name] {
			continue
		}
		lag, known := lags[g.Name]
		deleted, counted := missed[g.Name]
		listed = append(listed, ListedGroup{g, plusKnown(0, lag, known), plusKnown(0, deleted, counted)})
	}
	return listed, err
}

// shareOffsets leaves out the groups that cannot be read.
func (c *Client) shareOffsets(ctx context.Context, groups []GroupSummary) map[string]kadm.ShareOffsets {
	var names []string
	for _, g := range groups {
		if g.IsShare() {
			names = append(names, g.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	offsets := map[string]kadm.ShareOffsets{}
	described, _ := c.adm.DescribeShareGroupOffsets(ctx, names...)
	for name, g := range described {
		if g.Err == nil {
			offsets[name] = g.Offsets
		}
	}
	return offsets
}

func plusKnown(sum, part int64, known bool) int64 {
	if sum < 0 || !known {
		return -1
	}
	return sum + part
}

// addTopics makes kadm count every partition of these topics, from its log start unless it has an
// offset. The status page and the metrics define lag in the same way.
func addTopics(committed kadm.OffsetResponses, topics []string) {
	for _, topic := range topics {
		if committed[topic] == nil {
			committed[topic] = map[int32]kadm.OffsetResponse{}
		}
	}
}

// positions returns the committed offsets of consumer groups, with an entry for each topic that the
// group reads. It leaves out the groups that cannot be read, and may leave out other topics than these.
func (c *Client) positions(ctx context.Context, groups []GroupSummary, topics ...string) map[string]kadm.OffsetResponses {
	var committing []groupoffsets.Group
	active := map[string][]string{} // by type
	for _, g := range groups {
		if g.IsShare() {
			continue
		}
		committing = append(committing, groupoffsets.Group{Name: g.Name})
		if g.State != stateEmpty {
			active[g.Type] = append(active[g.Type], g.Name)
		}
	}
	read := map[string][]string{} // the topics of each group's members
	for name, assigned := range c.streamsAssignments(ctx, active[typeStreams]) {
		read[name] = assigned.Topics()
	}
	// Without names, kadm would describe all groups.
	if names := active[typeClassic]; len(names) > 0 {
		described, _ := c.adm.DescribeGroups(ctx, names...)
		for name, g := range described {
			read[name] = append(g.AssignedPartitions().Topics(), g.JoinTopics()...)
		}
	}
	if names := active[typeConsumer]; len(names) > 0 {
		described, _ := c.adm.DescribeConsumerGroups(ctx, names...)
		for name, g := range described {
			read[name] = append(g.AssignedPartitions().Topics(), g.SubscribedTopics()...)
		}
	}
	positions := map[string]kadm.OffsetResponses{}
	for g, result := range groupoffsets.Read(ctx, c.raw, committing, false, topics...) {
		if result.Err != nil {
			continue
		}
		committed := kadm.OffsetResponses{}
		for _, o := range result.Offsets {
			committed.Add(kadm.OffsetResponse{Offset: kadm.Offset{Topic: o.Topic, Partition: o.Partition, At: o.At, LeaderEpoch: o.LeaderEpoch}, Err: o.Err})
		}
		addTopics(committed, read[g.Name])
		positions[g.Name] = committed
	}
	return positions
}

func (c *Client) consumerLags(ctx context.Context, positions map[string]kadm.OffsetResponses) (lags, missed map[string]int64) {
	var topics []string
	for _, committed := range positions {
		topics = slices.AppendSeq(topics, maps.Keys(committed))
	}
	var starts, ends kadm.ListedOffsets
	topics = unique(topics)
	if len(topics) > 1 {
		// One topic that is deleted, or hidden from the client, would fail the lists of all.
		existing, _ := c.TopicNames(ctx)
		topics = slices.DeleteFunc(topics, func(t string) bool {
			_, found := slices.BinarySearch(existing, t)
			return !found
		})
	}
	if len(topics) > 0 {
		starts, _ = c.adm.ListStartOffsets(ctx, topics...)
		ends, _ = c.adm.ListEndOffsets(ctx, topics...)
	}
	lags, missed = map[string]int64{}, map[string]int64{}
	for name, committed := range positions {
		lags[name], missed[name] = 0, 0
		for _, p := range kadm.CalculateGroupLagWithStartOffsets(kadm.DescribedGroup{State: stateEmpty}, committed, starts, ends).Sorted() {
			lags[name] = plusKnown(lags[name], max(p.Lag, 0), p.Err == nil)
			if p.Commit.At >= 0 {
				missed[name] = plusKnown(missed[name], max(p.Start.Offset-p.Commit.At, 0), p.Start.Err == nil)
			}
		}
	}
	return lags, missed
}
