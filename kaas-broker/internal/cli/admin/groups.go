package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// GroupSummary is a group in a list.
type GroupSummary struct {
	Name         string `json:"name"`
	State        string `json:"state"`
	ProtocolType string `json:"protocolType"`
	Coordinator  int32  `json:"coordinator"`
}

// Group is a group with its members and its lag.
type Group struct {
	GroupSummary

	Assignor string `json:"assignor"`
	// Lag is the sum over the partitions whose lag is known.
	Lag        int64          `json:"lag"`
	Members    []Member       `json:"members"`
	Partitions []PartitionLag `json:"partitions"`
	Error      string         `json:"error,omitempty"`
}

// Member is a member of a Group.
type Member struct {
	ID         string  `json:"id"`
	InstanceID *string `json:"instanceId,omitempty"`
	ClientID   string  `json:"clientId"`
	Host       string  `json:"host"`
}

// PartitionLag is how far a group is behind in a partition. -1 stands for an unknown number.
// Without a committed offset, the lag is the whole partition.
type PartitionLag struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Committed int64   `json:"committedOffset"`
	EndOffset int64   `json:"endOffset"`
	Lag       int64   `json:"lag"`
	Member    *Member `json:"member,omitempty"`
	Error     string  `json:"error,omitempty"`
}

// States of a group without members.
const (
	stateEmpty = "Empty"
	stateDead  = "Dead" // the coordinator does not know the group
)

// ListGroups lists the groups that the client may describe, in order. It fails rather than leave
// out the groups of a broker that does not answer.
func (c *Client) ListGroups(ctx context.Context) ([]GroupSummary, error) {
	var groups kadm.ListedGroups
	err := retry(ctx, func() (err error) {
		groups, err = c.adm.ListGroups(ctx)
		return shardError(err)
	})
	if err != nil {
		return nil, fmt.Errorf("list groups: %w", err)
	}
	list := []GroupSummary{}
	for _, g := range groups.Sorted() {
		list = append(list, GroupSummary{g.Group, g.State, g.ProtocolType, g.Coordinator})
	}
	return list, nil
}

// GroupNames lists the groups of the brokers that answer, in order.
func (c *Client) GroupNames(ctx context.Context) ([]string, error) {
	groups, err := c.adm.ListGroups(ctx)
	return groups.Groups(), err
}

// DescribeGroups describes groups. With a topic, it leaves out the partitions of other topics.
func (c *Client) DescribeGroups(ctx context.Context, names []string, topic string) []Group {
	groups := []Group{}
	for _, name := range unique(names) {
		g := Group{GroupSummary: GroupSummary{Name: name, Coordinator: -1}, Members: []Member{}, Partitions: []PartitionLag{}}
		g.Error = errorText(c.describeGroup(ctx, &g, topic))
		groups = append(groups, g)
	}
	return groups
}

// describeGroup does not use kadm's Lag, which returns neither a result nor an error if the client
// may not fetch a group's offsets.
func (c *Client) describeGroup(ctx context.Context, g *Group, topic string) error {
	described, committed, err := c.group(ctx, g.Name)
	if err != nil {
		return err
	}
	if described.State == stateDead {
		return c.noSuchGroup(ctx, g.Name)
	}
	if err := c.checkTopic(ctx, topic); err != nil {
		return err
	}
	g.GroupSummary = GroupSummary{g.Name, described.State, described.ProtocolType, described.Coordinator.NodeID}
	g.Assignor = described.Protocol
	for i := range described.Members {
		g.Members = append(g.Members, *memberOf(&described.Members[i]))
	}
	topics := described.AssignedPartitions()
	topics.Merge(committed.Partitions())
	starts, ends, unknown := kadm.ListedOffsets{}, kadm.ListedOffsets{}, map[string]error{}
	for name := range topics {
		if topic == "" || name == topic {
			first, _ := listOffsets(ctx, name, c.adm.ListStartOffsets) // without it the lag counts from 0
			last, err := listOffsets(ctx, name, c.adm.ListEndOffsets)
			starts[name], ends[name], unknown[name] = first[name], last[name], err
		}
	}
	for _, lag := range kadm.CalculateGroupLagWithStartOffsets(described, committed, starts, ends).Sorted() {
		if topic != "" && lag.Topic != topic || lag.Partition < 0 {
			continue
		}
		end, err := offsetOf(ends, unknown[lag.Topic], lag.Topic, lag.Partition)
		g.Lag += max(lag.Lag, 0)
		g.Partitions = append(g.Partitions, PartitionLag{
			lag.Topic, lag.Partition, lag.Commit.At, end, lag.Lag, memberOf(lag.Member), errorText(cmp.Or(err, lag.Err)),
		})
	}
	return nil
}

