package live

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestNodeFailures runs three brokers on three nodes under load. Nodes are cut off, powered off and
// drained, and an administrator follows "A lost node" in docs/runbook.md.
func TestNodeFailures(t *testing.T) {
	needRig(t, "adds nodes, cuts them off and powers them off")
	if os.Getenv("KAAS_LIVE_NODE_SCRIPT") == "" {
		t.Skip("takes minutes and leaves further nodes in the cluster: `make nightly JOB=kubernetes-nodes` runs it")
	}
	n := newNamespace(t, "nodes")
	for _, node := range []string{"rig-node2", "rig-node3", "rig-node4"} {
		n.onNode("add", node)
	}
	n.install(sharedStorage(), "broker.replicaCount=3", "broker.minReadySeconds=1",
		`broker.nodeSelector.kaas\.rs/rig-node=extra`,
		`operator.nodeSelector.kubernetes\.io/hostname=rig-node`,
		// By default, Kubernetes evicts the pods of a lost node after five minutes.
		"broker.tolerations[0].key=node.kubernetes.io/unreachable,broker.tolerations[0].operator=Exists",
		"broker.tolerations[0].effect=NoExecute,broker.tolerations[0].tolerationSeconds=1")
	n.helmTest()
	if nodes := strings.Fields(n.kubectl("get", "pods", "-l", "job-name=kaas-test", "-o", "jsonpath={.items[*].spec.nodeName}")); len(slices.Compact(nodes)) != 2 {
		t.Errorf("the storage check has run on %q, and not between the mounts of two nodes", nodes)
	}
	n.kubectl("delete", "job/kaas-test", "pod/kaas-test", "kafkatopic/kaas-helm-test", "--ignore-not-found")
	n.apply(orders)
	n.ready("orders")
	l := n.startLoad(t, "orders")
	defer l.end()

	for _, step := range []struct {
		name string
		run  func(n *namespace, l *load, controller broker)
	}{
		{"a node is cut off for a moment", (*namespace).cutOffBriefly},
		{"the controller's node is cut off, and its pod deleted by force", (*namespace).cutOffAndForce},
		{"the controller's node is powered off, and marked out of service", (*namespace).powerOffAndTaint},
		{"the controller's node is drained", (*namespace).drain},
	} {
		n.spreadBrokers()
		n.awaitLeaders("[0 1 2]")
		n.servesEveryPartition(l)
		if !t.Run(step.name, func(t *testing.T) { step.run(n.in(t), l, n.broker(n.controller())) }) {
			return
		}
	}
	n.spreadBrokers()
	n.servesEveryPartition(l)
}

func (n *namespace) cutOffBriefly(l *load, controller broker) {
	lost := n.broker("kaas-0")
	if lost == controller {
		lost = n.broker("kaas-1")
	}
	n.onNode("cut-off", lost.node)
	n.doesNotCount(lost)
	n.servesEveryPartition(l)
	n.onNode("reconnect", lost.node)
	n.awaitEndpoint(lost.pod, true)
}

func (n *namespace) cutOffAndForce(l *load, lost broker) {
	process := n.process(lost.pod)
	n.onNode("cut-off", lost.node)
	n.doesNotCount(lost)
	n.servesEveryPartition(l)
	n.staysTerminating(lost)

	n.followRunbook("--force", lost)
	n.eventually("the old broker is fenced, and exits", func() bool { return syscall.Kill(process, 0) != nil })
	// Its kubelet restarts it, so the two fence each other until the node is back. The new pod is
	// ready only once the old one's restart backoff exceeds the time for DNS caches.
	n.kubectl("wait", "--for=condition=Ready", "pod/"+lost.pod, "--timeout=5m")
	n.isReplaced(lost)
	n.servesEveryPartition(l)
	n.onNode("reconnect", lost.node)
}

func (n *namespace) powerOffAndTaint(l *load, lost broker) {
	n.onNode("power-off", lost.node)
	n.doesNotCount(lost)
	n.servesEveryPartition(l)
	n.staysTerminating(lost)

	n.followRunbook("=nodeshutdown:NoExecute", lost)
	n.isReplaced(lost)
	n.servesEveryPartition(l)

	n.onNode("power-on", lost.node)
	n.followRunbook("out-of-service-", lost)
}

func (n *namespace) drain(l *load, drained broker) {
	n.kubectl("drain", drained.node, "--timeout", waitTimeout.String())
	n.isReplaced(drained)
	n.servesEveryPartition(l)
	n.kubectl("uncordon", drained.node)
}

// broker is one pod. Its replacement has the same name and another UID.
type broker struct{ pod, uid, node string }

func (n *namespace) broker(pod string) broker {
	uid, node, _ := strings.Cut(n.get("pod/"+pod, "{.metadata.uid} {.spec.nodeName}"), " ")
	return broker{pod, uid, node}
}

// onNode runs an action of the rig's node.sh.
func (n *namespace) onNode(action, node string) {
	n.t.Helper()
	n.t.Logf("%s %s", action, node)
	if _, err := run("", os.Getenv("KAAS_LIVE_NODE_SCRIPT"), action, strings.TrimPrefix(node, "rig-node")); err != nil {
		n.t.Fatal(err)
	}
}

