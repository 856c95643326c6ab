package cluster_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
	"github.com/kaas-rs/kaas/kaas-operator/internal/pki"
)

const issuedRoute = "name: r, port: 9095, tls: true, type: tlsroute, configuration: {issuerRef: {name: ca}, " + routing + "}"

func TestCrashBetweenAnyTwoWrites(t *testing.T) {
	operatortest.CrashAtEachWrite(t, func(api *operatortest.API) {
		f := &fixture{API: api, t: t, served: []string{gatewayAPI, certManager}}
		const kept = "name: a, port: 9092, tls: true, type: cluster-ip"
		f.declare(2, kept, "name: b, port: 9093, tls: true, type: internal", issuedRoute)
		f.expectTrusted("kaas-a-1.ns.svc", "kaas-a-bootstrap")
		f.equal("routes", f.names(gatewayAPI, "TLSRoute"), "[kaas-r-0 kaas-r-1 kaas-r-bootstrap]")
		f.equal("certificates", f.names(certManager, "Certificate"), "[kaas-r-issued]")
		f.equal("addresses", f.advertised("kaas-1"), "a=kaas-a-1.ns.svc:9092 r=b1.test:443")

		f.declare(1, kept)
		f.expectReason("ListenersReady", "")
		f.equal("Services", f.names("v1", "Service"), "[kaas-a-0 kaas-a-bootstrap]")
		f.equal("Secrets", f.names("v1", "Secret"), "[kaas-a-tls kaas-cluster-ca kaas-cluster-ca-cert]")
		f.equal("routes", f.names(gatewayAPI, "TLSRoute"), "[]")
		f.equal("certificates", f.names(certManager, "Certificate"), "[]")
		f.equal("addresses", f.advertised("kaas-1"), "")
		f.equal("events", len(f.Events), "2")
	})
}

func TestServices(t *testing.T) {
	f := newFixture(t)
	const listener = "name: a, port: 9093, type: loadbalancer"
	f.declare(1, listener+`, configuration: {class: lb, externalTrafficPolicy: Local, ipFamilies: [IPv6],
		loadBalancerSourceRanges: [192.0.2.0/24], allocateLoadBalancerNodePorts: false,
		perBrokerAnnotationsTemplate: {dns: "b{nodeId}"}, brokers: [{broker: 0, loadBalancerIP: 192.0.2.9, labels: {tier: x}}]}`)
	bootstrap, s := get(f, "kaas-a-bootstrap", &corev1.Service{}), get(f, "kaas-a-0", &corev1.Service{})
	f.equal("bootstrap", []any{bootstrap.Spec.Selector, bootstrap.Spec.PublishNotReadyAddresses}, "[map[app:kaas app.kubernetes.io/component:broker] false]")
	f.equal("broker", []any{s.Spec.Selector, s.Spec.PublishNotReadyAddresses, s.Annotations["dns"], s.Labels["tier"]},
		"[map[app:kaas app.kubernetes.io/component:broker statefulset.kubernetes.io/pod-name:kaas-0] true b0 x]")
	f.equal("load balancer", []any{
		*s.Spec.LoadBalancerClass, s.Spec.ExternalTrafficPolicy, s.Spec.IPFamilies,
		s.Spec.LoadBalancerSourceRanges, *s.Spec.AllocateLoadBalancerNodePorts, s.Spec.LoadBalancerIP,
	}, "[lb Local [IPv6] [192.0.2.0/24] false 192.0.2.9]")

	s.Annotations["cloud"], s.Spec.Ports[0].NodePort = "id", 31000
	must.Succeed(f.t, f.Admin.Update(t.Context(), s))
	f.declare(1, listener)
	s = get(f, "kaas-a-0", &corev1.Service{})
	f.equal("what others have set", []any{s.Annotations["cloud"], s.Spec.Ports[0].NodePort}, "[id 31000]")
	f.equal("what is no longer declared", s.Annotations["dns"]+s.Labels["tier"]+s.Spec.LoadBalancerIP, "")
}

func TestForeignServiceStays(t *testing.T) {
	f := newFixture(t)
	foreign := &corev1.Service{ObjectMeta: named("kaas-a-0")}
	foreign.Labels = map[string]string{"kaas.rs/listener": "a"}
	must.Succeed(f.t, f.Admin.Create(t.Context(), foreign))
	const other = "name: b, port: 9093, type: cluster-ip"
	f.declare(1, "name: a, port: 9092, type: cluster-ip", other)
	f.expectReason("NameConflict", "Service/kaas-a-0")
	f.equal("the other listener", f.advertised("kaas-0"), "b=kaas-b-0.ns.svc:9093")
	f.declare(1, other)
	f.equal("version", get(f, "kaas-a-0", &corev1.Service{}).ResourceVersion, foreign.ResourceVersion)
}

func TestRoutes(t *testing.T) {
	for _, version := range []string{gatewayAPI, gatewayAPI + "alpha3", gatewayAPI + "alpha2"} {
		t.Run(version, func(t *testing.T) {
			f := newFixture(t)
			f.declare(1, "name: r, port: 9093, type: tlsroute, configuration: {"+routing+"}")
			f.expectReason("DependencyMissing", "install the Gateway API")
			f.served = []string{version}
			f.converge()
			const accepted, resolved = `{type: Accepted, status: "True"}, `, `{type: ResolvedRefs, status: "True"}`
			for _, step := range []struct{ parent, conditions, reason, words string }{
				{"other", accepted + resolved, "RouteNotAccepted", "kaas-r-0 at Gateway ns/public: Accepted is not reported"},
				{"public", `{type: Accepted, status: "True", observedGeneration: 1}, ` + resolved, "RouteNotAccepted", "not reported"},
				{"public", accepted + `{type: ResolvedRefs, status: "False", reason: BackendNotFound}`, "RouteNotAccepted", "BackendNotFound"},
				{"public", accepted + resolved, "ListenersReady", ""},
			} {
				f.answer(version, "TLSRoute", "parents: [{parentRef: {name: "+step.parent+"}, conditions: ["+step.conditions+"]}]")
				f.expectReason(step.reason, step.words)
			}
			f.equal("events", len(f.Events), "3")
		})
	}
}

