package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// GroupSummary is a group in a list.
type GroupSummary struct {
	Name         string `json:"name"`
	State        string `json:"state"`
	ProtocolType string `json:"protocolType"`
	Coordinator  int32  `json:"coordinator"`
	// Type is the group protocol: "classic", "consumer" (KIP-848), "share" or "streams".
	Type string `json:"type"`
}

// Group is a group with its members and its lag.
type Group struct {
	GroupSummary

	Assignor string `json:"assignor"`
	// Classic groups have no epochs.
	Epoch           *int32 `json:"epoch,omitempty"`
	AssignmentEpoch *int32 `json:"assignmentEpoch,omitempty"`
	// Lag is the sum over the partitions whose lag is known.
	Lag        int64          `json:"lag"`
	Members    []GroupMember  `json:"members"`
	Partitions []PartitionLag `json:"partitions"`
	// DeadLetters is nil unless a share group of kaas has a dead-letter topic, or has had one.
	DeadLetters *adminapi.DeadLetters `json:"deadLetters,omitempty"`
	Streams     *StreamsGroup         `json:"streams,omitempty"`
	Error       string                `json:"error,omitempty"`
}

// Member identifies a member of a Group.
type Member struct {
	ID         string  `json:"id"`
	InstanceID *string `json:"instanceId,omitempty"`
	ClientID   string  `json:"clientId"`
	Host       string  `json:"host"`
	// Rack is the member's client.rack, or empty if it has sent none.
	Rack string `json:"rack,omitempty"`
}

// PartitionLag is how far a group is behind in a partition. -1 stands for an unknown number.
// Without a committed offset, the lag is the whole partition. For a share group, Committed is the
// start offset.
type PartitionLag struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Committed int64   `json:"committedOffset"`
	EndOffset int64   `json:"endOffset"`
	Lag       int64   `json:"lag"`
	Member    *Member `json:"member,omitempty"`
	Error     string  `json:"error,omitempty"`
	// Missed counts the offsets that were deleted before the group read them.
	Missed int64 `json:"missed"`
	// BehindMs is the age of the next record, and 0 if there is none. Only AddBehind sets it.
	BehindMs *int64 `json:"behindMs,omitempty"`

	next int64 // the first unread offset that the log still has
}

// compareWithStart sets the fields that follow from the log start offset.
func (p *PartitionLag) compareWithStart(starts kadm.ListedOffsets) {
	start, _ := offsetOf(starts, nil, p.Topic, p.Partition)
	p.Missed, p.next = -1, max(start, p.Committed)
	if start >= 0 && p.Committed >= 0 {
		p.Missed = p.next - p.Committed
	}
}

// Types of groups. Brokers that report no type have only classic groups.
const (
	typeClassic  = "classic"
	typeConsumer = "consumer"
	typeShare    = "share"
	typeStreams  = "streams"
)

// States of a group without members.
const (
	stateEmpty = "Empty"
	stateDead  = "Dead" // the coordinator does not know the group
)

