package live

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// These stand in for a cloud and a router. Each acts only on the objects that the operator has written.

// installCRD installs a file or a folder of the Go module whose folder a variable names, until the test ends.
func (n *namespace) installCRD(variable, file string) {
	n.t.Helper()
	if os.Getenv(variable) == "" {
		n.t.Fatalf("%s is not set: `make test SUITE=kubernetes` sets it", variable)
	}
	file = filepath.Join(os.Getenv(variable), file)
	n.kubectl("apply", "--server-side", "-f", file)
	n.t.Cleanup(func() { _, _ = n.tryKubectl("delete", "--wait=false", "-f", file) })
}

func (n *namespace) patchStatus(object, status string) {
	n.t.Helper()
	n.kubectl("patch", object, "--subresource=status", "--type=merge", "-p", "status: {"+status+"}")
}

func trueCondition(name string) string {
	return "{type: " + name + `, status: "True", reason: Test, message: "", lastTransitionTime: "2026-01-01T00:00:00Z"}`
}

// balance gives a Service a load balancer's address, and kube-proxy forwards from there. The address
// is among the first 256 of the Services' range, which Kubernetes allocates last.
func (n *namespace) balance(service string, number int) {
	n.t.Helper()
	first := n.kubectl("get", "service/kubernetes", "--namespace=default", "-o", "jsonpath={.spec.clusterIP}")
	ip := fmt.Sprint(strings.TrimSuffix(first, "1"), number)
	n.eventually("there is the Service "+service, func() bool { return n.get("service/"+service, "{.metadata.name}") != "" })
	n.patchStatus("service/"+service, "loadBalancer: {ingress: [{ip: "+ip+"}]}")
	n.eventually("the status names "+ip, func() bool { return strings.Contains(n.get("kkc/kaas", "{.status.listeners}"), ip) })
}
