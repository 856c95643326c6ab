package broker_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// findings returns those of one kind as text.
func (m *mirrored) findings(kind adminapi.FindingKind) string {
	m.t.Helper()
	client := m.client(m.at)
	defer client.Close()
	all, err := admin.New(client, time.Minute).CheckMirror(m.t.Context(), mirrorName)
	must.Succeed(m.t, err)
	if i := slices.IndexFunc(all, func(f adminapi.Finding) bool { return f.Advice == "" }); i >= 0 {
		m.t.Errorf("a finding without advice: %+v", all[i])
	}
	return fmt.Sprint(slices.DeleteFunc(all, func(f adminapi.Finding) bool { return f.Kind != kind }))
}

// editing makes the source change its responses of one type.
func editing[R kmsg.Response](change func(R)) func(*mirrored) {
	return func(m *mirrored) {
		m.edit(func(r kmsg.Response) {
			if typed, is := r.(R); is {
				change(typed)
			}
		})
	}
}

func TestMirrorCheck(t *testing.T) {
	testtier.Change(t)
	broker := func(change func(*kmsg.DescribeConfigsResponseResource)) func(*mirrored) {
		return editing(func(r *kmsg.DescribeConfigsResponse) {
			if r.Resources[0].ResourceType == kmsg.ConfigResourceTypeBroker {
				change(&r.Resources[0])
			}
		})
	}
	setting := func(name string, value *string) func(*mirrored) {
		return broker(func(r *kmsg.DescribeConfigsResponseResource) {
			r.Configs = append(r.Configs, kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: value})
		})
	}
	topic := func(name string) func(*mirrored) { return func(m *mirrored) { m.createThere(name, nil) } }
	for _, c := range []struct {
		kind  adminapi.FindingKind
		text  string
		cause func(m *mirrored)
	}{
		{adminapi.TopicsNotSelected, "[__connect] to include them, run kaas mirror alter old --exclude-topics ''", topic("__connect")},
		{adminapi.TopicsOfBrokers, "[_confluent-metrics]", topic("_confluent-metrics")},
		{adminapi.TopicsStopped, "[orders] see kaas mirror resync", topic("orders")},
		{adminapi.DefaultDiffers, "cleanup.policy is compact on the source, and delete here", setting("log.cleanup.policy", new("compact"))},
		{adminapi.DefaultDiffers, "segment.ms is 7200000", setting("log.roll.hours", new("2"))},
		{adminapi.BrokerSetting, "num.partitions is 12", setting("num.partitions", new("12"))},
		{adminapi.BrokerSetting, "example.Policy", setting("create.topic.policy.class.name", new("example.Policy"))},
		{adminapi.Authorization, "sets allow.everyone.if.no.acl.found and hides", setting("allow.everyone.if.no.acl.found", nil)},
		{adminapi.NotChecked, "allow.everyone.if.no.acl.found", broker(func(r *kmsg.DescribeConfigsResponseResource) {
			r.ErrorCode = kerr.ClusterAuthorizationFailed.Code
		})},
		{adminapi.ShareGroups, "no start offset", func(m *mirrored) {
			m.resetShare(m.source, "workers", 1)
			editing(func(r *kmsg.DescribeShareGroupOffsetsResponse) { r.Groups[0].Topics[0].Partitions[0].StartOffset = -1 })(m)
		}},
		{adminapi.NoTopicIDs, "[without-id]", func(m *mirrored) {
			editing(func(r *kmsg.MetadataResponse) {
				for i := range r.Topics {
					r.Topics[i].TopicID = uuid.Nil
				}
			})(m)
			m.createThere("without-id", nil)
		}},
		{adminapi.LeaderEpochs, "about 383 more turns", func(m *mirrored) {
			must.Succeed(m.t, m.source.parts.Stores.Cluster.RaiseEpochFloor(storage.MaxMirroredEpoch/4))
			m.createThere("aged", nil)
			m.await(func(s adminapi.MirrorStatus) bool { return strings.Contains(fmt.Sprint(s.Warnings), "leader epoch") })
		}},
		{adminapi.SourceNotRead, "unknown", func(m *mirrored) { m.cut(m.at, m.source) }},
	} {
		t.Run(string(c.kind), func(t *testing.T) {
			playMirrored(t, 1, func(m *mirrored) {
				m.create()
				if before := m.findings(c.kind); strings.Contains(before, c.text) {
					t.Errorf("without a cause: %s", before)
				}
				c.cause(m)
				time.Sleep(10 * time.Second) // virtual
				if after := m.findings(c.kind); !strings.Contains(after, c.text) {
					t.Errorf("%q is missing in %s", c.text, after)
				}
			})
		})
	}
}

