package mirror

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// awaitDryRun repeats a dry run until it fails with a text.
func (w *wayBack) awaitDryRun(text string) {
	w.t.Helper()
	harness.Eventually(w.t, mirrorcli.Timeout, func() error {
		if result := w.push("--dry-run").Try(w.t); result.Status != 1 || !strings.Contains(result.Errors, text) {
			return fmt.Errorf("want %q, got exit code %d and\n%s%s", text, result.Status, result.Output, result.Errors)
		}
		return nil
	})
}

func TestPushDryRunProbesACLs(t *testing.T) {
	testtier.Nightly(t)
	kafka, sasl := startSecuredKafka(t, harness.Java44)
	kaas, _ := startKaas(t, sourceOptions())
	w := &wayBack{t: t, kafka: kafka, kaas: kaas, properties: sasl("secret")}
	kaas.createTopic("first", 1)
	kaas.write("first", 0, "a")
	kaas.commit("billing", "first", 1)
	kafka.allow("describe transactional-id *", "create topic *", "describe-configs topic *", "read group *", "write topic first")
	w.awaitDryRun("first: the user on the target needs Read and Write")
	kafka.allow("read topic *")
	w.awaitDryRun("Write on the transactional id")
	kafka.allow("write transactional-id *")
	kaas.createTopic("second", 1)
	w.awaitDryRun("second: the user on the target needs Read and Write")
	kafka.allow("write topic second")
	w.push("--dry-run").Run(t)
	w.finish()
	kafka.wantLog("first", "0:a")
}

func TestPushOfAReplicatedTopic(t *testing.T) {
	testtier.Nightly(t)
	kafka, brokers := startKafkaCluster(t, harness.Java44, map[string]string{"default.replication.factor": "1", "min.insync.replicas": "1"})
	kaas, _ := startKaas(t, sourceOptions())
	w := &wayBack{t: t, kafka: kafka, kaas: kaas, properties: mirrorcli.Properties(t, "bootstrap.servers="+kafka.address)}
	kaas.createTopic("orders", 3, "min.insync.replicas=2")
	kaas.write("orders", 0, "a")
	wantText(t, w.push().Run(t), "new topic, replication factor 2")
	topics, err := kafka.admin.ListTopics(t.Context(), "orders")
	if must.Succeed(t, err); topics["orders"].Partitions.NumReplicas() != 2 {
		t.Errorf("Kafka has %+v, want two replicas", topics["orders"])
	}
	brokers[2].Stop(t)
	w.awaitDryRun("has 1 of the 2 in-sync replicas")
}
