package topicrestore_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	undelete    = "topics restore orders"
	cloneBack   = "topics clone orders orders --snapshot nightly --groups"
	restoreBack = "topics restore orders --groups" + fromNightly
)

// eachReturn plays a test for each command that brings back the deleted topic of backUp.
func eachReturn(t *testing.T, brokers int, test func(s *site, line string)) {
	for name, line := range map[string]string{"undelete": undelete, "clone": cloneBack, "restore": restoreBack} {
		t.Run(fmt.Sprint(name, " on ", brokers), func(t *testing.T) {
			playDeleted(t, brokers, func(s *site) { test(s, line) })
		})
	}
}

func playDeleted(t *testing.T, brokers int, test func(s *site)) {
	play(t, testcluster.Options{Brokers: brokers, Single: brokers == 1, Settings: []string{"kaas.topic.soft.delete.ms=3600000"}}, func(s *site) {
		s.backUp()
		s.do("topics delete orders")
		test(s)
	})
}

func (s *site) describe(topic string) kadm.TopicDetail {
	client := s.client()
	defer client.Close()
	topics, err := kadm.NewClient(client).ListTopics(s.t.Context(), topic)
	must.Succeed(s.t, err)
	return topics[topic]
}

func TestEmptyNamesakeIsReplaced(t *testing.T) {
	for _, brokers := range []int{1, 3} {
		eachReturn(t, brokers, func(s *site, line string) {
			s.do("topics create orders -p 3", "groups reset-offsets billing -t orders --to 0")
			namesake := s.describe("orders")
			s.expect(line+" --dry-run", 0, "replaces the empty topic orders")
			if now := s.describe("orders"); now.ID != namesake.ID || now.Partitions[0].LeaderEpoch != namesake.Partitions[0].LeaderEpoch {
				s.t.Errorf("a dry run has changed %+v to %+v", namesake, now)
			}
			s.expect(line, 0, "replaces the empty topic orders")
			s.expectValues("orders", "one two")
			s.expect("consume -t orders -g billing -n 1", 0, "two")
			s.expect("topics describe orders", 0, "retention.ms=7200000")
			if now := s.describe("orders"); len(now.Partitions) != 2 || now.Partitions[0].LeaderEpoch <= namesake.Partitions[0].LeaderEpoch {
				s.t.Errorf("%+v has replaced %+v", now, namesake)
			}
			s.expect("topics list --deleted", 0, "! 3 ")
		})
	}
}

func TestNamesakeThatHadARecordStays(t *testing.T) {
	eachReturn(t, 1, func(s *site, line string) {
		s.do("topics create orders -p 3", "produce -t orders -p 2 new")
		s.expect(line+" --dry-run", 1, "has had records")
		s.expect(line, 1, "has had records", "!replaces", "!fetching")
		s.do("topics delete-records orders --partition 2 --before 1")
		s.expect(line, 1, "has had records")
	})
}

func TestBackupOfTheNamesakeIsRefused(t *testing.T) {
	playDeleted(t, 1, func(s *site) {
		s.do("topics create orders", "snapshots create nightly --replace")
		s.expect(restoreBack, 1, "the source itself", "a backup from before the deletion", "!fetching")
		s.expect(cloneBack, 1, "the source itself")
	})
}

func TestNamesakeThatAppearsDuringTheCloneIsReplaced(t *testing.T) {
	playDeleted(t, 1, func(s *site) {
		s.before(isStaging, func() { s.run(s.t.Context(), "topics create orders") })
		s.expect(restoreBack, 0, "orders: restored", "group billing: altered orders-0: 1")
		s.expectStored(testcluster.Data, "nightly")
		s.expect("consume -t orders -g billing -n 1", 0, "two")
	})
}

// before runs do while the active controller waits in its first matching file call.
func (s *site) before(match func(vfs.Op) bool, do func()) {
	var done atomic.Bool
	s.Inject(s.Process(max(s.Controller(), 1)).Mount(testcluster.Data).Intercept(func(op vfs.Op) error {
		if !op.After && match(op) && !done.Swap(true) {
			do()
		}
		return nil
	}))
	s.t.Cleanup(func() {
		if !done.Load() {
			s.t.Error("the controller has made no such call")
		}
	})
}

// isClaimIn matches the takeover of a partition of the topic with this id.
func isClaimIn(id kadm.TopicID) func(vfs.Op) bool {
	return func(op vfs.Op) bool {
		return op.Kind == vfs.OpMkdir && strings.HasPrefix(op.Name, "leader.") && strings.Contains(op.Path, fmt.Sprintf("orders/%x", id[:4]))
	}
}

