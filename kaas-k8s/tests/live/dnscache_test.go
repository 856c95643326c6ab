package live

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestRestartsBehindDNSCache replaces the pods at the chart's own pace, then as fast as the
// disruption budget allows, and then all at once. The waits depend on the machine, so they are only logged.
func TestRestartsBehindDNSCache(t *testing.T) {
	needRig(t, "resolves the names of pods")
	if !hasDNSCache() {
		t.Skip("takes minutes and needs the rig's DNS cache: `make nightly JOB=kubernetes-nodes` runs it")
	}
	if os.Getenv("KAFKA_HOME") == "" {
		t.Fatal("KAFKA_HOME is not set: `make nightly JOB=kubernetes-nodes` installs Apache Kafka's tools")
	}
	n := newNamespace(t, "dns-cache")
	n.install(sharedStorage(), "broker.replicaCount=3,broker.resources.requests.cpu=250m")
	n.apply(orders)
	n.ready("orders")
	l := n.startLoad(t, "orders")
	n.awaitLeaders("[0 1 2]")
	n.servesEveryPartition(l)
	l.waits.take()

	old := []broker{n.broker("kaas-0"), n.broker("kaas-1"), n.broker("kaas-2")}
	n.kubectl("rollout", "restart", "statefulset/kaas")
	for id, b := range slices.Backward(old) {
		n.followReplacement(int32(id), b)
		n.awaitLeaders("[0 1 2]")
		n.servesEveryPartition(l)
		t.Logf("%s is replaced: the longest wait was %s", b.pod, l.waits.take())
	}
	n.apply(strings.Replace(orders, "orders", "java", 1))
	n.ready("java")
	endJava := n.startJavaProducer("java")
	n.evict("kaas-2")
	n.evict("kaas-1")
	if !slices.ContainsFunc(n.metadata().Brokers, func(b kmsg.MetadataResponseBroker) bool { return b.NodeID == 2 }) {
		t.Error("the budget let a second broker go while the first still waited for DNS caches")
	}
	n.evict("kaas-0")
	n.awaitLeaders("[1 2]")
	n.servesEveryPartition(l)
	t.Logf("evictions: the longest wait was %s, and %s for Java's producer", l.waits.take(), endJava())
	l.end()

	n.kubectl("delete", "pods", "--selector", "app.kubernetes.io/component=broker")
	began := time.Now()
	n.allReady(3)
	t.Logf("cold start: all pods are ready after %s", time.Since(began).Round(time.Second))
	n.awaitLeaders("[0 1 2]")
	t.Logf("cold start: all brokers lead after %s", time.Since(began).Round(time.Second))
	n.read("orders")
	t.Logf("cold start: all records are read after %s", time.Since(began).Round(time.Second))
}

// TestSingleBrokerDoesNotSettle would time out if the only broker waited for DNS caches.
func TestSingleBrokerDoesNotSettle(t *testing.T) {
	testtier.Nightly(t)
	inParallel(t)
	n := newNamespace(t, "single")
	n.install(`broker.config.kaas\.address\.settle\.ms=900000`, "broker.minReadySeconds=0,operator.enabled=false")
	n.apply(orders)
	n.ready("orders")
	n.kubectl("delete", "pod/kaas-0")
	began := time.Now()
	n.allReady(1)
	t.Logf("the new pod is ready after %s", time.Since(began).Round(time.Second))
}

// evict retries as kubectl drain does.
func (n *namespace) evict(pod string) {
	n.t.Helper()
	eviction := n.tempFile(fmt.Appendf(nil, `{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": %q}}`, pod))
	n.eventually(pod+" is evicted", func() bool {
		_, err := n.tryKubectl("create", "--raw", "/api/v1/namespaces/"+n.name+"/pods/"+pod+"/eviction", "-f", eviction)
		return err == nil
	})
}

// followReplacement checks that clients learn of a new pod only once its name gives its address,
// and that kaas status reports no problem meanwhile.
func (n *namespace) followReplacement(id int32, old broker) {
	n.t.Helper()
	resolve := func() []string {
		addresses, _ := net.DefaultResolver.LookupHost(n.t.Context(), fmt.Sprintf("%s.kaas-brokers.%s.svc.cluster.local", old.pod, n.name))
		return addresses
	}
	var uid, address string
	n.eventually(old.pod+" is replaced", func() bool {
		if uid, address, _ = strings.Cut(n.get("pod/"+old.pod, "{.metadata.uid} {.status.podIP}"), " "); uid != old.uid {
			resolve() // the worst moment for the cache to be filled
		}
		return uid != old.uid && address != ""
	})
	explained := false
	n.eventually("Metadata lists "+old.pod, func() bool {
		if !explained {
			status, _ := n.tryKubectl("exec", old.pod, "--", "/kaas", "status")
			explained = strings.Contains(status, "waiting for DNS caches") && strings.Contains(status, "No problems")
		}
		return slices.ContainsFunc(n.metadata().Brokers, func(b kmsg.MetadataResponseBroker) bool { return b.NodeID == id })
	})
	if got := resolve(); !slices.Equal(got, []string{address}) {
		n.t.Errorf("Metadata lists %s, whose name gives %v instead of %s", old.pod, got, address)
	}
	if !explained {
		n.t.Errorf("kaas status has not shown %s as a standby of a healthy cluster", old.pod)
	}
}

// metadata asks the bootstrap Service. It is empty after an error.
func (n *namespace) metadata() *kmsg.MetadataResponse {
	client := n.client()
	defer client.Close()
	ctx, cancel := context.WithTimeout(n.t.Context(), 3*time.Second)
	defer cancel()
	if response, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, client.SeedBrokers()[0]); err == nil {
		return response
	}
	return &kmsg.MetadataResponse{}
}

// longestWait is safe for concurrent use.
type longestWait struct {
	mu      sync.Mutex
	longest time.Duration
}

func (w *longestWait) add(wait time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.longest = max(w.longest, wait)
}

// take returns the longest wait since the last call.
func (w *longestWait) take() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	longest := w.longest
	w.longest = 0
	return longest.Round(10 * time.Millisecond)
}
