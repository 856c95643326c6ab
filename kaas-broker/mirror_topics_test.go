package broker_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

func TestMirrorCopiesTopicsAndSettings(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		m.edit(func(r kmsg.Response) {
			if described, is := r.(*kmsg.DescribeConfigsResponse); is {
				for i := range described.Resources {
					topic := &described.Resources[i]
					for name, value := range map[string]string{"vendor.setting": "1", "segment.ms": "0"} {
						topic.Configs = append(topic.Configs, kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: &value, Source: kmsg.ConfigSourceDynamicTopicConfig})
					}
					if topic.ResourceName == "hidden" {
						topic.ErrorCode = kerr.TopicAuthorizationFailed.Code
					}
				}
			}
		})
		m.create(adminapi.KeyExcludeTopics, "i|other")
		m.createThere("other", nil)
		m.createThere("hidden", nil)
		m.createThere("new", map[string]string{"cleanup.policy": "delete", "flush.ms": "5"})
		if got := m.awaitTopic("new", adminapi.StateMirroring, "").SkippedSettings; !slices.Equal(got, []string{"flush.ms", "segment.ms", "vendor.setting"}) {
			m.t.Errorf("skipped %v", got)
		}
		if got := m.topicHere("new").Overrides; got["cleanup.policy"] != "delete" || got["retention.ms"] != "3600000" || got["flush.ms"]+got["compression.type"] != "" {
			m.t.Errorf("copied %v", got)
		}
		m.awaitTopic("hidden", adminapi.StateBlocked, "DescribeConfigs")
		if m.topicHere("hidden") != nil || m.topicHere("other") != nil {
			m.t.Error("created a topic that is excluded or has unknown settings")
		}
		_, err := kadm.NewClient(m.there).UpdatePartitions(m.t.Context(), 3, "new")
		must.Succeed(m.t, err)
		m.await(func(s adminapi.MirrorStatus) bool { return s.Synced && m.topicHere("new").Partitions == 3 })
	})
}

// The source is a restored backup, whose records are older than their retention.
func TestMirrorKeepsThePauseOfCleanupUntilItIsDeletedHere(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		m.createThere("restored", map[string]string{topicconfig.CleanupPaused: "true"})
		m.create()
		skipped := m.awaitTopic("restored", adminapi.StateMirroring, "").SkippedSettings
		time.Sleep(time.Minute)
		if got := m.topicHere("restored").Overrides; !topicconfig.IsCleanupPaused(got) || len(skipped) > 0 {
			m.t.Fatalf("copied %v, skipped %v", got, skipped)
		}
		client := m.client(m.at)
		defer client.Close()
		_, err := kadm.NewClient(client).AlterTopicConfigs(m.t.Context(),
			[]kadm.AlterConfig{{Op: kadm.DeleteConfig, Name: topicconfig.CleanupPaused}}, "restored")
		must.Succeed(m.t, err)
		time.Sleep(time.Minute)
		if got := m.topicHere("restored").Overrides; topicconfig.IsCleanupPaused(got) {
			m.t.Errorf("after the deletion: %v", got)
		}
	})
}

func TestMirrorAvoidsTheEpochsAndProducerIDsOfTheSource(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		const sourceEpoch = 5 << 20
		must.Succeed(m.t, m.source.parts.Stores.Cluster.RaiseEpochFloor(sourceEpoch))
		m.createThere("aged", nil)
		m.write("aged", 1)
		m.expectNextOffset("orders", 0) // takes a block of producer ids
		m.create()
		m.awaitTopic("aged", adminapi.StateMirroring, "")
		if p, err := m.at.parts.Partitions.Partition(m.topicHere("aged"), 0); err != nil || p.Epoch() <= sourceEpoch+1<<20 {
			m.t.Errorf("the leader epoch is not far above the source's, or %v", err)
		}
		if record, err := m.writeHere("orders"); err != nil || record.ProducerID < 1<<40 {
			m.t.Errorf("a new producer has id %d and error %v", record.ProducerID, err)
		}
		m.await(func(s adminapi.MirrorStatus) bool {
			return strings.Contains(fmt.Sprint(s.Warnings), "restart producers")
		})
	})
}

