package live

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

const denyEgress = "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny}, spec: {podSelector: {}, policyTypes: [Egress]}}"

// TestEgressDenied installs into a namespace that denies all egress, and then applies the manual's policy.
func TestEgressDenied(t *testing.T) {
	testtier.Nightly(t)
	controller := needAddon(t, "network-policies")
	n := newNamespace(t, "egress")
	n.enforcePolicies(controller)
	n.enforcePoliciesToNode()
	n.apply("---\n" + denyEgress)
	// The controller admits a pod until it knows its address, so the containers wait for a Secret.
	values := sharedStorage() + ",broker.minReadySeconds=1,broker.extraEnvFrom[0].secretRef.name=start,operator.extraEnv[0].name=START," +
		"operator.extraEnv[0].valueFrom.secretKeyRef.name=start,operator.extraEnv[0].valueFrom.secretKeyRef.key=START"
	n.submit(values)
	n.eventually("both pods have addresses", func() bool { return len(strings.Fields(n.get("pods", "{.items[*].status.podIP}"))) == 2 })
	n.kubectl("create", "secret", "generic", "start", "--from-literal=START=now")

	t.Log("nothing reaches the API server")
	n.eventually("kaas status names the API server", func() bool {
		out, err := n.tryKubectl("exec", "kaas-0", "--", "/kaas", "status")
		return err != nil && strings.Contains(out, "the Kubernetes API server cannot be reached")
	})
	n.awaitCause(`NoOperator.*cannot reach the Kubernetes API server`)

	t.Log("only the operator does")
	policy := n.egressPolicyOfManual()
	n.apply(strings.Replace(policy, "app.kubernetes.io/instance: kaas", "app.kubernetes.io/component: operator", 1))
	n.kubectl("delete", "pods", "-l", "app.kubernetes.io/component=operator", "--wait=false") // to skip its backoff
	n.awaitCause(`PodNotReady.*pod kaas-0.*cannot reach the Kubernetes API server`)

	t.Log("the manual's policy is enough for two brokers and helm test")
	n.apply(policy)
	n.install(values, "broker.replicaCount=2")
	// A busy machine has problems of its own, such as slow commits.
	n.eventually("the problem and the warning end", func() bool {
		out, _ := n.tryKubectl("exec", "kaas-0", "--", "/kaas", "status")
		shown := n.get("kkc/kaas", "{.status.brokers} {.status.warnings}")
		t.Logf("%s\n%s", shown, out)
		return out != "" && !strings.Contains(out, "API server") &&
			strings.HasPrefix(shown, "2/2") && !strings.Contains(shown, "Blocked") && !strings.Contains(shown, "APIServerUnavailable")
	})
	if out, err := run("", "helm", "test", "kaas", "--namespace", n.name, "--filter", "name=kaas-test", "--timeout", waitTimeout.String()); err != nil {
		t.Error(out, err)
	}
}

// enforcePoliciesToNode extends enforcePolicies to the API server and to DNS, which run on the node.
func (n *namespace) enforcePoliciesToNode() {
	n.t.Helper()
	const pods = "198.18.0.0/17"
	iptables := func(action string) {
		if _, err := run("", "iptables", "--wait", "--table", "mangle", action, "INPUT", "--source", pods, "--match", "conntrack", "--ctstate", "NEW",
			"--jump", "NFQUEUE", "--queue-num", "100", "--queue-bypass"); err != nil {
			n.t.Fatal(err)
		}
	}
	iptables("--append")
	n.t.Cleanup(func() { iptables("--delete") })
}

// egressPolicyOfManual fills in the API server's address, as the page tells its reader to.
func (n *namespace) egressPolicyOfManual() string {
	n.t.Helper()
	_, policy, _ := strings.Cut(readPage(n.t, checkout(n.t), "security.md#Egress"), "```yaml\n")
	policy, _, _ = strings.Cut(policy, "```")
	server := &namespace{t: n.t, name: "default"}
	return strings.NewReplacer(
		"192.0.2.1", server.get("endpointslice/kubernetes", "{.endpoints[0].addresses[0]}"),
		"6443", server.get("endpointslice/kubernetes", "{.ports[0].port}"),
	).Replace(policy)
}