// ListGroups lists the groups that the client may describe, in order. Beside an error, the list
// is incomplete.
func (c *Client) ListGroups(ctx context.Context) ([]GroupSummary, error) {
	request := kmsg.NewPtrListGroupsRequest()
	adminapi.Put(&request.UnknownTags, adminapi.Coverage{})
	responses, err := askCoordinators(ctx, c, request, func(r *kmsg.ListGroupsResponse) (int16, *kmsg.Tags) { return r.ErrorCode, &r.UnknownTags })
	if err != nil {
		err = fmt.Errorf("list groups: %w", err)
	}
	list := []GroupSummary{}
	for broker, response := range responses {
		for _, g := range response.Groups {
			list = append(list, GroupSummary{g.Group, g.GroupState, g.ProtocolType, broker, cmp.Or(strings.ToLower(g.GroupType), typeClassic)})
		}
	}
	slices.SortFunc(list, func(a, b GroupSummary) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(list, func(a, b GroupSummary) bool { return a.Name == b.Name }), err
}

// GroupNames lists the groups of the brokers that answer, in order.
func (c *Client) GroupNames(ctx context.Context) ([]string, error) {
	groups, err := c.servedGroups(ctx)
	names := make([]string, len(groups))
	for i := range groups {
		names[i] = groups[i].Group
	}
	return unique(names), err
}

// servedGroups lists the groups that are served now. It asks for the coverage, because franz-go
// would retry the error of an incomplete list until the timeout.
func (c *Client) servedGroups(ctx context.Context) ([]kmsg.ListGroupsResponseGroup, error) {
	request := kmsg.NewPtrListGroupsRequest()
	adminapi.Put(&request.UnknownTags, adminapi.Coverage{})
	response, err := request.RequestWith(ctx, c.raw)
	if response == nil {
		return nil, err
	}
	return response.Groups, cmp.Or(err, kerr.ErrorForCode(response.ErrorCode))
}

// DescribeGroups describes groups. With a topic, it leaves out the partitions of other topics.
func (c *Client) DescribeGroups(ctx context.Context, names []string, topic string) []Group {
	groups := []Group{}
	for _, name := range unique(names) {
		g := Group{GroupSummary: GroupSummary{Name: name, Coordinator: -1}, Members: []GroupMember{}, Partitions: []PartitionLag{}}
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
		c.addShareLag(ctx, g, share, topic)
		g.DeadLetters, err = c.deadLetters(ctx, g.Name)
		return err
	}
	addTopics(committed, described.JoinTopics())
	if described.consumer != nil {
		addTopics(committed, described.consumer.SubscribedTopics())
	}
	c.addLag(ctx, g, described.DescribedGroup, committed, topic)
	return nil
}

// addLag lists all partitions of the topics that the group reads, and sums up their lag for the
// group and its members.
func (c *Client) addLag(ctx context.Context, g *Group, described kadm.DescribedGroup, committed kadm.OffsetResponses, topic string) {
	owners := ownersOf(g.Members)
	// kadm finds only the partitions of classic members by itself.
	for at := range owners {
		if _, found := committed.Lookup(at.topic, at.partition); !found {
			committed.Add(kadm.OffsetResponse{Offset: kadm.Offset{Topic: at.topic, Partition: at.partition, At: -1}})
		}
	}
	starts, ends, unknown := kadm.ListedOffsets{}, kadm.ListedOffsets{}, map[string]error{}
	for name := range committed {
		if topic == "" || name == topic {
			first, _ := c.listOffsets(ctx, name, c.adm.ListStartOffsets) // without it the lag counts from 0
			last, err := c.listOffsets(ctx, name, c.adm.ListEndOffsets)
			starts[name], ends[name], unknown[name] = first[name], last[name], err
		}
	}
	for _, lag := range kadm.CalculateGroupLagWithStartOffsets(described, committed, starts, ends).Sorted() {
		if topic != "" && lag.Topic != topic || lag.Partition < 0 {
			continue
		}
		end, err := offsetOf(ends, unknown[lag.Topic], lag.Topic, lag.Partition)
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

// isDeleted recognizes the partitions of a deleted topic, which a member keeps until it rebalances.
func isDeleted(err error) bool { return errors.Is(err, kerr.UnknownTopicOrPartition) }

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

// description is a group of any type. Only a classic group has its members in DescribedGroup.
type description struct {
	kadm.DescribedGroup

	consumer *kadm.DescribedConsumerGroup // nil for other types
	share    *shareGroup                  // likewise
	streams  *streamsGroup                // likewise
}

// group returns a group and its committed offsets. An unknown group has the state Dead.
func (c *Client) group(ctx context.Context, name string) (described description, committed kadm.OffsetResponses, err error) {
	err = retry(ctx, func() error {
		groups, err := c.adm.DescribeGroups(ctx, name)
		if err != nil {
			return shardError(err)
		}
		described = description{DescribedGroup: groups[name]}
		if errors.Is(described.Err, kerr.GroupIDNotFound) { // Kafka 4
			described.State, described.Err = stateDead, nil
		}
		if described.Err != nil {
			return WithMessage(described.Err, described.ErrMessage)
		}
		if described.State == stateDead { // DescribeGroups knows only classic groups
			if described.consumer, err = c.consumerGroup(ctx, name); err != nil {
				return err
			}
		}
		if g := described.consumer; g != nil {
			described.State, described.ProtocolType, described.Protocol = g.State, "consumer", g.AssignorName
		}
		if described.State == stateDead {
			if described.share, err = c.shareGroup(ctx, name); err != nil {
				return err
			}
		}
		if g := described.share; g != nil {
			described.State, described.ProtocolType, described.Protocol = g.GroupState, typeShare, g.Assignor
			committed = g.starts()
			return nil
		}
		if described.State == stateDead {
			if described.streams, err = c.streamsGroup(ctx, name, described.Coordinator.NodeID); err != nil {
				return err
			}
		}
		if g := described.streams; g != nil {
			described.State, described.ProtocolType, described.Protocol = g.State, typeStreams, *cmp.Or(g.AssignorName, new(""))
		}
		committed, err = c.adm.FetchOffsets(ctx, name)
		return err
	})
	if err == nil && described.State == stateDead {
		err = c.checkKnownType(ctx, name)
	}
	return described, committed, err
}

// offers reports whether the cluster advertises an API.
func (c *Client) offers(ctx context.Context, key kmsg.Key) (bool, error) {
	versions, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, c.raw)
	return err == nil && kversion.FromApiVersionsResponse(versions).HasKey(key.Int16()), err
}

// consumerGroup returns nil if there is no such consumer group, or the cluster cannot have any.
func (c *Client) consumerGroup(ctx context.Context, name string) (*kadm.DescribedConsumerGroup, error) {
	if offered, err := c.offers(ctx, kmsg.ConsumerGroupDescribe); !offered {
		return nil, err
	}
	groups, err := c.adm.DescribeConsumerGroups(ctx, name)
	if err != nil {
		return nil, shardError(err)
	}
	switch g, found := groups[name]; {
	case !found:
		return nil, ErrNoAnswer
	case errors.Is(g.Err, kerr.GroupIDNotFound), errors.Is(g.Err, kerr.UnsupportedVersion):
		return nil, nil
	default:
		return &g, g.Err
	}
}

// checkKnownType refuses an active group of a later or disabled type, which the other requests
// call unknown.
func (c *Client) checkKnownType(ctx context.Context, name string) error {
	listed, _ := c.servedGroups(ctx) // a group that is not listed is unknown
	for _, g := range listed {
		if g.Group == name && g.GroupState != stateDead && g.GroupState != stateEmpty {
			return fmt.Errorf("the group is %s, but this command cannot describe it (type: %s)", g.GroupState, cmp.Or(g.GroupType, "unknown"))
		}
	}
	return nil
}

func (c *Client) noSuchGroup(ctx context.Context, name string) error {
	existing, _ := c.GroupNames(ctx) // the error is complete without a suggestion
	existing = slices.DeleteFunc(existing, func(other string) bool { return other == name })
	return WithMessage(kerr.GroupIDNotFound, "no such group"+didYouMean(name, existing))
}

// checkInactive refuses a group with members, as its coordinator would.
func checkInactive(g *description) error {
	if g.State == stateEmpty || g.State == stateDead {
		return nil
	}
	members := g.members("")
	message := fmt.Sprintf("the group is %s (members: %d); stop its consumers first", g.State, len(members))
	if slices.ContainsFunc(members, func(m GroupMember) bool { return m.InstanceID != nil }) {
		message += "; a static member then stays until its session timeout, or until kaas groups remove-member"
	}
	return WithMessage(kerr.NonEmptyGroup, message)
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
			err = c.mayDeleteGroup(ctx, &described)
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
