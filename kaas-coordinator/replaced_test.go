package coordinator_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

// Only the successor has the group. The replaced coordinator must not say that it has no such group,
// member or offset, even though its last claim check is recent.
func TestReplacedCoordinatorDeniesNoGroup(t *testing.T) {
	ctx := context.Background()
	for name, ask := range map[string]func(*process, group.Identity) error{
		"JoinGroup": func(p *process, member group.Identity) error {
			r := joining("")
			r.MemberID = member.MemberID
			return failureOf(p.Join(ctx, "g", r))
		},
		"SyncGroup": func(p *process, member group.Identity) error {
			return failureOf(p.Sync(ctx, "g", group.SyncRequest{Identity: member}))
		},
		"Heartbeat": func(p *process, member group.Identity) error { return p.Heartbeat(ctx, "g", member) },
		"LeaveGroup": func(p *process, member group.Identity) error {
			return failureOf(p.Leave(ctx, "g", []group.LeaveRequest{{MemberID: member.MemberID}}))
		},
		"OffsetCommit": func(p *process, member group.Identity) error { return p.commitAs("g", member, commitOf("in", 0, 2)) },
		"OffsetFetch": func(p *process, _ group.Identity) error {
			return failureOf(p.Fetch(ctx, "g", coordinator.FetchRequest{}))
		},
		"OffsetDelete": func(p *process, _ group.Identity) error { return failureOf(p.DeleteOffsets(ctx, "g", nil)) },
		"DeleteGroups": func(p *process, _ group.Identity) error { return p.Delete(ctx, "g") },
		"ConsumerGroupHeartbeat": func(p *process, member group.Identity) error {
			return failureOf(p.ConsumerHeartbeat(ctx, "g", (&reader{id: member.MemberID, epoch: 1}).heartbeat()))
		},
		"ShareGroupHeartbeat": func(p *process, member group.Identity) error {
			return failureOf(p.ShareHeartbeat(ctx, "g", share.Heartbeat{MemberID: member.MemberID, Epoch: consumer.JoinEpoch + 1}))
		},
		"DescribeGroups":            func(p *process, _ group.Identity) error { return failureOf(p.Describe(ctx, "g")) },
		"ConsumerGroupDescribe":     func(p *process, _ group.Identity) error { return failureOf(p.DescribeConsumers(ctx, "g")) },
		"StreamsGroupDescribe":      func(p *process, _ group.Identity) error { return failureOf(p.DescribeStreams(ctx, "g")) },
		"ShareGroupDescribe":        func(p *process, _ group.Identity) error { return failureOf(p.DescribeShareGroup(ctx, "g")) },
		"DescribeShareGroupOffsets": func(p *process, _ group.Identity) error { return failureOf(p.ShareOffsets(ctx, "g")) },
		"DeleteShareGroupOffsets":   func(p *process, _ group.Identity) error { return failureOf(p.DeleteShareOffsets(ctx, "g", nil)) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				filesystem := prepared(t)
				options, _ := withShares()
				first := start(t, filesystem, options, "g")
				first.fetch("g", at("in", 0))
				second := start(t, filesystem, options, "g")
				must.Succeed(t, second.commit("g", commitOf("in", 0, 1)))
				time.Sleep(time.Millisecond)
				wants(t, ask(first, group.Identity{MemberID: "member", Generation: 1}), coordinator.ErrNotCoordinator)
			})
		})
	}
}