// spreadBrokers waits until all nodes take pods, and gives each of them one broker.
func (n *namespace) spreadBrokers() {
	n.t.Helper()
	n.eventually("no node has a taint", func() bool {
		taints, err := n.tryKubectl("get", "nodes", "-o", "jsonpath={.items[*].spec.taints}")
		return err == nil && strings.TrimSpace(taints) == ""
	})
	n.eventually("each broker has its own node", func() bool {
		n.allReady(3)
		used := map[string]bool{}
		for _, pod := range n.pods() {
			node := n.broker(pod).node
			if used[node] {
				n.kubectl("delete", "pod", pod)
				return false
			}
			used[node] = true
		}
		return len(used) == 3
	})
	n.clusterShows(`True \w+ 3/3 kaas-\d .+ 0 `)
}

// doesNotCount checks that the bootstrap Service and BROKERS drop a lost broker before Kubernetes
// has noticed the loss, which takes 40 s or more.
func (n *namespace) doesNotCount(lost broker) {
	n.t.Helper()
	n.awaitEndpoint(lost.pod, false)
	// The other brokers are unready for a moment while they take its partitions over.
	n.eventually("BROKERS is 2/3 because "+lost.pod+" is fenced", func() bool {
		return n.get("kafkacluster/kaas", "{.status.brokers} {.status.fencedBrokers}") == "2/3 ["+strings.TrimPrefix(lost.pod, "kaas-")+"]" &&
			len(slices.DeleteFunc(n.pods(), func(pod string) bool { return pod == lost.pod })) == 2
	})
	if n.get("node/"+lost.node, `{.status.conditions[?(@.type=="Ready")].status}`) != "True" {
		n.t.Errorf("%s has counted until Kubernetes marked its node as not ready", lost.pod)
	}
}

// awaitEndpoint waits until the bootstrap Service sends clients to a pod, or does not.
func (n *namespace) awaitEndpoint(pod string, want bool) {
	n.t.Helper()
	began, what := time.Now(), fmt.Sprintf("%s is in the bootstrap Service: %t", pod, want)
	n.eventually(what, func() bool {
		ready := strings.Fields(n.kubectl("get", "endpointslices", "--selector", "kubernetes.io/service-name=kaas-bootstrap",
			"-o", "jsonpath={.items[*].endpoints[?(@.conditions.ready==true)].targetRef.name}"))
		return len(ready) > 0 && slices.Contains(ready, pod) == want
	})
	n.t.Logf("%s, after %s", what, time.Since(began).Round(100*time.Millisecond))
}

// staysTerminating waits for the state in which the runbook begins.
func (n *namespace) staysTerminating(lost broker) {
	n.t.Helper()
	n.awaitRow("node/"+lost.node, "NotReady")
	n.awaitRow("pod/"+lost.pod, "Terminating")
	n.clusterShows(`True \w+ 2/3 kaas-\d .+ 0 `)
	if now := n.broker(lost.pod); now != lost {
		n.t.Fatalf("%v was replaced by %v without an administrator", lost, now)
	}
}

func (n *namespace) isReplaced(old broker) {
	n.t.Helper()
	n.eventually(old.pod+" is replaced on another node", func() bool {
		now := n.broker(old.pod)
		return now.uid != old.uid && now.node != "" && now.node != old.node
	})
	n.allReady(3)
	n.clusterShows(`True \w+ 3/3 kaas-\d .+ 0 `)
}

// followRunbook runs the command of the section "A lost node" that ends with these characters.
func (n *namespace) followRunbook(end string, lost broker) {
	n.t.Helper()
	_, section, _ := strings.Cut(read(n.t, filepath.Join(checkout(n.t), "docs", "runbook.md")), "\n## A lost node\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for line := range strings.Lines(section) {
		if command, ok := strings.CutPrefix(line, "kubectl "); ok && strings.HasSuffix(line, end+"\n") {
			command = strings.NewReplacer("kaas-1", lost.pod, "NODE", lost.node).Replace(command)
			n.t.Log("$ kubectl", strings.TrimSpace(command))
			n.kubectl(strings.Fields(command)...)
			return
		}
	}
	n.t.Fatalf("the runbook has no command for a lost node that ends with %s", end)
}

// servesEveryPartition waits until the load has written to each partition. goesOn alone is satisfied
// by the partitions of the surviving brokers.
func (n *namespace) servesEveryPartition(l *load) {
	n.t.Helper()
	began := time.Now()
	var first map[int32]int64
	n.eventually("every partition grows", func() bool {
		// A new client, and a short timeout: the bootstrap Service may still lead to the lost node.
		client := n.client()
		defer client.Close()
		ctx, cancel := context.WithTimeout(n.t.Context(), 3*time.Second)
		defer cancel()
		ends, err := tryEnds(ctx, client, l.topic)
		if err != nil {
			return false
		}
		if first == nil {
			first = ends
		}
		for partition, end := range ends {
			if end <= first[partition] {
				return false
			}
		}
		return true
	})
	l.goesOn()
	n.t.Logf("every partition has grown after %s", time.Since(began).Round(time.Second))
}