// The record arrives after the controller has found the namesake's files empty.
func TestFirstWriteWinsAgainstAReplacement(t *testing.T) {
	for _, brokers := range []int{1, 3} {
		eachReturn(t, brokers, func(s *site, line string) {
			deleted := s.list(testcluster.Data, "orders")[0]
			s.do("topics create orders", "groups reset-offsets billing -t orders --to 0")
			s.before(func(op vfs.Op) bool {
				return isStaging(op) || op.Kind == vfs.OpMkdir && strings.Contains(op.Path, "orders/"+deleted) && line == undelete
			},
				func() { s.run(s.t.Context(), "produce -t orders first") })
			s.expect(line, 1, "has had records")
			s.do("produce -t orders second")
			s.expectStored(testcluster.Data, "nightly")
			s.expectValues("orders", "first second")
			s.expect("consume -t orders -g billing -n 1", 0, "first")
		})
	}
}

func TestReplacementOutlastsTheController(t *testing.T) {
	eachReturn(t, 3, func(s *site, line string) {
		s.do("topics create orders -p 3")
		time.Sleep(10 * time.Second)
		killed := s.killControllerAt(isClaimIn(s.describe("orders").ID))
		s.expect(line, 0)
		if !killed() {
			s.t.Error("the controller was not killed")
		}
		s.expectStored(testcluster.Data, "nightly")
		s.expect("consume -t orders -g billing -n 1", 0, "two")
	})
}

func TestInterruptedReplacementLeavesOneTopicInService(t *testing.T) {
	playDeleted(t, 1, func(s *site) {
		s.do("topics create orders")
		s.before(isClaimIn(s.describe("orders").ID), func() { time.Sleep(6 * time.Second) })
		s.expect(undelete+" --timeout 4s", 1)
		time.Sleep(15 * time.Second)
		s.do("produce -t orders first")
		s.expectValues("orders", "first")
		s.expect("topics list --deleted", 0, "orders")
	})
}

// A member of the namesake would commit its position by name, and so over the restored offset.
func TestMemberOfTheNamesakeCannotCommit(t *testing.T) {
	for protocol, join := range map[string]func(*site, string) *kmsg.OffsetCommitRequest{"classic": (*site).joinClassic, "consumer": (*site).joinConsumer} {
		t.Run(protocol, func(t *testing.T) {
			eachReturn(t, 3, func(s *site, line string) {
				s.do("topics create orders")
				member, bystander := join(s, "billing"), join(s, "audit")
				s.expect(line+" --dry-run", 0, `members of group "billing"`, `members of group "audit"`)
				must.Succeed(s.t, s.commitAs(member))
				s.expect(line, 0, `members of group "billing"`)
				if err := s.commitAs(member); !errors.Is(err, kerr.UnknownMemberID) {
					s.t.Fatalf("the commit gets %v", err)
				}
				s.expect("groups describe audit -o json", 0, bystander.MemberID)
				s.expect("consume -t orders -g billing -n 1", 0, "two")
			})
		})
	}
}

func (s *site) joinClassic(group string) *kmsg.OffsetCommitRequest {
	client, subscription := s.client(), kmsg.ConsumerMemberMetadata{Topics: []string{"orders"}}
	join := kmsg.JoinGroupRequest{
		Group: group, InstanceID: &group, SessionTimeoutMillis: 60_000, RebalanceTimeoutMillis: 60_000, ProtocolType: "consumer",
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription.AppendTo(nil)}},
	}
	joined, err := join.RequestWith(s.t.Context(), client)
	must.Succeed(s.t, err)
	assigned := kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: "orders", Partitions: []int32{0}}}}
	assign := kmsg.SyncGroupRequest{
		Group: group, MemberID: joined.MemberID, Generation: joined.Generation, ProtocolType: joined.ProtocolType, Protocol: joined.Protocol,
		GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{{MemberID: joined.MemberID, MemberAssignment: assigned.AppendTo(nil)}},
	}
	_, err = assign.RequestWith(s.t.Context(), client)
	must.Succeed(s.t, err)
	return &kmsg.OffsetCommitRequest{Group: group, MemberID: joined.MemberID, Generation: joined.Generation}
}

func (s *site) joinConsumer(group string) *kmsg.OffsetCommitRequest {
	heartbeat := kmsg.ConsumerGroupHeartbeatRequest{
		Group: group, MemberID: "member-of-" + group, RebalanceTimeoutMillis: 60_000,
		SubscribedTopicNames: []string{"orders"}, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
	}
	joined, err := heartbeat.RequestWith(s.t.Context(), s.client())
	must.Succeed(s.t, err)
	return &kmsg.OffsetCommitRequest{Group: group, MemberID: heartbeat.MemberID, Generation: joined.MemberEpoch}
}

// commitAs commits offset 0 in the topic that has the name.
func (s *site) commitAs(member *kmsg.OffsetCommitRequest) error {
	member.Topics = []kmsg.OffsetCommitRequestTopic{
		{Topic: "orders", TopicID: s.describe("orders").ID, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{LeaderEpoch: -1}}},
	}
	response, err := member.RequestWith(s.t.Context(), s.client())
	must.Succeed(s.t, err)
	return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
}

