package live

import (
	"os"
	"strings"
	"testing"
)

// TestIPv6Only installs the chart without a value for the IP family, and replaces the active
// controller under load.
func TestIPv6Only(t *testing.T) {
	needRig(t, "needs a node without IPv4")
	if os.Getenv("KAAS_RIG_IP_FAMILY") != "IPv6" {
		t.Skip("needs its own cluster: `make nightly JOB=kubernetes-ipv6` runs it")
	}
	n := newNamespace(t, "ipv6")
	n.install(sharedStorage(), "broker.replicaCount=3,broker.minReadySeconds=1", "listeners[0].name=plain,listeners[0].port=9092",
		"listeners[1].name=outside,listeners[1].port=9095,listeners[1].type=nodeport,listeners[1].tls=true,listeners[1].authentication.type=scram-sha-512")
	addresses := n.kubectl("get", "pods,services", "-o", "jsonpath={.items[*].status.hostIPs} {.items[*].status.podIPs} {.items[*].spec.clusterIPs}")
	if strings.Contains(addresses, ".") || !strings.Contains(addresses, "::") {
		t.Fatalf("the cluster has the addresses %s", addresses)
	}
	n.apply(orders + userWithoutACLs("shop", "type: scram-sha-512"))
	n.ready("orders")
	l := n.startLoad(t, "orders")
	n.servesEveryPartition(l)
	n.kubectl("delete", "pod", n.controller())
	n.awaitLeaders("[0 1 2]")
	n.servesEveryPartition(l)
	l.end()

	// A NodePort puts the node's address into Metadata, the certificate and the user's Secret.
	n.eventually("the user's Secret names the node", func() bool {
		return strings.HasPrefix(string(n.credentialsOf("shop")["bootstrap.servers"]), "[")
	})
	if err := n.credentialsOf("shop").produce("shop"); err != nil {
		t.Error(err)
	}
	n.helmTest()
	n.eventually("the cluster has no problems", func() bool {
		status, _ := n.tryKubectl("exec", "kaas-0", "--", "/kaas", "status")
		return strings.Contains(status, "No problems.")
	})
}