func TestMirrorResync(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		must.Succeed(m.t, m.at.CreateTopic(m.t.Context(), "in", 2, nil))
		m.createThere("orders", nil)
		m.expectNextOffset("orders", 0)
		must.Succeed(m.t, m.tryCreate())
		m.awaitTopic("in", adminapi.StateBlocked, "an empty topic")
		must.Succeed(m.t, m.change(adminapi.KeyResync, adminapi.EmptyTopics))
		m.awaitTopic("in", adminapi.StateMirroring, "")
		m.awaitTopic("orders", adminapi.StateBlocked, "a topic of this name")

		m.deleteTopic(m.source, "out")
		old := m.awaitTopic("out", adminapi.StateFailed, "has deleted").ID.String()
		m.expectError(m.change(adminapi.KeyResync, old), kerr.InvalidConfig, "the source has no topic out")
		m.createThere("out", nil)
		m.awaitTopic("out", adminapi.StateFailed, "recreated")
		if problems := m.at.parts.Observed.Problems.List(); len(problems) != 1 || problems[0].Topic != "out" {
			m.t.Errorf("problems: %v", problems)
		}
		must.Succeed(m.t, m.change(adminapi.KeyResync, old))
		fresh := m.awaitTopic("out", adminapi.StateMirroring, "").ID
		must.Succeed(m.t, m.change(adminapi.KeyResync, old))
		if deleted, _ := m.at.parts.Cluster.Topics().SoftDeleted(); len(deleted) != 2 || m.topicHere("out").ID != fresh {
			m.t.Errorf("after a repeated resync these are soft-deleted: %v", deleted)
		}
	})
}

func TestMirrorStatusOfNamedTopics(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		must.Succeed(m.t, m.tryCreate())
		m.awaitTopic("in", adminapi.StateMirroring, "")
		id := m.awaitTopic("out", adminapi.StateMirroring, "").ID
		ask := func(topics ...string) []adminapi.MirrorTopic {
			all, err := operate(m.fixture, m.at, adminapi.OpDescribeMirrors, adminapi.MirrorQuery{Name: mirrorName, Topics: topics})
			must.Succeed(m.t, err)
			return all[0].Topics
		}
		if got := ask("out"); len(got) != 1 || got[0].ID != id {
			m.t.Errorf("for one topic: %+v", got)
		}
		if got := ask("out", "mistyped"); len(got) != len(ask()) || len(got) < 2 {
			m.t.Errorf("with an unknown topic: %+v", got)
		}
	})
}

func TestMirrorRefusals(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		for _, bad := range []struct{ key, value, message string }{
			{adminapi.KeyTopics, "a)|(b", "regular expression"},
			{adminapi.KeyGroups, strings.Repeat("a", 1<<16), "longer than"},
			{adminapi.KeyMaxBytesPerSecond, "-1", "0 for no limit"},
			{adminapi.KeyPromote, "in", "only key"},
			{"bootstrap.servers", "10.1.1.1:9092", "set together"},
			{adminapi.KeySource, "bootstrap.servers=10.1.1.1:9999", "check that the source runs"},
			{adminapi.KeySource, "", "bootstrap.servers"},
			{adminapi.KeySource, "bootstrap.servers=10.1.0.1:9092", "kaas.mirror.allowed.networks"},
		} {
			m.expectError(m.tryCreate(bad.key, bad.value), kerr.InvalidConfig, bad.message)
		}
		dryRun := adminapi.MirrorChange{Name: mirrorName, Keys: map[string]string{adminapi.KeyCreate: "true", adminapi.KeySource: sourceProperties}, DryRun: true}
		must.Succeed(m.t, secondOf(operate(m.fixture, m.at, adminapi.OpChangeMirror, dryRun)))
		m.expectError(m.change(adminapi.KeyPaused, "true"), kerr.ResourceNotFound, "kaas mirror list")

		ownID := func(r kmsg.Response) {
			if metadata, is := r.(*kmsg.MetadataResponse); is {
				metadata.ClusterID = new(m.at.ClusterID())
			}
		}
		m.edit(ownID)
		m.expectError(m.tryCreate(), kerr.InvalidConfig, "own id")
		startingFor := func(span time.Duration) {
			until := time.Now().Add(span)
			m.edit(func(r kmsg.Response) {
				if metadata, is := r.(*kmsg.MetadataResponse); is && time.Now().Before(until) {
					metadata.Brokers = nil
				}
			})
		}
		startingFor(time.Hour)
		m.expectError(m.tryCreate(), kerr.InvalidConfig, "still starting")
		startingFor(2 * time.Second)
		m.create()
		must.Succeed(m.t, m.tryCreate())
		m.expectError(m.tryCreate(adminapi.KeyTopics, "in"), kerr.DuplicateResource, "kaas mirror alter")
		m.expectError(m.change(adminapi.KeyForcePromote, "in,orders"), kerr.InvalidConfig, `"orders"`)
		m.expectError(m.change(adminapi.KeyDelete, "true"), kerr.InvalidConfig, "in, out")
		m.edit(ownID)
		m.awaitTopic("in", adminapi.StateFailed, "another cluster")
	})
}

