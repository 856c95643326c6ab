package live

import (
	"os"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestScaling removes brokers and brings them back while an application writes.
func TestScaling(t *testing.T) {
	testtier.Soak(t)
	n := newNamespace(t, "scaling")
	values := []string{sharedStorage(), "broker.replicaCount=3", "broker.minReadySeconds=1"}
	n.install(values...)
	n.apply(orders)
	n.ready("orders")
	l := n.startLoad(t, "orders")
	l.goesOn()
	for range 2 {
		n.kubectl("scale", "statefulset/kaas", "--replicas=1")
		n.eventually("one broker is left", func() bool {
			return n.get("pod/kaas-1", "{.metadata.name}")+n.get("pod/kaas-2", "{.metadata.name}") == ""
		})
		l.goesOn()
		n.kubectl("scale", "statefulset/kaas", "--replicas=3")
		n.allReady(3)
		l.goesOn()
	}
	for range 6 {
		n.kubectl("delete", "pod", "kaas-1", "--wait=false")
		l.goesOn()
	}
	n.allReady(3)

	t.Log("upgrading to an image that does not exist, and back")
	_, _ = n.run("", "helm", "upgrade", "kaas", os.Getenv("KAAS_LIVE_CHART"), "--namespace", n.name, "--reuse-values", "--set", "image.tag=no-such-tag")
	n.eventually("a pod has no image", func() bool { return len(n.pods()) == 2 })
	l.goesOn()
	if _, err := n.run("", "helm", "rollback", "kaas", "--namespace", n.name); err != nil {
		t.Fatal(err)
	}
	n.allReady(3)
	l.goesOn()
	l.end()
}
