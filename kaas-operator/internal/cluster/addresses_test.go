package cluster_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
)

const nodePorts = `bootstrap: {nodePort: 30009}, brokers: [{broker: 0, nodePort: 30000}, {broker: 1, nodePort: 30001}]`

func TestAddresses(t *testing.T) {
	for name, test := range map[string]struct{ kind, configuration, bootstrap, second string }{
		"internal":   {"internal", "", "kaas-bootstrap.ns.svc:9093", ""},
		"cluster-ip": {"cluster-ip", "", "kaas-a-bootstrap.ns.svc:9093", "a=kaas-a-1.ns.svc:9093"},
		"tlsroute":   {"tlsroute", routing, "kafka.test:443", "a=b1.test:443"},
		"nodeport":   {"nodeport", nodePorts, "192.0.2.1:30009,[2001:db8::2]:30009", "a=[2001:db8::2]:30001"},
		"preferred address of the node": {
			"nodeport", nodePorts + ", preferredNodePortAddressType: ExternalDNS", "node.test:30009", "a=node.test:30001",
		},
		"pending load balancer": {"loadbalancer", "", "", ""},
		"templates without a bootstrap Service": {
			"loadbalancer",
			`createBootstrapService: false, advertisedHostTemplate: "{nodePodName}.test", advertisedPortTemplate: "9001 + 10 * {nodeId} - 1"`,
			"kaas-0.test:9000,kaas-1.test:9010", "a=kaas-1.test:9010",
		},
		"a broker overrides the template": {
			"internal", `advertisedHostTemplate: all.test, brokers: [{broker: 1, advertisedHost: one.test, advertisedPort: 1}]`,
			"kaas-bootstrap.ns.svc:9093", "a=one.test:1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.schedule("kaas-0", "192.0.2.1")
			f.schedule("kaas-1", "2001:db8::2")
			must.Succeed(f.t, f.Admin.Create(t.Context(), &corev1.Node{
				ObjectMeta: metav1.ObjectMeta{Name: "node"},
				Status:     corev1.NodeStatus{Addresses: []corev1.NodeAddress{{Type: "ExternalDNS", Address: "node.test"}}},
			}))
			f.declare(2, "name: a, port: 9093, tls: true, type: "+test.kind+", configuration: {"+test.configuration+"}")
			status := f.status().Listeners[0]
			f.equal("bootstrap", status.BootstrapServers, test.bootstrap)
			f.equal("broker 1", f.advertised("kaas-1"), test.second)
			for _, a := range status.Addresses {
				f.expectTrusted(a.Host)
			}
			for _, broker := range status.Brokers {
				f.expectTrusted(broker.Host)
			}
		})
	}
}

func TestLoadBalancerComesAndChanges(t *testing.T) {
	f := newFixture(t)
	f.declare(1, "name: a, port: 9093, tls: true, type: loadbalancer")
	f.balance("kaas-a-bootstrap", corev1.LoadBalancerIngress{Hostname: "lb.test"})
	f.expectReason("AddressPending", "Service kaas-a-0 has no load balancer")
	for _, ip := range []string{"192.0.2.1", "192.0.2.2"} {
		f.balance("kaas-a-0", corev1.LoadBalancerIngress{IP: ip})
		f.equal("address", f.advertised("kaas-0"), "a="+ip+":9093")
		f.expectTrusted("lb.test", ip)
	}
	f.expectReason("ListenersReady", "")
	f.equal("events", len(f.Events), "2")
}

func TestBrokerMovesToAnotherNode(t *testing.T) {
	f := newFixture(t)
	f.declare(1, "name: a, port: 9093, tls: true, type: nodeport, configuration: {"+nodePorts+"}")
	f.expectReason("AddressPending", "pod kaas-0 is on no node")
	f.schedule("kaas-0", "192.0.2.1")
	f.converge()

	f.Writes = 0
	must.Succeed(f.t, f.Admin.Delete(t.Context(), &corev1.Pod{ObjectMeta: named("kaas-0")}))
	f.converge()
	f.equal("writes while the pod is away", f.Writes, "0")

	f.schedule("kaas-0", "192.0.2.2")
	f.converge()
	f.equal("address", f.advertised("kaas-0"), "a=192.0.2.2:30000")
	f.expectTrusted("192.0.2.2")
}

func TestWrongTemplateKeepsTheAddresses(t *testing.T) {
	f := newFixture(t)
	const listener = "name: a, port: 9093, type: cluster-ip"
	f.declare(1, listener)
	for template, words := range map[string]string{
		`advertisedPortTemplate: "{nodeId} - 1"`: "gives -1 for broker 0",
		`advertisedHostTemplate: "b{id}.test"`:   "is no DNS name",
	} {
		f.declare(1, listener+", configuration: {"+template+"}")
		f.expectReason("ReconcileFailed", words)
		f.equal("address", f.advertised("kaas-0"), "a=kaas-a-0.ns.svc:9093")
	}
}
