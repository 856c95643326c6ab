package cluster_test

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

// joinFunc joins a group as a member with a session of 45 s, and returns when that member has all
// partitions, or ctx ends. It sends no heartbeat afterwards.
type joinFunc func(ctx context.Context, client *kgo.Client, group, member string)

func joinClassic(ctx context.Context, client *kgo.Client, group, _ string) {
	join := &kmsg.JoinGroupRequest{
		Group: group, SessionTimeoutMillis: 45_000, RebalanceTimeoutMillis: 300_000, ProtocolType: "test",
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "all"}},
	}
	for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		joined, err := join.RequestWith(ctx, client)
		if err != nil {
			continue
		}
		if join.MemberID = joined.MemberID; joined.ErrorCode == 0 {
			sync := &kmsg.SyncGroupRequest{Group: group, Generation: joined.Generation, MemberID: joined.MemberID, ProtocolType: joined.ProtocolType, Protocol: joined.Protocol}
			if synced, err := sync.RequestWith(ctx, client); err == nil && synced.ErrorCode == 0 {
				return
			}
		}
	}
}

func joinConsumers(ctx context.Context, client *kgo.Client, group, member string) {
	beat := &kmsg.ConsumerGroupHeartbeatRequest{
		Group: group, MemberID: member, RebalanceTimeoutMillis: 300_000, SubscribedTopicNames: []string{"orders"},
		Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
	}
	for ; ctx.Err() == nil; time.Sleep(time.Second) {
		if r, err := beat.RequestWith(ctx, client); err == nil && r.ErrorCode == 0 {
			if beat.MemberEpoch = r.MemberEpoch; r.Assignment != nil && len(r.Assignment.Topics) == 1 && len(r.Assignment.Topics[0].Partitions) == partitions {
				return
			}
		}
	}
}

func joinShares(ctx context.Context, client *kgo.Client, group, member string) {
	beat := &kmsg.ShareGroupHeartbeatRequest{GroupID: group, MemberID: member, SubscribedTopicNames: []string{"orders"}}
	for ; ctx.Err() == nil; time.Sleep(time.Second) {
		if r, err := beat.RequestWith(ctx, client); err == nil && r.ErrorCode == 0 {
			if beat.MemberEpoch = r.MemberEpoch; r.Assignment != nil && len(r.Assignment.TopicPartitions) == 1 && len(r.Assignment.TopicPartitions[0].Partitions) == partitions {
				return
			}
		}
	}
}

func (s *scene) timeToJoin(join joinFunc, group, member string) time.Duration {
	client, began := s.client(kgo.MetadataMinAge(time.Second)), time.Now()
	defer client.Close()
	ctx := s.within(time.Minute)
	if join(ctx, client, group, member); ctx.Err() != nil {
		s.t.Errorf("member %q has not joined", member)
	}
	return time.Since(began)
}

// hang makes all mounts of the brokers hang, except those of spared.
func (s *scene) hang(spared int) testcluster.Fault {
	var faults []testcluster.Fault
	for _, p := range s.Processes() {
		if p.Node != spared {
			faults = append(faults, p.OnMounts(func(m *testcluster.Mount) testcluster.Fault { return m.Hang }))
		}
	}
	return testcluster.All(faults...)
}

func TestStallCountsAgainstSessionsWhenTheCoordinatorMoves(t *testing.T) {
	testtier.Change(t)
	const stall = 50 * time.Second
	killed := func(s *scene, node int) {
		testcluster.During(stall, testcluster.All(s.hang(0), func(on bool) {
			if on {
				time.AfterFunc(stall/2, s.Process(node).Kill)
			}
		}))
	}
	for name, test := range map[string]struct {
		join     joinFunc
		trouble  func(s *scene, coordinator int)
		shortens bool
	}{
		"classic":  {joinClassic, killed, true},
		"consumer": {joinConsumers, killed, true},
		"share":    {joinShares, killed, true},
		"its mount stays stalled": {joinClassic, func(s *scene, node int) {
			s.Inject(s.Process(node).Mount(testcluster.Data).Hang)
			testcluster.During(stall, s.hang(node))
		}, true},
		"no stall": {joinClassic, func(s *scene, node int) { s.Process(node).Kill() }, false},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "its mount stays stalled" {
				testtier.NightlyWithRace(t)
			}
			play(t, testcluster.Options{Brokers: 3}, func(s *scene) {
				group := s.coordinatedBy(s.others[0])
				s.timeToJoin(test.join, group, "gone")
				test.trouble(s, s.others[0])
				took := s.timeToJoin(test.join, group, "new")
				s.t.Log(took)
				if test.shortens && took >= 15*time.Second || !test.shortens && took < 45*time.Second {
					s.t.Errorf("a new member waited for %v of virtual time", took)
				}
			})
		})
	}
}