func TestMirrorNeedsClusterACLs(t *testing.T) {
	playMirrored(t, 2, func(m *mirrored) {
		controller, _ := m.roles()
		allow := func(operations string) {
			_, err := controller.term.Load().DeclareUser(m.t.Context(), declare.DeclaredUser{Name: "ada", UID: "1", Spec: fmt.Appendf(nil,
				`{"authorization":{"type":"simple","acls":[{"resource":{"type":"cluster"},"operations":[%s]}]}}`, operations)})
			must.Succeed(m.t, err)
		}
		allow(`"AlterConfigs","DescribeConfigs"`)
		_, err := m.status()
		m.expectError(err, kerr.ClusterAuthorizationFailed, "Describe")
		allow(`"AlterConfigs","Describe"`)
		_, err = m.status()
		m.expectError(err, kerr.ResourceNotFound, "")
		m.expectError(m.tryCreate(), kerr.ClusterAuthorizationFailed, "Alter")
		allow(`"Describe"`)
		for _, err := range []error{
			secondOf(operate(m.fixture, m.at, adminapi.OpCheckMirror, adminapi.MirrorCheck{Name: mirrorName})),
			secondOf(operate(m.fixture, m.at, adminapi.OpCheckMirror, adminapi.MirrorCheck{Name: mirrorName, Offline: true})),
			secondOf(operate(m.fixture, m.at, adminapi.OpListLocalRecords, adminapi.LocalRecordsQuery{Name: mirrorName})),
		} {
			m.expectError(err, kerr.ClusterAuthorizationFailed, "Alter")
		}
		allow(`"Alter"`)
		m.create(adminapi.KeySource, sourceProperties+"# hunter2")
		if status, _ := m.status(); strings.Contains(fmt.Sprint(status), "hunter2") {
			m.t.Error("the status shows client properties")
		}
	}, "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")
}

func TestMirrorSurvivesMalformedResponses(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		m.commit(m.source, 1)
		m.create()
		term := m.at.term.Load()
		m.edit(func(r kmsg.Response) {
			switch r := r.(type) {
			case *kmsg.DescribeConfigsResponse:
				r.Resources = nil
			case *kmsg.OffsetFetchResponse:
				r.Groups = nil
			case *kmsg.ListOffsetsResponse:
				r.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: "in", Partitions: []kmsg.ListOffsetsResponseTopicPartition{{Partition: -7}}}}
			}
		})
		must.Succeed(m.t, m.change(adminapi.KeyPromote, adminapi.AllTopics))
		m.awaitTopic("in", adminapi.StatePromoting, "does not report the offsets")
		m.edit(func(r kmsg.Response) {
			if metadata, is := r.(*kmsg.MetadataResponse); is {
				metadata.Topics = []kmsg.MetadataResponseTopic{{Topic: new("private text")}, {}}
			}
		})
		if status := m.await(func(s adminapi.MirrorStatus) bool { return s.SourceError != "" }); strings.Contains(fmt.Sprint(status), "private") {
			m.t.Errorf("the status quotes the response: %v", status)
		}
		m.editAnswer.Store(nil)
		m.awaitTopic("in", adminapi.StatePromoted, "")
		if m.at.term.Load() != term {
			m.t.Error("the controller's term has ended")
		}
	})
}

func TestDeclaredMirror(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		term, ctx := m.at.term.Load(), m.t.Context()
		d := declare.DeclaredMirror{Name: mirrorName, Source: []byte(sourceProperties), Topics: "("}
		if err := term.DeclareMirror(ctx, d); !errors.Is(err, declare.ErrRefused) {
			m.t.Errorf("a bad pattern: %v", err)
		}
		apply := func(want adminapi.MirrorState) {
			m.t.Helper()
			must.Succeed(m.t, term.DeclareMirror(ctx, d))
			m.awaitTopic("in", want, "")
		}
		d.Topics = ""
		apply(adminapi.StateMirroring)
		must.Succeed(m.t, m.change(adminapi.KeyPaused, "true"))
		d.Source = nil
		apply(adminapi.StatePaused)
		d.Groups, d.Promote = "app", []string{"in"}
		apply(adminapi.StatePromoting)
		must.Succeed(m.t, term.UndeclareMirror(ctx, mirrorName))
		m.awaitTopic("in", adminapi.StatePaused, "")
		apply(adminapi.StatePromoting)
		d.Promote = nil
		apply(adminapi.StateMirroring)

		m.source.process.Kill()
		d.Source, d.Promote, d.Force = []byte(sourceProperties+"# rotated"), []string{"*"}, true
		if err := term.DeclareMirror(ctx, d); err == nil || errors.Is(err, declare.ErrRefused) {
			m.t.Errorf("new client properties while the source is down: %v", err)
		}
		if status, _ := term.MirrorStatus(mirrorName); status.State != "promoted" || len(term.DeclaredMirrors()) != 1 {
			m.t.Errorf("after a failover: %+v", status)
		}
	})
}
