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
	errs := make([]error, len(members))
	if !dryRun {
		errs = c.leave(ctx, &described, group, members)
	}
	outcomes := make([]Outcome, len(members))
	for i, m := range members {
		outcomes[i] = Outcome{Name: "member " + m.name() + " of " + group, Action: Removed}
		outcomes[i].finish(dryRun, errs[i])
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

// leave sends the requests with which the members themselves would leave, and returns an error for each.
// LeaveGroup takes them all, but serves only the classic and the consumer protocol.
func (c *Client) leave(ctx context.Context, g *description, group string, members []GroupMember) []error {
	if g.share != nil || g.streams != nil {
		return inParallel(members, func(m GroupMember) error {
			return retry(ctx, func() error { return c.sendLastHeartbeat(ctx, g, group, m.Member) })
		})
	}
	request := kmsg.NewPtrLeaveGroupRequest()
	request.Group = group
	for _, m := range members {
		leaving := kmsg.LeaveGroupRequestMember{InstanceID: m.InstanceID, Reason: new("removed by kaas groups remove-member")}
		if m.InstanceID == nil {
			leaving.MemberID = m.ID
		}
		request.Members = append(request.Members, leaving)
	}
	var response *kmsg.LeaveGroupResponse
	err := retry(ctx, func() (err error) {
		response, err = request.RequestWith(ctx, c.raw)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.ErrorCode)
	})
	if err != nil || len(response.Members) != len(members) {
		return slices.Repeat([]error{cmp.Or(err, ErrNoAnswer)}, len(members))
	}
	errs := make([]error, len(members))
	for i, m := range response.Members {
		errs[i] = kerr.ErrorForCode(m.ErrorCode)
	}
	return errs
}

func (c *Client) sendLastHeartbeat(ctx context.Context, g *description, group string, m Member) error {
	if g.share != nil {
		request := kmsg.NewPtrShareGroupHeartbeatRequest()
		request.GroupID, request.MemberID, request.MemberEpoch = group, m.ID, leaveEpoch
		response, err := request.RequestWith(ctx, c.raw)
		if err != nil {
			return err
		}
		return errorOf(response.ErrorCode, response.ErrorMessage)
	}
	request := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	request.Group, request.MemberID, request.InstanceID, request.MemberEpoch = group, m.ID, m.InstanceID, leaveEpoch
	response, err := request.RequestWith(ctx, c.raw.Broker(int(g.Coordinator.NodeID)))
	if err != nil {
		return err
	}
	return errorOf(response.ErrorCode, response.ErrorMessage)
}