func TestCertManager(t *testing.T) {
	f := newFixture(t)
	f.schedule("kaas-0", "192.0.2.1")
	f.declare(1, `name: a, port: 9093, tls: true, type: nodeport, configuration: {issuerRef: {name: ca},
		bootstrap: {alternativeNames: [kafka.test]}, brokers: [{broker: 0, nodePort: 30000}]}`)
	f.expectReason("DependencyMissing", "install cert-manager")
	f.served = []string{certManager}
	f.converge()
	f.equal("spec", f.list(certManager, "Certificate")[0].Object["spec"],
		"map[commonName:kafka.test dnsNames:[kafka.test] ipAddresses:[192.0.2.1] issuerRef:map[group:cert-manager.io kind:Issuer name:ca] "+
			"secretName:kaas-a-issued subject:map[organizations:[kaas]] usages:[digital signature key encipherment server auth]]")
	f.answer(certManager, "Certificate", `conditions: [{type: Ready, status: "False", message: no such issuer}]`)
	f.expectReason("CertificatePending", "no such issuer")
	f.equal("Secrets", f.names("v1", "Secret"), "[]")
}

func TestCertificateAlwaysHasASubject(t *testing.T) {
	f := newFixture(t)
	f.served = []string{certManager}
	f.schedule("kaas-0", "192.0.2.1")
	long := strings.Repeat("a", 60) + ".test"
	for _, step := range []struct{ names, commonName string }{
		{long + ", '*.test', z.test", "z.test"},
		{"b.test, z.test", "z.test"},
		{"b.test", "b.test"},
		{long, "<nil>"},
		{"", "<nil>"},
	} {
		f.declare(1, `name: a, port: 9093, tls: true, type: nodeport, configuration: {issuerRef: {name: ca},
			bootstrap: {alternativeNames: [`+step.names+`]}, brokers: [{broker: 0, nodePort: 30000}]}`)
		spec, _ := f.list(certManager, "Certificate")[0].Object["spec"].(map[string]any)
		f.equal(step.names, []any{spec["commonName"], spec["subject"]}, "["+step.commonName+" map[organizations:[kaas]]]")
	}
}

func TestOwnSecret(t *testing.T) {
	f := newFixture(t)
	f.declare(1, "name: a, port: 9092, tls: true, type: internal",
		"name: b, port: 9093, tls: true, type: internal, configuration: {brokerCertChainAndKey: {secretName: own, certificate: c, key: k}}")
	f.expectReason("CertificatePending", "the Secret own with c and k")
	sample := get(f, "kaas-a-tls", &corev1.Secret{}).Data
	leaf, key, ca := sample["tls.crt"], sample["tls.key"], sample["ca.crt"]
	for name, test := range map[string]struct{ chain, ca, trusted []byte }{
		"public CA":         {leaf, nil, nil},
		"root in the chain": {slices.Concat(leaf, ca), nil, ca},
		"byte order marks":  {slices.Concat([]byte("\ufeff"), leaf), slices.Concat([]byte("\ufeff"), ca), ca},
		"a key in ca.crt":   {leaf, slices.Concat(ca, key), ca},
	} {
		own := &corev1.Secret{ObjectMeta: named("own"), Data: map[string][]byte{"c": test.chain, "k": key, "ca.crt": test.ca}}
		must.Succeed(f.t, f.Admin.Create(t.Context(), own))
		f.converge()
		f.expectReason("ListenersReady", "")
		f.equal(name, strings.Join(f.status().Listeners[1].Certificates, ""), string(test.trusted))
		must.Succeed(f.t, f.Admin.Delete(t.Context(), own))
	}
}

func TestCertificateStaysValidForYears(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.declare(1, "name: a, port: 9093, tls: true, type: internal")
		for range 100 {
			time.Sleep(25 * pki.Day)
			f.expectTrusted("kaas-bootstrap", "kaas-7.kaas-brokers.ns.svc")
			f.converge()
		}
	})
}

func TestOwnCertificateExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.declare(1, "name: a, port: 9092, tls: true, type: internal",
			"name: b, port: 9093, tls: true, type: internal, configuration: {brokerCertChainAndKey: {secretName: own}}")
		for range 2 { // the second Secret is the renewal
			own := &corev1.Secret{ObjectMeta: named("own"), Data: get(f, "kaas-a-tls", &corev1.Secret{}).Data}
			must.Succeed(f.t, f.Admin.Create(t.Context(), own))
			f.converge()
			f.expectReason("ListenersReady", "")
			time.Sleep(800 * pki.Day)
			f.converge()
			f.expectReason("CertificateExpired", "in the Secret own expired at 20")
			if last := f.Events[len(f.Events)-1]; !strings.Contains(last, "CertificateExpired") {
				t.Errorf("the last event is %q", last)
			}
			must.Succeed(f.t, f.Admin.Delete(t.Context(), own))
		}
	})
}
