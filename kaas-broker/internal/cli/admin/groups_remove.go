package admin

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// leaveEpoch is the member epoch of a heartbeat with which a member leaves for good.
const leaveEpoch = -1

// RemoveMembers removes members from a group, which then rebalances. Each name is a member id or a
// group.instance.id, and no names mean all members. An unknown name removes nobody.
func (c *Client) RemoveMembers(ctx context.Context, group string, names []string, dryRun bool) ([]Outcome, error) {
	described, _, err := c.group(ctx, group)
	if err == nil && described.State == stateDead {
		err = c.noSuchGroup(ctx, group)
	}
	if err == nil && dryRun {
		err = checkGroupACL(&described, kmsg.ACLOperationRead, "Read")
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", group, err)
	}
	members, err := namedMembers(described.members(""), names)
	if err != nil {
		return nil, fmt.Errorf("%s: %w; nothing was changed", group, err)
	}
	if len(members) == 0 {
		return []Outcome{{Name: group, Action: Unchanged}}, nil
	}
	outcomes := make([]Outcome, len(members))
	for i, m := range members {
		var err error
		if !dryRun {
			err = retry(ctx, func() error { return c.leave(ctx, &described, group, m.Member) })
		}
		outcomes[i] = Outcome{Name: "member " + m.name() + " of " + group, Action: Removed}
		outcomes[i].finish(dryRun, err)
	}
	return outcomes, nil
}

// name is the id that outlasts a restart, if the member has one.
func (m Member) name() string { return *cmp.Or(m.InstanceID, &m.ID) }

func namedMembers(members []GroupMember, names []string) ([]GroupMember, error) {
	if len(names) == 0 {
		return members, nil
	}
	var known []string
	for _, m := range members {
		known = append(known, m.ID, m.name())
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, WithMessage(kerr.UnknownMemberID, "the group has no member "+name+didYouMean(name, known))
		}
	}
	return slices.DeleteFunc(members, func(m GroupMember) bool {
		return !slices.Contains(names, m.ID) && !slices.Contains(names, m.name())
	}), nil
}

// leave sends the request with which the member itself would leave. LeaveGroup serves only the
// classic and the consumer protocol.
func (c *Client) leave(ctx context.Context, g *description, group string, m Member) error {
	switch {
	case g.share != nil:
		request := kmsg.NewPtrShareGroupHeartbeatRequest()
		request.GroupID, request.MemberID, request.MemberEpoch = group, m.ID, leaveEpoch
		response, err := request.RequestWith(ctx, c.raw)
		if err != nil {
			return err
		}
		return errorOf(response.ErrorCode, response.ErrorMessage)
	case g.streams != nil:
		request := kmsg.NewPtrStreamsGroupHeartbeatRequest()
		request.Group, request.MemberID, request.InstanceID, request.MemberEpoch = group, m.ID, m.InstanceID, leaveEpoch
		response, err := request.RequestWith(ctx, c.raw.Broker(int(g.Coordinator.NodeID)))
		if err != nil {
			return err
		}
		return errorOf(response.ErrorCode, response.ErrorMessage)
	}
	leaving := kmsg.LeaveGroupRequestMember{InstanceID: m.InstanceID, Reason: new("removed by kaas groups remove-member")}
	if m.InstanceID == nil {
		leaving.MemberID = m.ID
	}
	request := kmsg.NewPtrLeaveGroupRequest()
	request.Group, request.Members = group, []kmsg.LeaveGroupRequestMember{leaving}
	response, err := request.RequestWith(ctx, c.raw)
	switch {
	case err != nil:
		return err
	case response.ErrorCode != 0 || len(response.Members) != 1:
		return cmp.Or(kerr.ErrorForCode(response.ErrorCode), ErrNoAnswer)
	default:
		return kerr.ErrorForCode(response.Members[0].ErrorCode)
	}
}
