package live

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestRoutes runs the listeners and the Ingress of the manual's section on proxies. The Routes are
// validated by OpenShift's own CRD, and Traefik passes connections on as they say. It reads the
// Ingress itself.
func TestRoutes(t *testing.T) {
	testtier.Nightly(t)
	traefik := needAddon(t, "traefik")
	page := readPage(t, checkout(t), "routes.md")
	blocks := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(strings.ReplaceAll(page, "example.com", "gateway.test"), -1)
	if len(blocks) != 4 {
		t.Fatalf("the section has %d YAML blocks, want those of a Gateway, a route, a listener and its Ingress", len(blocks))
	}
	values := "storage: {accessMode: ReadWriteOnce}\nbroker: {replicaCount: 2}\nauth: {enabled: false}\n" +
		"internalServices: {ipFamilyPolicy: PreferDualStack}\nlisteners:\n" + blocks[1][1] + blocks[2][1] +
		`  - {name: named, port: 9100, type: route, tls: true, configuration: {hostTemplate: "named-{nodeId}.gateway.test"}}`
	n := newNamespace(t, "routes")
	n.installCRD("KAAS_LIVE_OPENSHIFT_API", "route/v1/zz_generated.crd-manifests/routes.crd.yaml")
	n.installValues(values)
	n.apply(orders + "---\n" + blocks[3][1])
	n.clusterSays("no router has admitted")

	var routers, services string
	for name := range strings.FieldsSeq(n.get("routes", "{.items[*].metadata.name}")) {
		host, backend := n.admitRoute(name)
		routers += fmt.Sprintf("%s: {rule: 'HostSNI(`%s`)', service: %[1]s, tls: {passthrough: true}},", name, host)
		services += fmt.Sprintf("%s: {loadBalancer: {servers: [{address: %q}]}},", name, backend)
	}
	n.clusterSays("all listeners are set up")
	n.ready("orders")
	routes := filepath.Join(t.TempDir(), "routes.yaml")
	if err := os.WriteFile(routes, fmt.Appendf(nil, "tcp: {routers: {%s}, services: {%s}}", routers, services), 0o600); err != nil {
		t.Fatal(err)
	}
	n.apply("{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: nginx}, spec: {controller: k8s.io/ingress-nginx}}")
	n.startTraefik(traefik, "--providers.file.filename="+routes, "--providers.kubernetesingressnginx.watchnamespace="+n.name)
	n.roundTrips("router", "named", "ingress")
	var ingress v1alpha1.ListenerStatus
	if err := json.Unmarshal([]byte(n.get("kkc/kaas", "{.status.listeners[1]}")), &ingress); err != nil {
		t.Fatal(err)
	}
	ingress.BootstrapServers = "kafka.gateway.test:443"
	n.eventually("clients bootstrap through the Ingress", func() bool { return roundTripThrough(t.Context(), ingress) == nil })
	n.expectQuietPass()
}

// admitRoute does what OpenShift's router does with a Route, and generates its host if it has none.
func (n *namespace) admitRoute(name string) (host, backend string) {
	n.t.Helper()
	route := "route/" + name
	if termination := n.get(route, "{.spec.tls.termination}"); termination != "passthrough" {
		n.t.Errorf("%s has the TLS termination %q", route, termination)
	}
	host = cmp.Or(n.get(route, "{.spec.host}"), name+".gateway.test")
	n.patchStatus(route, fmt.Sprintf("ingress: [{host: %s, routerName: default, conditions: [%s]}]", host, trueCondition("Admitted")))
	service := n.get(route, "{.spec.to.name}")
	port := n.get("service/"+service, fmt.Sprintf("{.spec.ports[?(@.name==%q)].port}", n.get(route, "{.spec.port.targetPort}")))
	return host, fmt.Sprintf("%s.%s.svc.cluster.local:%s", service, n.name, port)
}
