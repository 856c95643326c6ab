package live

import (
	"strings"
	"testing"
)

const orders = `
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec: {partitions: 6, config: {retention.ms: 86400000}}
`

// TestFirstInstall is a new user's installation: one broker, in a namespace whose ResourceQuota
// refuses containers without requests.
func TestFirstInstall(t *testing.T) {
	inParallel(t)
	n := newNamespace(t, "first")
	n.limitRequests()
	n.install()
	n.apply(orders)
	n.ready("orders")
	n.write("orders", "one", "two")
	if records := total(n.read("orders")); records != 2 {
		t.Errorf("%d records of 2", records)
	}
	n.kubectl("exec", "kaas-0", "--", "/kaas", "produce", "--topic", "greetings", "hello")
	if out := n.kubectl("exec", "kaas-0", "--", "/kaas", "consume", "--topic", "greetings", "--from-beginning", "--max-messages", "1"); !strings.Contains(out, "hello") {
		t.Errorf("kaas consume prints %q", out)
	}
	n.ready("greetings") // a client has made this topic, and kubectl shows it
	if _, err := n.run("", "helm", "test", "kaas", "--namespace", n.name, "--timeout", waitTimeout.String()); err != nil {
		t.Error(err)
	}
	t.Run("the health port", func(t *testing.T) { n.in(t).expectOnlyProbes("greetings") })
	t.Run("uninstalled and installed again", func(t *testing.T) {
		id := n.get("kafkatopic/orders", "{.status.topicId}")
		if _, err := n.run("", "helm", "uninstall", "kaas", "--namespace", n.name, "--wait", "--timeout", waitTimeout.String()); err != nil {
			t.Fatal(err)
		}
		n.install()
		if again := n.ready("orders"); again != id {
			t.Errorf("the topic's id was %s and is %s", id, again)
		}
		if records := total(n.read("orders")); records != 2 {
			t.Errorf("%d of 2 records survived", records)
		}
	})
	n.crashLoopIsNotReady()
}

// limitRequests creates a ResourceQuota, and waits until it refuses a pod without requests.
func (n *namespace) limitRequests() {
	n.t.Helper()
	n.kubectl("create", "quota", "requests", "--hard=requests.cpu=2,requests.memory=2Gi,limits.memory=8Gi")
	const restricted = `{"spec": {"containers": [{"name": "bare", "image": "none", "securityContext": {"runAsNonRoot": true,
		"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}, "seccompProfile": {"type": "RuntimeDefault"}}}]}}`
	n.eventually("the quota refuses a pod without requests", func() bool {
		_, err := n.tryKubectl("run", "bare", "--image=none", "--dry-run=server", "--overrides", restricted)
		return err != nil && strings.Contains(err.Error(), "must specify")
	})
}

func total(values map[int32][]string) (count int) {
	for _, v := range values {
		count += len(v)
	}
	return count
}
