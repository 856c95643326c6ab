package live

import (
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// clusterShows waits until the row of `kubectl get kafkacluster` matches, from the column READY on.
func (n *namespace) clusterShows(pattern string) {
	n.t.Helper()
	want, row := regexp.MustCompile(`^\S+ `+pattern), ""
	defer func() { n.t.Log(row) }()
	n.eventually("kubectl get kafkacluster shows "+pattern, func() bool {
		out, _ := n.tryKubectl("get", "kafkacluster", "--no-headers")
		row = strings.Join(strings.Fields(out), " ")
		return want.MatchString(row)
	})
}

// crashLoopIsNotReady breaks the only broker of a release that has partitions.
func (n *namespace) crashLoopIsNotReady() {
	n.t.Helper()
	n.clusterShows(`True \w+ 1/1 kaas-0 .+ 0 `)
	n.kubectl("set", "env", "statefulset/kaas", "KAAS_LOG_RETENTION_HOURS=never")
	n.clusterShows(`False NoBrokerReady 0/1 .+ [1-9]\d* `)
}

// TestLongestNames installs a release with the longest names and with seldom used values. It then
// deletes a topic, upgrades the release, and stops it.
func TestLongestNames(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "needs a node with a zone, and a namespace whose name has no prefix")
	inParallel(t)
	const pace = 8 * time.Second
	release, image := "kaas"+strings.Repeat("r", 49), os.Getenv("KAAS_LIVE_IMAGE")
	name := release[:50]
	n := newNamespace(t, strings.Repeat("n", 63))
	t.Cleanup(func() {
		if t.Failed() {
			n.describe()
		}
		_, _ = n.run("", "helm", "uninstall", release, "--namespace", n.name, "--ignore-not-found")
	})
	upgrade := func(value string) {
		t.Helper()
		if _, err := n.run(`
storage: {annotations: {example.com/backup: daily}}
listeners: [{name: plain, port: 9094}]
broker:
  replicaCount: 2
  minReadySeconds: 8
  peerPort: 9099
  rack: {topologyKey: topology.kubernetes.io/zone}
  initContainers: [{name: first, image: "`+image+`", args: [--version]}]
`, "helm", "upgrade", "--install", release, os.Getenv("KAAS_LIVE_CHART"), "--namespace", n.name, "--values", "-",
			"--set-string", imageValues(image), "--set", sharedStorage(), "--set", smallRequests, "--set", noSettling, "--set", value); err != nil {
			t.Fatal(err)
		}
	}
	upgrade("broker.podAnnotations.step=first")
	n.apply(orders)
	id := n.ready("orders")
	n.clusterShows(`True \w+ 2/2 ` + name + `-\d .+ 0 `)
	if got := n.get("pod/"+name+"-0", "{.status.initContainerStatuses[1].state.terminated.reason}") + " " +
		n.get("pvc/"+name+"-data", `{.metadata.annotations.example\.com/backup}`); got != "Completed daily" {
		t.Errorf("init container and annotation: %q", got)
	}
	client := n.client(kgo.SeedBrokers(name + "-bootstrap." + n.name + ".svc.cluster.local:9094"))
	defer client.Close()
	n.eventually("a record is written", func() bool {
		return client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("one")}).FirstErr() == nil
	})
	n.eventually("both brokers are in the node's zone", func() bool {
		racks := ""
		if metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), client); err == nil {
			for _, broker := range metadata.Brokers {
				if broker.Rack != nil {
					racks += *broker.Rack + " "
				}
			}
		}
		return racks == "rig-a rig-a "
	})

	n.kubectl("delete", "kafkatopic/orders")
	listed := regexp.MustCompile(`^orders ` + id + ` [1-9]\d* 23h5\dm0s$`)
	n.eventually("the status lists the deleted topic", func() bool {
		return listed.MatchString(n.get("kkc/"+name, "{range .status.deletedTopics[*]}{.topicName} {.topicId} {.sizeBytes} {.timeLeft}{end}"))
	})

	upgrade("broker.podAnnotations.step=second")
	n.eventually("the last broker is replaced", func() bool { return n.get("pod/"+name+"-0", "{.metadata.annotations.step}") == "second" })
	at := func(pod, path string) time.Time {
		parsed, err := time.Parse(time.RFC3339, n.kubectl("get", "pod", name+pod, "-o", "jsonpath="+path))
		if err != nil {
			t.Fatal(err)
		}
		return parsed
	}
	started := at("-1", "{.status.initContainerStatuses[1].state.terminated.finishedAt}")
	if gap := at("-0", "{.metadata.creationTimestamp}").Sub(started); gap < pace {
		t.Errorf("the second broker was replaced %v after the start of the first, want %v or more", gap, pace)
	}

	upgrade("broker.replicaCount=0")
	n.eventually("the cluster is stopped", func() bool {
		return n.kubectl("get", "kafkaclusters", "-o", "jsonpath={.items[0].status.conditions[*].type} {.items[0].status.brokers}") == "Stopped 0/0"
	})
}

// TestReadyWithoutAWriter freezes first the only broker and then the operator. Each reports the
// other.
func TestReadyWithoutAWriter(t *testing.T) {
	testtier.Soak(t)
	needRig(t, "signals the processes of pods")
	n := newNamespace(t, "frozen")
	n.install()
	n.apply(orders)
	const serving = `True \w+ 1/1 kaas-0 .+ 0 `
	n.clusterShows(serving)
	operator := n.get("pods", `{.items[?(@.spec.serviceAccountName=="kaas-operator")].metadata.name}`)
	for _, step := range []struct{ pod, shown string }{{"kaas-0", `False NoBrokerReady 0/1 .+ 6 `}, {operator, "Unknown NoOperator "}} {
		process := n.process(step.pod)
		_ = syscall.Kill(process, syscall.SIGSTOP)
		n.clusterShows(step.shown)
		_ = syscall.Kill(process, syscall.SIGCONT)
		n.clusterShows(serving)
	}
}
