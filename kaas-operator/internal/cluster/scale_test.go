package cluster_test

import (
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
)

const (
	clusterIP = "name: a, port: 9093, tls: true, type: cluster-ip"
	tlsRoute  = "name: a, port: 9093, tls: true, type: tlsroute, configuration: {" + routing + "}"
	namedLB   = `name: a, port: 9093, tls: true, type: loadbalancer, configuration: {advertisedHostTemplate: "b{nodeId}.test"}`
)

// scale does what kubectl scale does, and converges.
func (f *fixture) scale(replicas int32) {
	set := &appsv1.StatefulSet{ObjectMeta: named("kaas")}
	_, err := controllerutil.CreateOrUpdate(f.t.Context(), f.Admin, set, func() error {
		set.Spec.Replicas = &replicas
		return nil
	})
	must.Succeed(f.t, err)
	f.converge()
}

func (f *fixture) pending(pod string) string {
	return get(f, "kaas-addresses", &corev1.ConfigMap{}).Data[pod+".a.pending"]
}

func TestListenersFollowTheStatefulSet(t *testing.T) {
	f := newFixture(t)
	f.declare(2, clusterIP)
	f.scale(3)
	f.equal("address", f.advertised("kaas-2"), "a=kaas-a-2.ns.svc:9093")
	f.expectTrusted("kaas-a-2.ns.svc")
	f.equal("brokers", f.status().Brokers, "1/3")
	f.scale(0)
	f.equal("address while stopped", f.advertised("kaas-2"), "a=kaas-a-2.ns.svc:9093")
	f.scale(1)
	f.equal("brokers", f.status().Brokers, "1/1")
	f.equal("Services", f.names("v1", "Service"), "[kaas-a-0 kaas-a-bootstrap]")
}

func TestServiceOutlivesItsPod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.realPods, f.served = true, []string{gatewayAPI}
		f.declare(1, tlsRoute)
		after := func(wait time.Duration, objects, address string) {
			t.Helper()
			f.converge()
			time.Sleep(wait)
			f.converge()
			f.equal("Services", f.names("v1", "Service"), objects)
			f.equal("routes", f.names(gatewayAPI, "TLSRoute"), objects)
			f.equal("address", f.advertised("kaas-2"), address)
		}
		const both = "[kaas-a-0 kaas-a-2 kaas-a-bootstrap]"
		for range 2 { // a pod that returns restarts the retention
			pod := f.runBroker("kaas-2", "")
			after(time.Hour, both, "a=b2.test:443")
			must.Succeed(f.t, f.Admin.Delete(t.Context(), pod))
			after(9*time.Minute, both, "")
		}
		after(time.Minute, "[kaas-a-0 kaas-a-bootstrap]", "")

		pod := f.runBroker("kaas-2", "")
		f.converge()
		must.Succeed(f.t, f.Admin.Delete(t.Context(), pod))
		f.declare(1, plain) // the objects of a removed listener are not retained
		after(0, "[]", "")
	})
}

func TestCertificateNamesAllBrokersOfAnAutoscaler(t *testing.T) {
	for listener, host := range map[string]string{clusterIP: "kaas-a-5.ns.svc", tlsRoute: "b5.test", namedLB: "b5.test"} {
		f := newFixture(t)
		f.declare(1, listener)
		c := get(f, "kaas", &v1alpha1.KafkaCluster{})
		c.Spec.MaxReplicas = 6
		must.Succeed(f.t, f.Admin.Update(t.Context(), c))
		f.converge()
		f.expectTrusted(host)
		f.equal("Services", f.names("v1", "Service"), "[kaas-a-0 kaas-a-bootstrap]")
		before := get(f, "kaas-a-tls", &corev1.Secret{}).ResourceVersion
		f.scale(6)
		f.equal("version of the certificate", get(f, "kaas-a-tls", &corev1.Secret{}).ResourceVersion, before)
	}
}

func TestNamedBrokerIsPendingWithoutItsLoadBalancer(t *testing.T) {
	f := newFixture(t)
	f.declare(2, namedLB)
	f.balance("kaas-a-0", corev1.LoadBalancerIngress{IP: "192.0.2.1"})
	const want = "|Service kaas-a-1 has no load balancer yet"
	f.equal("pending", f.pending("kaas-0")+"|"+f.pending("kaas-1"), want)
	must.Succeed(f.t, f.Admin.Create(t.Context(), &corev1.Service{ObjectMeta: named("kaas-a-2")}))
	f.scale(3)
	f.expectReason("AddressPending", "another owner")
	f.equal("pending while the listener fails", f.pending("kaas-0")+"|"+f.pending("kaas-1"), want)
}

func TestBrokerIsPendingWithoutItsRoute(t *testing.T) {
	f := newFixture(t)
	f.declare(1, tlsRoute)
	f.equal("without the kind", f.pending("kaas-0"), "the Gateway API is not installed")
	f.served = []string{gatewayAPI}
	f.converge()
	const refused = "no Gateway has accepted the TLSRoute kaas-a-0"
	for _, step := range []struct{ conditions, want string }{
		{"", refused},
		{`{type: Accepted, status: "True", observedGeneration: 1}`, ""},
		{`{type: Accepted, status: "True"}, {type: ResolvedRefs, status: "False"}`, refused},
	} {
		f.answer(gatewayAPI, "TLSRoute", "parents: [{parentRef: {name: public}, conditions: ["+step.conditions+"]}]")
		f.equal(step.conditions, f.pending("kaas-0"), step.want)
	}
}
