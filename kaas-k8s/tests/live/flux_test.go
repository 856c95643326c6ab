package live

import (
	"os"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// render returns the chart's objects without a look at the cluster.
func (n *namespace) render(values ...string) string {
	n.t.Helper()
	manifests, err := run("", "helm", "template", "kaas", os.Getenv("KAAS_LIVE_CHART"), "--namespace", n.name, "--skip-tests",
		"--set-string", imageValues(os.Getenv("KAAS_LIVE_IMAGE")),
		"--set", strings.Join(append(values, smallRequests, noSettling, trustAll, "broker.minReadySeconds=0"), ","))
	if err != nil {
		n.t.Fatal(err)
	}
	return manifests
}

// TestFlux gives the rendered chart to the library with which a Kustomization applies and prunes.
func TestFlux(t *testing.T) {
	testtier.Nightly(t)
	program := needAddon(t, "flux")
	inParallel(t)
	n := newNamespace(t, "flux")
	flux := func(action string, values ...string) {
		t.Helper()
		if _, err := run(n.render(values...), program, os.Getenv("KUBECONFIG"), n.name, action); err != nil {
			t.Fatal(err)
		}
	}
	const claim = "{.metadata.uid} {.metadata.deletionTimestamp}"
	n.applyCRDs(os.Getenv("KAAS_LIVE_CHART"))
	flux("apply", sharedStorage())
	n.allReady(1)
	n.apply(resource("KafkaTopic", "letters", "", "{partitions: 1}"))
	n.ready("letters")
	n.write("letters", "a", "b")
	before := n.get("pvc/kaas-data", claim)

	t.Log("one commit loses the chart")
	flux("prune", sharedStorage())
	n.eventually("the broker is gone", func() bool { return n.get("pod/kaas-0", "{.metadata.name}") == "" })
	flux("apply", sharedStorage())

	t.Log("with spec.force, one commit loses the claim's class")
	flux("force", `storage.annotations.kustomize\.toolkit\.fluxcd\.io/ssa=IfNotPresent`)
	if after := n.get("pvc/kaas-data", claim); after != before {
		t.Fatalf("the claim was %s and is %s", before, after)
	}
	n.allReady(1)
	n.expect("letters", "a", "b")
}
