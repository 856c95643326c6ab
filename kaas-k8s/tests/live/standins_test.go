package live

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// These stand in for cert-manager and a cloud. Each acts only on the objects that the
// operator has written.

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

// issue answers a Certificate as cert-manager's self-signing issuer does.
func (n *namespace) issue(name string) {
	n.t.Helper()
	object, hosts := "certificate/"+name, ""
	n.eventually("there is "+object, func() bool {
		hosts = n.get(object, "{.spec.dnsNames[*]}")
		return hosts != ""
	})
	if n.get(object, "{.spec.subject.organizations[0]}") == "" {
		n.t.Errorf("%s has no subject, and Java cannot parse such a self-signed certificate", object)
	}
	certificate, key := n.selfSign(strings.Fields(hosts)...)
	n.kubectl("create", "secret", "generic", n.get(object, "{.spec.secretName}"),
		"--from-file=tls.crt="+certificate, "--from-file=ca.crt="+certificate, "--from-file=tls.key="+key)
	n.patchStatus(object, "conditions: ["+trueCondition("Ready")+"]")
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
