package cluster_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
)

func TestLostFieldDeletesNoService(t *testing.T) {
	f := newFixture(t)
	f.declare(1, "name: a, port: 9093, type: cluster-ip")
	c := get(f, "kaas", &v1alpha1.KafkaCluster{})
	c.Spec.Listeners[0].Type = v1alpha1.ListenerInternal
	c.ManagedFields = operatortest.Managing("maxReplicas")
	must.Succeed(f.t, f.Admin.Update(t.Context(), c))
	f.converge()
	f.expectReason("FieldsLost", "spec.maxReplicas")
	f.equal("Services", f.names("v1", "Service"), "[kaas-a-0 kaas-a-bootstrap]")
	f.equal("bootstrap", f.status().Listeners[0].BootstrapServers, "kaas-a-bootstrap.ns.svc:9093")
}
