package broker_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// joinStreams joins a group that reads the topic orders. It may be repeated.
func (f *fixture) joinStreams(group string, changelogs ...kmsg.TopicInfo) *kmsg.StreamsGroupHeartbeatResponse {
	f.t.Helper()
	none := []kmsg.TaskIDs{}
	response, err := f.ask(f.coordinatorOf(group), &kmsg.StreamsGroupHeartbeatRequest{
		Group: group, MemberID: billingMember, ProcessID: new("process"), RebalanceTimeoutMillis: 60_000,
		ActiveTasks: none, StandbyTasks: none, WarmupTasks: none,
		Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{
			{SubtopologyID: "0", SourceTopics: []string{"orders"}, StateChangelogTopics: changelogs},
		}},
	})
	must.Succeed(f.t, err)
	return response.(*kmsg.StreamsGroupHeartbeatResponse)
}

// groupAt returns a group id that a broker coordinates.
func groupAt(n *node, prefix string) string {
	for i := 0; ; i++ {
		if group := fmt.Sprint(prefix, i); n.parts.Groups.Status(group) == nil {
			return group
		}
	}
}

func (f *fixture) expectStreamsProblem(text string, want bool) {
	f.t.Helper()
	problems, _ := f.nodes[0].ClusterProblems(f.t.Context())
	if slices.ContainsFunc(problems, func(p declare.Problem) bool { return strings.Contains(p.Message, text) }) != want {
		f.t.Errorf("the problems are %+v, want %q: %t", problems, text, want)
	}
}

func TestStreamsGroupsDisabledBySetting(t *testing.T) {
	playCluster(t, 1, func(f *fixture) { f.overrides = []string{"group.coordinator.rebalance.protocols=classic,consumer"} }, func(f *fixture) {
		f.expectError(kerr.ErrorForCode(f.joinStreams(billing).ErrorCode), kerr.UnsupportedVersion, "")
		f.expectStreamsProblem("add streams to group.coordinator.rebalance.protocols", true)
	})
}

func TestInternalTopicsAreRefusedWithTheirReason(t *testing.T) {
	testtier.Change(t)
	limit := func(topic string) declare.TopicLimit {
		if strings.HasPrefix(topic, "shop.") {
			return declare.TopicLimit{Prefix: "shop.", MaxPartitions: 1}
		}
		return declare.TopicLimit{}
	}
	playCluster(t, 2, func(f *fixture) { f.adjust = func(_ *testcluster.Process, o *broker.Options) { o.TopicLimit = limit } }, func(f *fixture) {
		controller, others := f.roles()
		expect := func(reason string, changelogs ...kmsg.TopicInfo) {
			f.t.Helper()
			refused := changelogs[len(changelogs)-1].Topic
			group := groupAt(others[0], refused) // its coordinator forwards
			f.joinStreams(group, changelogs...)
			time.Sleep(5 * time.Second)
			r := f.joinStreams(group, changelogs...)
			_, failure, _ := strings.Cut(fmt.Sprint(r.Status), "; Creation failed: "+refused)
			if _, exists := controller.parts.Catalog.TopicID(refused); exists || !strings.Contains(failure, reason) || r.ThrottleMillis != 0 {
				f.t.Errorf("%s exists: %t; got %+v, want %q", refused, exists, r, reason)
			}
		}
		expect("shop.", kmsg.TopicInfo{Topic: "shop.counts"})
		expect("retention.ms", kmsg.TopicInfo{Topic: "invalid", Configs: []kmsg.TopicInfoConfig{{Key: "retention.ms", Value: "long"}}})

		must.Succeed(f.t, controller.CreateTopic(f.t.Context(), "deleted", testPartitions, nil))
		id, _ := controller.parts.Catalog.TopicID("deleted")
		must.Succeed(f.t, controller.term.Load().Keep(f.t.Context(), id, time.Hour))
		time.Sleep(5 * time.Second)
		expect("kaas.restore.topic.id", kmsg.TopicInfo{Topic: "deleted", Configs: []kmsg.TopicInfoConfig{{Key: "kaas.restore.topic.id", Value: id.String()}}})

		f.route(controller, &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user"}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "controller_mutation_rate", Value: 0.01}},
		}}})
		expect("quota", kmsg.TopicInfo{Topic: "first"}, kmsg.TopicInfo{Topic: "second"})
	})
}

func TestHeartbeatsContinueWhileInternalTopicsAreCreated(t *testing.T) {
	playCluster(t, 2, nil, func(f *fixture) {
		const stall = 8 * time.Second
		_, others := f.roles()
		group, began := groupAt(others[0], "counter"), time.Now()
		changelog := kmsg.TopicInfo{Topic: "counts", Configs: []kmsg.TopicInfoConfig{{Key: "cleanup.policy", Value: "compact"}}}
		f.block(stall, func(op vfs.Op) bool { return strings.Contains(op.Path+op.Name, "counts") }, f.nodes...)
		if r := f.joinStreams(group, changelog); r.ErrorCode != 0 || time.Since(began) >= stall/2 {
			f.t.Errorf("after %v the join got %+v", time.Since(began), r)
		}
		time.Sleep(2 * stall) // the connection is closed by now
		if r := f.joinStreams(group, changelog); len(r.Status) > 0 || len(r.ActiveTasks) != 1 {
			f.t.Fatalf("after the creation the join got %+v", r)
		}
		if topic, _ := others[0].parts.Catalog.Snapshot().ByName("counts"); topic.Partitions != testPartitions || topic.Overrides["cleanup.policy"] != "compact" {
			f.t.Errorf("created %+v", topic)
		}
	})
}
