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
// is incomplete. With topics, the list may lack the groups that have no member and no offset in them.
func (c *Client) ListGroups(ctx context.Context, topics ...string) ([]GroupSummary, error) {
	responses, err := askCoordinators(ctx, c, listGroupsRequest(topics), func(r *kmsg.ListGroupsResponse) (int16, *kmsg.Tags) { return r.ErrorCode, &r.UnknownTags })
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

// maxFilterTopics keeps the tagged field far below the size that a broker accepts.
const maxFilterTopics = 1000

func listGroupsRequest(topics []string) *kmsg.ListGroupsRequest {
	if len(topics) > maxFilterTopics {
		topics = nil
	}
	request := kmsg.NewPtrListGroupsRequest()
	adminapi.Put(&request.UnknownTags, adminapi.Coverage{Topics: topics})
	return request
}

// GroupNames lists the groups of the brokers that answer, in order.
func (c *Client) GroupNames(ctx context.Context) ([]string, error) {
	groups, err := c.servedGroups(ctx)
	return namesOfGroups(groups), err
}

func namesOfGroups(groups []kmsg.ListGroupsResponseGroup) []string {
	names := make([]string, len(groups))
	for i := range groups {
		names[i] = groups[i].Group
	}
	return unique(names)
}

// servedGroups lists the groups that are served now. It asks for the coverage, because franz-go
// would retry the error of an incomplete list until the timeout.
func (c *Client) servedGroups(ctx context.Context, topics ...string) ([]kmsg.ListGroupsResponseGroup, error) {
	response, err := listGroupsRequest(topics).RequestWith(ctx, c.raw)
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

// offers reports whether the cluster advertises an API.
func (c *Client) offers(ctx context.Context, key kmsg.Key) (bool, error) {
	versions, err := c.versions(ctx)
	return err == nil && versions.HasKey(key.Int16()), err
}

func (c *Client) versions(ctx context.Context) (*kversion.Versions, error) {
	response, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, c.raw)
	if err != nil {
		return nil, err
	}
	return kversion.FromApiVersionsResponse(response), nil
}

// checkKnownType refuses an active group of a later or disabled type, which the other requests
// call unknown.
func checkKnownType(name string, listed []kmsg.ListGroupsResponseGroup) error {
	for _, g := range listed {
		if g.Group == name && g.GroupState != stateDead && g.GroupState != stateEmpty {
			return fmt.Errorf("the group is %s, but this command cannot describe it (type: %s)", g.GroupState, cmp.Or(g.GroupType, "unknown"))
		}
	}
	return nil
}

func (c *Client) noSuchGroup(ctx context.Context, name string) error {
	listed, _ := c.servedGroups(ctx) // the error is complete without a suggestion
	return noSuchGroupAmong(name, listed)
}

func noSuchGroupAmong(name string, listed []kmsg.ListGroupsResponseGroup) error {
	existing := slices.DeleteFunc(namesOfGroups(listed), func(other string) bool { return other == name })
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
