package push

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

const (
	offsetsRetention = "offsets.retention.minutes"
	maxMetadata      = "offset.metadata.max.bytes"
	// defaultOffsetsRetention is Kafka's, in minutes.
	defaultOffsetsRetention = 7 * 24 * 60

	// The rebalance timeout removes the member of a killed command.
	rebalanceTimeoutMillis = 5_000
	maxJoins               = 64
)

// sessionTimeoutsMillis are tried in order, because the user may lack the ACL to read which ones
// the target allows.
var sessionTimeoutsMillis = []int32{45_000, 30_000, 10_000, 6_000, 60_000, 300_000, 1_800_000}

// readGroupSettings reads the target's limits for offsets. They stay unknown without
// DescribeConfigs on the cluster.
func (p *Push) readGroupSettings(ctx context.Context) error {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: strconv.Itoa(int(p.targetBroker)), ConfigNames: []string{offsetsRetention, maxMetadata},
	}}
	response, err := request.RequestWith(ctx, p.target.raw)
	if err != nil {
		return p.target.explain(err, "")
	}
	values := map[string]string{}
	for _, r := range response.Resources {
		for _, entry := range r.Configs {
			values[entry.Name] = text(entry.Value)
		}
	}
	p.maxMetadata = number(values, maxMetadata)
	if minutes := number(values, offsetsRetention); minutes < defaultOffsetsRetention && len(p.groups) > 0 {
		p.warnf("the target has %s=%d: start the consumers within that time after the last push, or repeat it", offsetsRetention, minutes)
	}
	return nil
}

// restartExpiry joins and leaves the target's empty classic groups. Kafka expires their offsets by
// the time at which the last member has left, which was the migration, and ignores later commits.
func (p *Push) restartExpiry(ctx context.Context) error {
	listed, err := admin.New(p.target.raw, p.Timeout).ListGroups(ctx)
	if err != nil {
		return p.target.explain(err, "Read on the groups")
	}
	var joins errgroup.Group
	joins.SetLimit(maxJoins)
	for _, l := range listed {
		if g := p.groups[l.Name]; g == nil || g.err != nil || isActive(l) || l.Type != "classic" || l.ProtocolType == "" {
			continue
		}
		joins.Go(func() error {
			if err := p.target.joinAndLeave(ctx, l); err != nil {
				return fmt.Errorf("group %s: restart the retention of its offsets: %w", l.Name, p.target.explain(err, aclCommit))
			}
			return nil
		})
	}
	return joins.Wait()
}

func (c *cluster) joinAndLeave(ctx context.Context, group admin.GroupSummary) error {
	// A join blocks its connection for group.initial.rebalance.delay.ms.
	client, err := kgo.NewClient(slices.Clone(c.raw.Opts())...)
	if err != nil {
		return err
	}
	defer client.Close()
	join := kmsg.NewPtrJoinGroupRequest()
	join.Group, join.ProtocolType = group.Name, group.ProtocolType
	join.RebalanceTimeoutMillis = rebalanceTimeoutMillis
	join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: new(kmsg.ConsumerMemberMetadata).AppendTo(nil)}}
	var joined *kmsg.JoinGroupResponse
	for _, timeout := range sessionTimeoutsMillis {
		join.SessionTimeoutMillis = timeout
		if joined, err = join.RequestWith(ctx, client); err != nil || joined.ErrorCode != kerr.InvalidSessionTimeout.Code {
			break
		}
	}
	if err == nil && joined.ErrorCode == kerr.MemberIDRequired.Code {
		join.MemberID = joined.MemberID
		joined, err = join.RequestWith(ctx, client)
	}
	if err == nil {
		err = kerr.ErrorForCode(joined.ErrorCode)
	}
	if errors.Is(err, kerr.UnknownMemberID) { // the group has just expired
		return retryError{err}
	} else if err != nil {
		return err
	}
	leave := kmsg.NewPtrLeaveGroupRequest()
	leave.Group, leave.Members = group.Name, []kmsg.LeaveGroupRequestMember{{MemberID: joined.MemberID}}
	left, err := leave.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(left.ErrorCode)
}
