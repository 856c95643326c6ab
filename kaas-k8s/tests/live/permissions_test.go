package live

import (
	"fmt"
	"os"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"
)

// TestEveryRightIsUsed fails when the brokers' Role has a verb that no broker needs. The API server
// counts requests by FlowSchema, so each verb of each resource gets a FlowSchema of its own.
func TestEveryRightIsUsed(t *testing.T) {
	inParallel(t)
	n := newNamespace(t, "rights")
	schemas := n.countRequests(n.brokerRole())
	n.install(sharedStorage(), "broker.replicaCount=2", "broker.minReadySeconds=1")

	n.apply(orders + userWithoutACLs("ada", "type: scram-sha-512"))
	n.ready("orders")
	n.eventually("the brokers have seen the user", func() bool {
		return n.get("kafkauser/ada", `{.status.conditions[?(@.type=="Ready")].status}`) == "True"
	})
	n.create("by-client", 1)
	n.ready("by-client")
	n.grow("by-client", 2)
	n.eventually("the resource has grown", func() bool { return n.get("kafkatopic/by-client", "{.spec.partitions}") == "2" })
	n.drop("by-client")
	n.eventually("the resource is gone", func() bool { return n.get("kafkatopic/by-client", "{.metadata.name}") == "" })
	n.kubectl("delete", "kafkauser/ada", "kafkatopic/orders")
	n.eventually("the topic is gone", func() bool { return !n.exists("orders") })
	n.nothingIsForbidden()
	n.kubectl("scale", "statefulset/kaas", "--replicas=1")

	var metrics string
	for _, schema := range schemas {
		series := fmt.Sprintf("apiserver_flowcontrol_dispatched_requests_total{flow_schema=%q", schema)
		n.eventually("a broker uses "+schema, func() bool {
			if !strings.Contains(metrics, series) {
				metrics = n.kubectl("get", "--raw", "/metrics")
			}
			return strings.Contains(metrics, series)
		})
	}
	t.Logf("all %d rights are used", len(schemas))
}

// brokerRole returns the brokers' Role as the chart renders it.
func (n *namespace) brokerRole() (role rbacv1.Role) {
	n.t.Helper()
	rendered, err := n.run("", "helm", "template", "kaas", os.Getenv("KAAS_LIVE_CHART"), "--set", trustAll)
	if err != nil {
		n.t.Fatal(err)
	}
	for document := range strings.SplitSeq(rendered, "\n---\n") {
		role = rbacv1.Role{}
		if yaml.Unmarshal([]byte(document), &role) == nil && role.Kind == "Role" && role.Name == "kaas-broker" {
			return role
		}
	}
	n.t.Fatal("the chart has no Role kaas-broker")
	return role
}

const flowSchema = `---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata: {name: %[1]s, labels: {test: %[2]s}}
spec:
  priorityLevelConfiguration: {name: workload-low}
  rules:
    - subjects: [{kind: ServiceAccount, serviceAccount: {namespace: %[2]s, name: kaas}}]
      resourceRules: [{namespaces: [%[2]s], apiGroups: [%[3]q], resources: [%[4]q], verbs: [%[5]q]}]
`

// countRequests creates a FlowSchema for each right of the role, and returns their names.
func (n *namespace) countRequests(role rbacv1.Role) (names []string) {
	n.t.Helper()
	var manifests strings.Builder
	for _, rule := range role.Rules {
		for _, group := range rule.APIGroups {
			for _, resource := range rule.Resources {
				for _, verb := range rule.Verbs {
					name := strings.TrimSuffix(verb+"-"+strings.ReplaceAll(resource, "/", "-")+"."+group, ".")
					names = append(names, name)
					fmt.Fprintf(&manifests, flowSchema, name, n.name, group, resource, verb)
				}
			}
		}
	}
	ours := "--selector=test=" + n.name
	n.t.Cleanup(func() { _, _ = n.tryKubectl("delete", "flowschemas", ours, "--wait=false") })
	n.apply(manifests.String())
	n.kubectl("wait", "flowschemas", ours, "--for=condition=Dangling=False", "--timeout", waitTimeout.String())
	return names
}