func (s *site) member(protocol, group string, topics ...string) *kgo.Client {
	options := []kgo.Opt{kgo.ConsumeTopics(topics...), kgo.MetadataMaxAge(10 * time.Second)}
	if protocol == "share" {
		return s.client(append(options, kgo.ShareGroup(group))...)
	}
	if protocol == "consumer" {
		options = append(options, kgo.ServerSideBalancer())
	}
	return s.client(append(options, kgo.ConsumerGroup(group), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))...)
}

func TestRunningGroupsSkipNothingInACopy(t *testing.T) {
	for _, line := range []string{"topics clone orders copy --groups", "topics restore orders=copy --groups" + fromNightly} {
		play(t, testcluster.Options{Brokers: 3}, func(s *site) {
			s.do("topics create orders other", "produce -t orders one two three", "groups reset-offsets classic -t orders --to 1",
				"groups reset-offsets consumer -t orders --to 1", "groups reset-offsets share --share -t orders --to 1", "snapshots create nightly")
			members := map[string]*kgo.Client{}
			for _, protocol := range []string{"classic", "consumer", "share"} {
				members[protocol] = s.member(protocol, protocol, "other", "copy")
			}
			time.Sleep(10 * time.Second)
			s.expect(line, 0, "group classic: altered copy-0: 1", "group consumer: altered copy-0: 1", "group share: altered copy-0: 1", "!members of")
			ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Minute)
			defer cancel()
			for protocol, member := range members {
				var got []string
				for len(got) < 2 && ctx.Err() == nil {
					member.PollFetches(ctx).EachRecord(func(r *kgo.Record) { got = append(got, string(r.Value)) })
				}
				if !slices.Equal(got, []string{"two", "three"}) {
					s.t.Errorf("after kaas %s, the %s group reads %q", line, protocol, got)
				}
			}
		})
	}
}

func TestGroupOfAnotherTypeIsReported(t *testing.T) {
	playDeleted(t, 1, func(s *site) {
		s.do("topics create other", "groups delete billing", "groups reset-offsets billing --share -t other --to 0")
		s.expect(restoreBack, 1, "orders: restored", "group billing: a group of another type", "--groups-only")
	})
}

func TestFailedCloneLeavesNoGroup(t *testing.T) {
	playDeleted(t, 3, func(s *site) {
		s.do("groups delete billing", "topics create orders")
		s.before(isStaging, func() { s.run(s.t.Context(), "produce -t orders first") })
		s.expect(cloneBack, 1, "has had records")
		s.expectStored(testcluster.Data, "nightly")
		s.expect("groups list", 0, "!billing")
	})
}

func TestCloneWaitsForTheCoordinators(t *testing.T) {
	play(t, testcluster.Options{Brokers: 3}, func(s *site) {
		s.do("produce -t orders one two")
		for i := range 8 {
			s.do(fmt.Sprintf("groups reset-offsets g%d -t orders --to 1", i))
		}
		s.do("snapshots create nightly")
		ctx, interrupt := context.WithCancel(s.t.Context())
		defer interrupt()
		other := s.Process(s.Controller()%3 + 1)
		s.before(isStaging, func() { other.Kill(); interrupt() })
		s.run(ctx, "topics clone orders copy --snapshot nightly --groups")
		s.expectStored(testcluster.Data, "nightly")
		for i := range 8 {
			s.expect(fmt.Sprintf("consume -t copy -g g%d -n 1 --from-beginning", i), 0, "two")
		}
	})
}

func TestStatusAnnouncesExpiringRecords(t *testing.T) {
	playDeleted(t, 3, func(s *site) {
		expires := time.Now().Add(time.Hour).UTC().Truncate(time.Minute).Format(time.RFC3339)
		command := "topics restore --id " + s.list(testcluster.Data, "orders")[0] + " -- orders"
		s.do("topics create orders")
		time.Sleep(time.Minute)
		s.expect("status", 0, "its earlier records expire at "+expires, "kaas "+command)
		s.do(command)
		time.Sleep(15 * time.Second)
		s.expect("status", 0, "!earlier records")
	})
}

func TestNewPartitionsAndClonesKeepTheReplicaCount(t *testing.T) {
	play(t, testcluster.Options{Brokers: 3}, func(s *site) {
		s.do("topics create orders -p 2 -r 1")
		admin := kadm.NewClient(s.client())
		_, err := admin.AlterPartitionAssignments(s.t.Context(), kadm.AlterPartitionAssignmentsReq{"orders": {0: {1, 2}, 1: {2, 3}}})
		must.Succeed(s.t, err)
		s.do("topics alter orders -p 4", "topics clone orders copy")
		for _, topic := range []string{"orders", "copy"} {
			var counts []int
			for _, p := range s.describe(topic).Partitions {
				counts = append(counts, len(p.Replicas))
			}
			if !slices.Equal(counts, []int{2, 2, 2, 2}) {
				s.t.Errorf("the partitions of %s have %v replicas", topic, counts)
			}
		}
	})
}
