package push_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
)

func TestADryRunNamesTheSettingThatRefusesARecord(t *testing.T) {
	for setting, c := range map[string]struct {
		age          time.Duration
		kaas, target string
	}{
		"message.timestamp.before.max.ms":     {time.Hour, "retention.ms=-1", "log.message.timestamp.before.max.ms=60000"},
		"message.timestamp.difference.max.ms": {time.Hour, "retention.ms=-1", "log.message.timestamp.difference.max.ms=60000"},
		"message.timestamp.after.max.ms":      {-time.Hour, "message.timestamp.after.max.ms=60000", "num.partitions=1"},
		"max.message.bytes":                   {0, "max.message.bytes=10000", "compression.type=uncompressed"},
		"segment.bytes":                       {0, "retention.ms=-1", "log.segment.bytes=500"},
		"cleanup.policy":                      {0, "cleanup.policy=compact", "num.partitions=1"},
	} {
		t.Run(setting, func(t *testing.T) {
			play(t, setup{targetSettings: []string{c.target}}, func(w *world) {
				w.kaas.do("topics create orders")
				w.kaas.write("orders", "a")
				w.kaas.send(&kgo.Record{Topic: "orders", Value: make([]byte, 50_000), Timestamp: time.Now().Add(-c.age)})
				w.kaas.do("config set -t orders " + c.kaas)
				w.agree("--timeout 2s", 1, "orders: partition 0: the record at offset 1", setting)
			})
		})
	}
}

func TestADryRunChecksTheMetadataOfOffsets(t *testing.T) {
	play(t, setup{targetSettings: []string{"offset.metadata.max.bytes=5"}}, func(w *world) {
		w.kaas.do("topics create orders")
		w.kaas.commit("billing", "orders", 0)
		w.agree("", 1, "raise offset.metadata.max.bytes")
	})
}

func TestADryRunChecksTheACLsOfANewTopic(t *testing.T) {
	play(t, setup{secured: true}, func(w *world) {
		w.kaas.do("topics create readable writable")
		w.kafka.do("acls create ada --allow write~transactional-id~* --allow create~topic~* --allow describe-configs~topic~* " +
			"--allow read~topic~readable --allow write~topic~writable")
		w.kafka.user = "ada"
		w.agree("", 1, "readable: the user on the target needs Read and Write", "writable: the user on the target needs Read and Write")
	})
}

func TestReplicationOfNewTopics(t *testing.T) {
	play(t, setup{targetBrokers: 3}, func(w *world) {
		w.kaas.do("topics create one", "topics create two existing -r 2 -c min.insync.replicas=2", "topics create five -c min.insync.replicas=5")
		w.kafka.do("topics create existing")
		w.agree("", 0, "two 1 0 0 0 same new topic, replication factor 2, min.insync.replicas=2",
			"five has replication factor 3 on the target, and asks for 5", "existing has replication factor 1")
		topics, err := w.kafka.admin.ListTopics(w.t.Context())
		must.Succeed(w.t, err)
		for name, want := range map[string]int{"one": 1, "two": 2, "five": 3} {
			if got := topics[name].Partitions.NumReplicas(); got != want {
				w.t.Errorf("%s has %d replicas, want %d", name, got, want)
			}
		}
	})
}