func TestMirrorCheckIsSilentAboutEpochsAfterAFailback(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		m.create()
		must.Succeed(m.t, m.source.parts.Stores.Cluster.RaiseEpochFloor(storage.MaxMirroredEpoch/100))
		m.createThere("aged", nil)
		m.awaitTopic("aged", adminapi.StateMirroring, "")
		if got := m.findings(adminapi.LeaderEpochs); strings.Contains(got, "turns") {
			m.t.Errorf("findings: %s", got)
		}
	})
}

func TestMirrorCheckSeesChangesBeforeTheMirrorDoes(t *testing.T) {
	testtier.Change(t)
	playMirrored(t, 1, func(m *mirrored) {
		m.create()
		must.Succeed(m.t, m.change(adminapi.KeyPaused, "true")) // only the check lists the source now
		m.createThere("fresh", nil)
		m.createThere("orders", nil)
		m.deleteTopic(m.source, "in")
		_, err := kadm.NewClient(m.there).UpdatePartitions(m.t.Context(), 2, "out")
		must.Succeed(m.t, err)
		if got := m.findings(adminapi.TopicsPending); !strings.Contains(got, "[fresh out]") {
			m.t.Errorf("pending topics: %s", got)
		}
		if got := m.findings(adminapi.TopicsStopped); !strings.Contains(got, "[in]") || !strings.Contains(got, "[orders]") {
			m.t.Errorf("stopped topics: %s", got)
		}
		must.Succeed(m.t, m.change(adminapi.KeyPaused, "false"))
		m.awaitTopic("fresh", adminapi.StateMirroring, "")
		if got := m.findings(adminapi.TopicsPending); got != "[]" {
			m.t.Errorf("pending topics after their creation: %s", got)
		}
	})
}

func TestMirrorNamesTheRequestVersionThatASourceLacks(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		for key, want := range map[kmsg.Key]string{kmsg.Metadata: "Metadata v10 (it has up to v9)", kmsg.Fetch: "Fetch v11 (it has up to v9)"} {
			m.source.process.Terminate()
			time.Sleep(time.Minute) // virtual
			m.limitAPI = func(api *protocol.API) {
				if api.Key == key.Int16() {
					api.MaxVersion = func() int16 { return 9 }
				}
			}
			m.startSource()
			m.expectError(m.tryCreate(), kerr.InvalidConfig, want)
		}
		m.source.process.Terminate()
	})
}

// The source keeps records for one hour, by a broker default.
func TestMirroredDefaultsOutlastAManifest(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		m.createThere("own", map[string]string{"retention.ms": "3600000"})
		m.create()
		declareTopic := func(topic, uid string, settings map[string]string, want string) {
			m.t.Helper()
			row, err := m.at.term.Load().Declare(m.t.Context(), topic, assignment.Declaration{Name: topic, UID: uid, Config: settings})
			if must.Succeed(m.t, err); row.Config["retention.ms"] != want {
				m.t.Errorf("%s has %v, want retention.ms=%s", topic, row.Config, want)
			}
		}
		declareTopic("in", "", nil, "3600000") // the resource that kaas writes has all settings
		m.promoteAll()
		must.Succeed(m.t, m.change(adminapi.KeyDelete, "true"))
		m.restart()
		time.Sleep(time.Minute) // virtual
		declareTopic("in", "1", nil, "3600000")
		declareTopic("out", "2", nil, "3600000")
		declareTopic("out", "2", map[string]string{"retention.ms": "5000000"}, "5000000")
		declareTopic("own", "3", nil, "")
	})
}

