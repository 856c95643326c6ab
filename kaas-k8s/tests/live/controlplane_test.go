package live

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestControlPlaneMove moves the cluster directory to a volume of its own, as docs/kubernetes/storage.md
// says. With TIER=soak it moves back, too.
func TestControlPlaneMove(t *testing.T) {
	testtier.Nightly(t)
	inParallel(t)
	n := newNamespace(t, "control-plane")
	values := func(more ...string) []string {
		return append(more, sharedStorage(), "storage.mountPath=/mnt/kaas",
			"broker.replicaCount=2", "broker.minReadySeconds=1", "broker.clusterID=eu-1")
	}
	n.install(values()...)
	n.create("letters", 1)
	written := []string{"a", "b", "c"}
	n.write("letters", written...)
	n.consumeNext("letters")
	n.kubectl("exec", "kaas-0", "--", "/kaas", "users", "add", "ada")

	changes := []string{"storage.controlPlane.enabled=true"}
	if testtier.Soaking() {
		changes = append(changes, "storage.controlPlane.enabled=false")
	}
	for i, change := range changes {
		n.eventually("helm refuses the change without a move", func() bool {
			_, err := n.run("", "helm", "upgrade", "kaas", os.Getenv("KAAS_LIVE_CHART"), "--namespace", n.name,
				"--dry-run=server", "--reuse-values", "--set", change)
			return err != nil && strings.Contains(err.Error(), "storage.controlPlane.move=true")
		})
		n.install(values(change, "storage.controlPlane.move=true")...)
		_, err := n.tryKubectl("wait", "--for=condition=Complete", "job/kaas-move", "--timeout", waitTimeout.String())
		t.Log(n.kubectl("logs", "job/kaas-move"))
		if err != nil {
			t.Fatal(err)
		}
		n.install(values(change)...)

		n.expect("letters", written...)
		if got, want := n.consumeNext("letters"), written[i+1]; got != want {
			t.Errorf("the group continues with %q, want %q", got, want)
		}
		if users := n.kubectl("exec", "kaas-0", "--", "/kaas", "users", "list"); !strings.Contains(users, "ada") {
			t.Errorf("the user is gone:\n%s", users)
		}
	}
}

// consumeNext reads one record from a group's committed offset, and commits it.
func (n *namespace) consumeNext(topic string) string {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(n.t.Context(), waitTimeout)
	defer cancel()
	client := n.client(kgo.ConsumeTopics(topic), kgo.ConsumerGroup("readers"), kgo.DisableAutoCommit())
	defer client.Close()
	var records []*kgo.Record
	for len(records) == 0 {
		if records = client.PollRecords(ctx, 1).Records(); ctx.Err() != nil {
			n.t.Fatalf("the group gets no record of %s", topic)
		}
	}
	n.eventually("the group commits", func() bool { return client.CommitRecords(ctx, records[0]) == nil })
	return string(records[0].Value)
}
