package api_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// streamsJoin joins the group counter, which reads orders.
func streamsJoin(changelogs ...kmsg.TopicInfo) *kmsg.StreamsGroupHeartbeatRequest {
	none := []kmsg.TaskIDs{}
	return &kmsg.StreamsGroupHeartbeatRequest{
		Version: 1, Group: "counter", MemberID: "m", ProcessID: new("p"), RebalanceTimeoutMillis: 60_000,
		ActiveTasks: none, StandbyTasks: none, WarmupTasks: none,
		Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{
			{SubtopologyID: "0", SourceTopics: []string{"orders"}, StateChangelogTopics: changelogs},
		}},
	}
}

func accessToStreamsGroups(t *testing.T, b *bench) []access {
	t.Helper()
	b.topic("counts", 2)
	join, describe := streamsJoin(kmsg.TopicInfo{Topic: "counts"}), &kmsg.StreamsGroupDescribeRequest{Version: 1, Groups: []string{"counter"}}
	expectCode(t, "join", ask[*kmsg.StreamsGroupHeartbeatResponse](b, join).ErrorCode, nil)
	changelog, source := orElse(29, "DESCRIBE TOPIC counts"), orElse(29, "DESCRIBE TOPIC orders")
	return []access{
		{"", join, needs(orElse(30, "READ GROUP counter"), changelog, source)},
		{"", describe, needs(orElse(30, "DESCRIBE GROUP counter"), changelog, source)},
	}
}

func TestStaleCatalogGivesAJoinNoStatus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refresh := func() error { return context.DeadlineExceeded }
		b := groupBench(t, func(s *setup) {
			s.refreshCatalog = func(context.Context) error { return refresh() }
			s.groups.Features = func() coordinator.Features { return coordinator.Features{StreamsGroups: true} }
		})
		missesSource := func() bool {
			response := ask[*kmsg.StreamsGroupHeartbeatResponse](b, streamsJoin())
			expectCode(t, "join", response.ErrorCode, nil)
			return slices.ContainsFunc(response.Status, func(s kmsg.StreamsGroupHeartbeatResponseStatus) bool { return s.StatusCode == 1 })
		}
		expectCode(t, "without a controller", ask[*kmsg.StreamsGroupHeartbeatResponse](b, streamsJoin()).ErrorCode, kerr.CoordinatorLoadInProgress)
		if refresh = func() error { return nil }; !missesSource() {
			t.Error("no status, although the source does not exist")
		}
		if refresh = func() error { b.topic("orders", 2); return nil }; missesSource() {
			t.Error("a status, although the controller knows the source")
		}
	})
}

func TestInternalTopicsNeedCreateOnAll(t *testing.T) {
	for name, c := range map[string]struct {
		acls    []string
		created int
	}{
		"one topic":   {[]string{"CREATE TOPIC a"}, 0},
		"both topics": {[]string{"CREATE TOPIC a", "CREATE TOPIC b"}, 2},
		"the cluster": {[]string{"CREATE" + onCluster}, 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			decides, audited := &rulesOf{}, newAuditTrail()
			b := groupBench(t, func(s *setup) {
				s.authorizer, s.audit, s.config.Topics.AutoCreate = decides, audited.log, false
				s.groups.Features = func() coordinator.Features { return coordinator.Features{StreamsGroups: true} }
			})
			b.topic("orders", 2)
			existing := len(b.catalog.Snapshot().Topics())
			var rules []auth.Rule
			for _, way := range append(c.acls, "READ GROUP counter", "DESCRIBE TOPIC *") {
				rules = append(rules, ruleFor(t, way, auth.Allow, auth.Literal))
			}
			decides.Store(auth.NewRules(rules, auth.RulesOptions{}))
			status := ask[*kmsg.StreamsGroupHeartbeatResponse](b, streamsJoin(kmsg.TopicInfo{Topic: "a"}, kmsg.TopicInfo{Topic: "b"})).Status
			synctest.Wait()
			denied := strings.HasSuffix(status[len(status)-1].StatusDetail, "; Unauthorized to CREATE on topics b.")
			logged := strings.Count(audited.lines.String(), `"principal":"User:ANONYMOUS","operation":"AutoCreateTopic"`)
			if created := len(b.catalog.Snapshot().Topics()) - existing; created != c.created || logged != created || denied != (created == 0) {
				t.Errorf("%s: created %d topics, with the status %+v and the audit log %s", name, created, status, &audited.lines)
			}
		})
	}
}

func TestFailedInternalTopicIsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		b := groupBench(t, func(s *setup) {
			s.logger = zerolog.New(zerolog.SyncWriter(&log))
			s.groups.Features = func() coordinator.Features { return coordinator.Features{StreamsGroups: true} }
		})
		b.topic("orders", 2)
		invalid := kmsg.TopicInfo{Topic: "counts", Configs: []kmsg.TopicInfoConfig{{Key: "retention.ms", Value: "long"}}}
		for range 3 {
			expectCode(t, "join", ask[*kmsg.StreamsGroupHeartbeatResponse](b, streamsJoin(invalid)).ErrorCode, nil)
			time.Sleep(15 * time.Second) // longer than the backoff
		}
		synctest.Wait()
		if strings.Count(log.String(), "Creation failed: counts (Invalid value long") != 1 {
			t.Errorf("the log is %s", &log)
		}
	})
}
