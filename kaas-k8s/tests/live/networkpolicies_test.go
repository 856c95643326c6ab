package live

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// The first listener is for the release's own pods and a standby's brokers, and the second for one team.
const policyValues = `
broker: {replicaCount: 2, minReadySeconds: 1, config: {kaas.address.settle.ms: 0}}
authorization: {type: simple, superUsers: ["User:ANONYMOUS"]}
teams: [{namespace: admitted}, {namespace: refused}]
listeners:
  - name: plain
    port: 9092
    networkPolicyPeers:
      - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: policies-standby}}
        podSelector: {matchLabels: {app.kubernetes.io/component: broker}}
  - name: apps
    port: 9093
    tls: true
    authentication: {type: scram-sha-512}
    networkPolicyPeers: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: admitted}}}]
  - {name: open, port: 9095, tls: true, authentication: {type: scram-sha-512}}
`

// TestNetworkPolicies runs a team's application, a backup and a mirror while a controller enforces
// the chart's policies, and tries every port from pods of each kind of namespace.
func TestNetworkPolicies(t *testing.T) {
	testtier.Nightly(t)
	controller := needAddon(t, "network-policies")
	if os.Getenv("KAAS_LIVE_RESTIC") == "" {
		t.Skip("the rig has no image of restic")
	}
	n, standby, monitoring := newNamespace(t, "policies"), newNamespace(t, "policies-standby"), newNamespace(t, "policies-monitoring")
	admitted, refused := newNamespace(t, "admitted"), newNamespace(t, "refused")
	n.enforcePolicies(controller)
	page := n.openResticPage()
	deploy := func(command, networkPolicy string) {
		values := policyValues + "networkPolicy: " + networkPolicy + "\n"
		if err := os.WriteFile(filepath.Join(page.dir, "values.yaml"), []byte(values), 0o600); err != nil {
			t.Fatal(err)
		}
		page.enter("helm " + command + " kaas deploy/helm/kaas -n kafka --values values.yaml --wait")
	}
	deploy("install", `{trustedNamespaces: ["*"]}`)
	n.apply(orders)
	n.ready("orders")
	records := n.startLoad(t, "orders")

	t.Log("each namespace reaches only its listeners, and no team reaches the health ports")
	probes := startProbes(n, standby, monitoring, admitted, refused)
	n.expectReachable(probes, map[*namespace]string{
		n: "health open operator", standby: "health open operator", monitoring: "health open operator", admitted: "apps open", refused: "open",
	})

	t.Log("with metricsPeers, and in a namespace that denies everything else")
	n.apply("{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny}, spec: {podSelector: {}, policyTypes: [Ingress]}}")
	deploy("upgrade", `{trustedNamespaces: ["*"], metricsPeers: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: policies-monitoring}}}]}`)
	n.expectReachable(probes, map[*namespace]string{n: "open", standby: "open", monitoring: "health open operator", admitted: "apps open", refused: "open"})

	t.Log("a team's application, helm test, a backup and a mirror work")
	admitted.produceInJob("admitted.orders", "hello")
	n.expectRecord("admitted.orders", "hello")
	if out, err := run("", "helm", "test", "kaas", "--namespace", n.name, "--logs", "--timeout", waitTimeout.String()); err != nil {
		t.Error(out, err)
	}
	page.followThrough("kubectl delete")
	n.awaitBackupAfter("")
	standby.install("operator.enabled=false", "mirrors.secrets={old}", "mirrors.allowedNetworks={"+rigNetwork+"}")
	standby.kubectl("create", "secret", "generic", "old", "--from-literal=client.properties=bootstrap.servers="+n.bootstrap())
	standby.apply(resource("KafkaMirror", "old", "", "{sourceSecret: old}"))
	standby.awaitReason("kafkamirror/old", "Mirroring")
	standby.eventually("the standby has the team's record", func() bool { return slices.Contains(standby.read("admitted.orders")[0], "hello") })

	t.Log("by default, a listener without authentication admits only its own namespace")
	anonymous := map[string]string{"plain": standby.get("pod/kaas-0", "{.status.podIP}") + "/9092"}
	n.eventually("only the standby's namespace reaches it", func() bool {
		return len(reachable(probes[standby], anonymous)) == 1 && len(reachable(probes[monitoring], anonymous)) == 0
	})

	t.Log("a broker with a new address is admitted")
	n.kubectl("delete", "pod", n.controller())
	n.allReady(2)
	records.goesOn()
	records.end()
}

