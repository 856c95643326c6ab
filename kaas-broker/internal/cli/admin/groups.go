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

func (d *description) setConsumer(g *kadm.DescribedConsumerGroup) {
	d.consumer, d.Err = g, nil
	d.State, d.ProtocolType, d.Protocol = g.State, "consumer", g.AssignorName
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
			described.setConsumer(g)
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

func partitionName(topic string, partition int32) string {
	return fmt.Sprintf("%s-%d", topic, partition)
}