// checkTopic fails if a topic is named and does not exist.
func (c *Client) checkTopic(ctx context.Context, topic string) error {
	if topic == "" {
		return nil
	}
	found, err := c.lookUp(ctx, []string{topic})
	if len(found) == 1 && found[0].err != nil && !isTransient(found[0].err) {
		return fmt.Errorf("topic %s: %w", topic, found[0].err)
	}
	return err
}

func memberOf(m *kadm.DescribedGroupMember) *Member {
	if m == nil {
		return nil
	}
	return &Member{m.MemberID, m.InstanceID, m.ClientID, m.ClientHost}
}

// group returns a group and its committed offsets. An unknown group has the state Dead.
func (c *Client) group(ctx context.Context, name string) (described kadm.DescribedGroup, committed kadm.OffsetResponses, err error) {
	err = retry(ctx, func() error {
		groups, err := c.adm.DescribeGroups(ctx, name)
		if err != nil {
			return shardError(err)
		}
		described = groups[name]
		if errors.Is(described.Err, kerr.GroupIDNotFound) { // Kafka 4
			described.State, described.Err = stateDead, nil
		}
		if described.Err != nil {
			return withMessage(described.Err, described.ErrMessage)
		}
		committed, err = c.adm.FetchOffsets(ctx, name)
		return err
	})
	if err == nil && described.State == stateDead {
		err = c.checkClassic(ctx, name)
	}
	return described, committed, err
}

// checkClassic refuses a group of Kafka 4's newer protocols, which DescribeGroups calls unknown.
func (c *Client) checkClassic(ctx context.Context, name string) error {
	listed, _ := c.adm.ListGroups(ctx) // a group that is not listed is unknown
	if g, found := listed[name]; found && g.State != stateDead && g.State != stateEmpty {
		return fmt.Errorf("the group is %s, but does not use the classic group protocol, the only one that this command knows", g.State)
	}
	return nil
}

func (c *Client) noSuchGroup(ctx context.Context, name string) error {
	existing, _ := c.GroupNames(ctx) // the error is complete without a suggestion
	existing = slices.DeleteFunc(existing, func(other string) bool { return other == name })
	return withMessage(kerr.GroupIDNotFound, "no such group"+didYouMean(name, existing))
}

// checkInactive refuses a group with members, as its coordinator would.
func checkInactive(g *kadm.DescribedGroup) error {
	if g.State == stateEmpty || g.State == stateDead {
		return nil
	}
	return withMessage(kerr.NonEmptyGroup, fmt.Sprintf("the group is %s (members: %d); stop its consumers first", g.State, len(g.Members)))
}

// DeleteGroups deletes inactive groups with their committed offsets.
func (c *Client) DeleteGroups(ctx context.Context, names []string, dryRun bool) []Outcome {
	var outcomes []Outcome
	for _, name := range unique(names) {
		o := Outcome{Name: name, Action: Deleted}
		described, committed, err := c.group(ctx, name)
		if err == nil && described.State == stateDead {
			err = c.noSuchGroup(ctx, name)
		}
		if err == nil && dryRun {
			err = c.mayDeleteGroup(ctx, name)
		}
		if err = cmp.Or(err, checkInactive(&described)); err == nil && !dryRun {
			var response kadm.DeleteGroupResponse
			response, err = c.adm.DeleteGroup(ctx, name)
			err = cmp.Or(shardError(err), response.Err)
		}
		for _, offset := range committed.Sorted() {
			o.Changes = append(o.Changes, Change{Key: partitionName(offset.Topic, offset.Partition), From: text(offset.At)})
		}
		o.finish(dryRun, err)
		outcomes = append(outcomes, o)
	}
	return outcomes
}

func partitionName(topic string, partition int32) string {
	return fmt.Sprintf("%s-%d", topic, partition)
}