// enforcePolicies runs the controller until the test ends. Its own nftables rules need a kernel with
// CONFIG_NFT_QUEUE, so iptables queues new connections between pods for it, in the rig's network.
func (n *namespace) enforcePolicies(controller string) {
	n.t.Helper()
	n.runAddon(controller, os.Getenv("KUBECONFIG"), "rig-node")
	iptables := func(action string) {
		if _, err := run("", "iptables", "--wait", "--table", "mangle", action, "FORWARD", "--match", "conntrack", "--ctstate", "NEW",
			"--jump", "NFQUEUE", "--queue-num", "100", "--queue-bypass"); err != nil {
			n.t.Fatal(err)
		}
	}
	iptables("--append")
	n.t.Cleanup(func() { iptables("--delete") })
}

// produceInJob declares a topic and its writer, whose Secret is all that the Job knows.
func (n *namespace) produceInJob(topic, value string) {
	n.t.Helper()
	n.apply(resource("KafkaTopic", topic, "", "{partitions: 1}") + userManifest(topic, "type: scram-sha-512"))
	n.ready(topic)
	n.awaitReason("kafkauser/"+topic, "Applied")
	n.apply(fmt.Sprintf(`---
{apiVersion: batch/v1, kind: Job, metadata: {name: produce}, spec: {template: {spec: {restartPolicy: Never,
  volumes: [{name: kafka, secret: {secretName: %[1]s}}],
  containers: [{name: produce, image: %[2]q, %[3]s, volumeMounts: [{name: kafka, mountPath: /kafka}],
    args: [produce, --topic=%[1]s, "--bootstrap-server=%[4]s", --command-config=/kafka/client.properties, %[5]s]}]}}}}`,
		topic, os.Getenv("KAAS_LIVE_IMAGE"), containerFields, n.credentialsOf(topic)["bootstrap.servers"], value))
	n.kubectl("wait", "--for=condition=Complete", "job/produce", "--timeout", waitTimeout.String())
}

// containerFields satisfy Pod Security. On a busy node, a container without a request does not start.
const containerFields = "resources: {requests: {cpu: 50m}}, securityContext: {runAsNonRoot: true, " +
	"allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}"

// startProbes starts an idle pod without labels in each namespace, and returns their process ids.
func startProbes(namespaces ...*namespace) map[*namespace]int {
	processes := map[*namespace]int{}
	for _, n := range namespaces {
		n.apply(fmt.Sprintf("---\n{apiVersion: v1, kind: Pod, metadata: {name: probe}, spec: {containers: [{name: probe, "+
			"image: localhost/kaas-rig/pause:1, env: [{name: POD_NAMESPACE, value: %s}], %s}]}}", n.name, containerFields))
		n.t.Cleanup(func() { _, _ = n.tryKubectl("delete", "pod/probe", "--wait=false") })
	}
	for _, n := range namespaces {
		n.kubectl("wait", "--for=condition=Ready", "pod/probe", "--timeout", waitTimeout.String())
		processes[n] = n.process("probe")
	}
	return processes
}

// expectReachable waits until each probe reaches the named ports of the release, and no others.
func (n *namespace) expectReachable(probes map[*namespace]int, want map[*namespace]string) {
	n.t.Helper()
	broker := n.get("pod/kaas-0", "{.status.podIP}")
	ports := map[string]string{
		"plain": broker + "/9092", "open": broker + "/9095", "health": broker + "/8080",
		"apps":     n.get("service/kaas-bootstrap", "{.spec.clusterIP}") + "/9093",
		"peers":    broker + "/" + n.get("pod/kaas-0", `{.spec.containers[0].ports[?(@.name=="peers")].containerPort}`),
		"operator": n.kubectl("get", "pods", "-l", "app.kubernetes.io/component=operator", "-o", "jsonpath={.items[0].status.podIP}") + "/8080",
	}
	// A node always reaches its pods, so a port that a probe does not reach is not just closed.
	n.eventually("the node reaches every port", func() bool { return len(reachable(os.Getpid(), ports)) == len(ports) })
	for from, names := range want {
		n.eventually(from.name+" reaches only "+names, func() bool {
			got := strings.Join(reachable(probes[from], ports), " ")
			if got != names {
				n.t.Logf("%s reaches %s", from.name, got)
			}
			return got == names
		})
	}
}

// reachable returns the names of the addresses, as IP/PORT, that accept a connection from the
// network namespace of a process.
func reachable(process int, addresses map[string]string) []string {
	names := slices.Sorted(maps.Keys(addresses))
	var work sync.WaitGroup
	for i, name := range names {
		work.Go(func() {
			if _, err := run("", "nsenter", "--net", "--target", strconv.Itoa(process), "timeout", "5", "bash", "-c", ": </dev/tcp/"+addresses[name]); err != nil {
				names[i] = ""
			}
		})
	}
	work.Wait()
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}
