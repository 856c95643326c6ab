package chart

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestScaledReleases follows the StatefulSet's replicas through upgrades and rollbacks. No operator
// runs here; TestScaleWithOutsideListener has the steps for which Helm 4 needs one.
func TestScaledReleases(t *testing.T) {
	testtier.Nightly(t)
	c := startCluster(t)
	const (
		two   = "current storage.className=nfs broker.replicaCount=2"
		three = "current storage.className=nfs broker.replicaCount=3"
		auto  = "current storage.className=nfs autoscaling.enabled=true"
	)
	force := " --force-conflicts" // docs/kubernetes/scaling.md asks for this without an operator
	if isHelm3(t) {
		force = ""
	}
	for namespace, steps := range map[string][]struct{ action, replicas string }{
		"by-hand":    {{three, "3"}, {two, "2"}, {"scale", "4"}, {two, "4"}, {two, "4"}, {"rollback 3", "4"}},
		"released":   {{"released storage.className=nfs broker.replicaCount=3", "3"}, {"scale", "2"}, {three, "2"}, {"rollback 1" + force, "3"}},
		"autoscaled": {{auto, "1"}, {"scale", "5"}, {auto, "5"}, {"scale", "4"}, {"rollback 1", "4"}},
		"autoscaled-later": {
			{three, "3"}, {auto, "3"}, {auto + " storage.repair=true", "0"}, {auto, "2"}, {"rollback 1", "3"}, {"scale", "5"}, {auto, "5"},
		},
	} {
		t.Run(namespace, func(t *testing.T) {
			c.namespace(t, namespace)
			for i, step := range steps {
				if step.action == "scale" {
					c.MustKubectl(t, "", "scale", "statefulset/kaas", "--namespace", namespace, "--replicas", step.replicas)
					continue
				}
				c.play(t, namespace, step.action)
				got := c.MustKubectl(t, "", "get", "statefulset/kaas", "--namespace", namespace, "-o", "jsonpath={.spec.replicas}")
				if got != step.replicas {
					t.Fatalf("step %d, %s: %s replicas, want %s", i+1, step.action, got, step.replicas)
				}
			}
		})
	}
}
