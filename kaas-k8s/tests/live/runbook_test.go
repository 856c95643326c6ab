package live

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestPodThatStaysTerminating follows the runbook for a lost node. With one node, a frozen process
// and a long grace period stand in for it.
func TestPodThatStaysTerminating(t *testing.T) {
	testtier.Soak(t)
	needRig(t, "freezes a broker's process")
	n := newNamespace(t, "lost-node")
	t.Cleanup(func() { _, _ = n.tryKubectl("delete", "namespace", n.name, "--wait=false") })
	n.install(sharedStorage(), "broker.replicaCount=2", "broker.minReadySeconds=1")
	n.apply(orders)
	n.ready("orders")
	l := n.startLoad(t, "orders")
	l.goesOn()
	lost := n.controller()
	process, uid := n.process(lost), n.get("pod/"+lost, "{.metadata.uid}")
	if err := syscall.Kill(process, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	n.kubectl("delete", "pod", lost, "--grace-period=3600", "--wait=false")
	n.eventually("the other broker is the controller", func() bool { now := n.controller(); return now != "" && now != lost })
	l.goesOn()
	if now := n.get("pod/"+lost, "{.metadata.uid}"); now != uid {
		t.Fatalf("the pod %s was replaced while it was terminating", lost)
	}

	n.kubectl("delete", "pod", lost, "--grace-period=0", "--force")
	n.eventually("the pod is replaced", func() bool { now := n.get("pod/"+lost, "{.metadata.uid}"); return now != "" && now != uid })
	n.allReady(2)
	l.goesOn()
	_ = syscall.Kill(process, syscall.SIGCONT) // the node comes back, unless the kubelet has ended the process
	l.goesOn()
	l.end()
}

// TestBesideStrimzi installs kinds with Strimzi's names, and follows docs/kubernetes/strimzi.md.
func TestBesideStrimzi(t *testing.T) {
	testtier.Soak(t)
	needRig(t, "installs and deletes CRDs with Strimzi's names")
	n := newNamespace(t, "strimzi")
	t.Cleanup(func() { _, _ = n.tryKubectl("delete", "namespace", n.name, "--wait=false") })
	n.kubectl("apply", "--server-side", "--force-conflicts", "-f", os.Getenv("KAAS_LIVE_CHART")+"/crds")
	n.installStandInCRD("kafka.strimzi.io", "KafkaTopic", "Namespaced", "v1", "shortNames: [kt], categories: [strimzi]")
	n.apply(orders + "---\n{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic, metadata: {name: theirs}}")
	const ours, theirs = "kafkatopic.kaas.rs/orders", "kafkatopic.kafka.strimzi.io/theirs"
	for name, want := range map[string]string{
		"kafkatopics": ours, "kafkatopics.kaas.rs": ours, "kafkatopic.kaas.rs": ours, "kkt": ours, "kaas": ours,
		"kafkatopics.kafka.strimzi.io": theirs, "kt": theirs, "strimzi": theirs,
	} {
		if got := strings.TrimSpace(n.kubectl("get", name, "-o", "name", "--cache-dir", t.TempDir())); got != want {
			t.Errorf("kubectl get %s prints %q, want %s", name, got, want)
		}
	}
}