func TestMirrorPromotionLeavesOutWhatCannotBeStopped(t *testing.T) {
	testtier.Change(t)
	playMirrored(t, 1, func(m *mirrored) {
		m.create()
		m.createThere("orders", nil) // blocked
		m.expectError(m.change(adminapi.KeyPromote, "in", adminapi.KeyPromoteExcludeTopics, "out"), kerr.InvalidConfig, "all topics")
		m.expectError(m.change(adminapi.KeyPromote, adminapi.AllTopics, adminapi.KeyPromoteExcludeTopics, ".*"), kerr.InvalidConfig, "no topic")
		m.expectError(m.change(adminapi.KeyPromote, "in", adminapi.KeyPromoteExcludeGroups, "("), kerr.InvalidConfig, "regular expression")
		stayBusy := func() adminapi.MirrorStatus {
			for i := range int64(10) {
				m.write("out", 1)
				m.commit(m.source, i%2)
				time.Sleep(3 * time.Second) // virtual
			}
			return m.await(func(adminapi.MirrorStatus) bool { return true })
		}
		must.Succeed(m.t, m.change(adminapi.KeyPromote, adminapi.AllTopics))
		if s := stayBusy(); !strings.Contains(s.Topics[0].Note, "--exclude-groups") || !strings.Contains(s.Topics[2].Note, "--exclude-topics") {
			m.t.Fatalf("without exclusions: %+v", s.Topics)
		}
		must.Succeed(m.t, m.at.term.Load().DeclareMirror(m.t.Context(), declare.DeclaredMirror{
			Name: mirrorName, Promote: []string{adminapi.AllTopics}, PromoteExcludeTopics: "o.*", PromoteExcludeGroups: "app",
		}))
		m.restart()
		s := stayBusy()
		if in, out := s.Topics[0], s.Topics[1]; s.State != adminapi.StatePromoted || len(in.GroupsExcluded) != 1 || !out.Excluded || len(s.Warnings) > 0 {
			m.t.Fatalf("with exclusions: %+v", s)
		}
		m.expectNextOffset("in", 3)
		if _, err := m.writeHere("out"); !errors.Is(err, kerr.PolicyViolation) {
			m.t.Errorf("a write to the excluded topic: %v", err)
		}
		m.deleteTopic(m.at, "out")
		time.Sleep(time.Minute) // the topic must not come back
		must.Succeed(m.t, m.change(adminapi.KeyDelete, "true"))
	})
}

func TestMirrorListsTheRecordsThatAResyncRemoves(t *testing.T) {
	testtier.Change(t)
	playMirrored(t, 2, func(m *mirrored) {
		cases := map[string]struct {
			shared, here, there int
			purged              int64
			want                string
		}{
			"equal":     {5, 0, 0, 0, "[]"},
			"behind":    {5, 0, 3, 0, "[]"},
			"ahead":     {5, 2, 0, 0, "[{0 5 7 }]"},
			"diverged":  {9, 13, 20, 0, "[{0 9 22 }]"},
			"unrelated": {0, 4, 4, 0, "[{0 0 4 }]"},
			"purged":    {5, 1, 1, 2, "[{0 0 2 } {0 5 6 }]"},
			"overtaken": {2, 1, 5, 6, "[{0 0 3 }]"},
		}
		for topic, c := range cases {
			m.createThere(topic, nil)
			m.write(topic, c.shared)
		}
		m.create()
		m.promoteAll()
		must.Succeed(m.t, m.change(adminapi.KeyDelete, "true"))
		must.Succeed(m.t, m.tryCreate())
		client := m.client(m.at)
		defer client.Close()
		for topic, c := range cases {
			for range c.here {
				must.Succeed(m.t, client.ProduceSync(m.t.Context(), &kgo.Record{Topic: topic}).FirstErr())
			}
			m.write(topic, c.there)
			m.purge(topic, c.purged)
			query := adminapi.LocalRecordsQuery{Name: mirrorName, TopicID: m.topicHere(topic).ID}
			got, err := admin.Call(m.t.Context(), admin.New(client, time.Minute), adminapi.OpListLocalRecords, query)
			if fmt.Sprint(got) != c.want || err != nil {
				m.t.Errorf("%s: %v and error %v, want %s", topic, got, err, c.want)
			}
		}
	})
}
