package mirror

import (
	"errors"
	"maps"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

func TestMirrorOfKafka4(t *testing.T) {
	t.Parallel()
	// Kafka 4 limits timestamps by default. The promoted topics keep that limit.
	migrate(t, startKafka(t, harness.Java43, nil))
}

func TestMirrorOfKafka3(t *testing.T) {
	testtier.Soak(t)
	t.Parallel()
	migrate(t, startKafka(t, harness.Java37, nil))
}

func TestMirrorOfKaas(t *testing.T) {
	testtier.Soak(t)
	t.Parallel()
	migrate(t, connect(t, harness.StartCluster(t, 3, sourceOptions()).Bootstrap()))
}

func startKafka(t *testing.T, version string, settings map[string]string) *site {
	t.Helper()
	harness.NeedKaas(t)
	harness.ShellTools(t, version) // skips the test if Kafka cannot be fetched
	options := sourceOptions()
	options.KafkaVersion = version
	maps.Copy(options.Overrides, settings)
	return connect(t, harness.StartApache(t, options).Bootstrap())
}

// migrate mirrors a source under load, promotes all topics, and compares the two clusters.
func migrate(t *testing.T, source *site) {
	target, _ := startKaas(t, targetOptions())
	loads := []*load{
		startLoad(source, "orders"),
		startLoad(source, "stamped", "message.timestamp.type=LogAppendTime"),
		startLoad(source, "table", compacted...),
	}
	for _, topic := range []string{"trimmed-before", "trimmed-after", "changed"} {
		source.createTopic(topic, 1)
		source.write(topic, 0, "a", "b")
		source.write(topic, 0, "c", "d", "e")
	}
	source.deleteRecords("trimmed-before", 3)
	source.commit("readers", "changed", 1)
	loads[0].awaitTransactions()
	source.awaitGap("table")

	mirror := mirrorcli.Create(t, source.address, target.address)
	target.catchUp(source, "orders", "stamped", "table", "trimmed-after")
	target.awaitGap("table") // reads the log before compaction drops the fillers
	loads[0].tail(target)
	for _, l := range loads {
		l.awaitTransactions()
		l.stop()
	}

	// The promotion must not miss changes that are newer than the last metadata sync.
	source.deleteRecords("trimmed-after", 3)
	grown, err := source.admin.UpdatePartitions(t.Context(), 2, "changed")
	must.Succeed(t, errors.Join(err, grown.Error()))
	source.leader("changed", 1)
	source.write("changed", 1, "in the added partition")
	_, err = source.admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "retention.ms", Value: new("7200000")}}, "changed")
	must.Succeed(t, err)
	source.commit("readers", "changed", 4)
	mirror.Run("promote", "--all")

	if got := target.committed("readers", "changed"); got != 4 {
		t.Errorf("the group is at offset %d, want 4", got)
	}
	for _, l := range loads {
		l.check(target)
	}
	target.wantSameBytes(source, "changed", nil)
	for _, topic := range []string{"trimmed-before", "trimmed-after"} {
		target.wantSameBytes(source, topic, nil)
		target.write(topic, 0, "f")
		target.wantLog(topic, "3:d", "4:e", "5:f")
	}
	target.wantSetting("changed", "retention.ms", "7200000")
	target.wantSetting("stamped", "message.timestamp.type", "LogAppendTime")
	target.wantSetting("table", "cleanup.policy", "compact")
}

func (s *site) wantSetting(topic, key, value string) {
	s.t.Helper()
	described, err := s.admin.DescribeTopicConfigs(s.t.Context(), topic)
	must.Succeed(s.t, err)
	if !slices.ContainsFunc(described[0].Configs, func(c kadm.Config) bool { return c.Key == key && c.MaybeValue() == value }) {
		s.t.Errorf("%s does not have %s=%s", topic, key, value)
	}
}

// The oldest records are only in the source's remote storage. At its remote read quota, Kafka sends
// empty responses, which are no gaps.
func TestMirrorOfTieredKafka(t *testing.T) {
	testtier.Soak(t)
	t.Parallel()
	settings := harness.KafkaTiering(t)
	settings["remote.log.manager.fetch.max.bytes.per.second"] = "20000"
	settings["remote.log.manager.fetch.quota.window.num"] = "2"
	source := startKafka(t, harness.Java43, settings)
	l := startLoad(source, "orders", "remote.storage.enable=true", "local.retention.ms=1", "segment.ms=2000")
	l.awaitTransactions()
	testwait.Until(t, mirrorcli.Timeout, "the source has deleted local segments", func() bool {
		return slices.Min(source.offsets(source.admin.ListLocalLogStartOffsets, l.topic)) > 500
	})
	l.stop()
	target, _ := startKaas(t, targetOptions())
	mirror := mirrorcli.Create(t, source.address, target.address)
	mirror.Run("promote", "--all")
	l.check(target)
}
