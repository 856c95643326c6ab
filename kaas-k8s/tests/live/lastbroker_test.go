package live

import (
	"context"
	"net"
	"os"
	"sync"
	"testing"
	"time"
)

// clientWaitLimit is the longest that a client may wait for a planned change. It is far from the 30 s
// of a DNS cache.
const clientWaitLimit = 5 * time.Second

// TestRolloutAfterEvictionBehindDNSCache lets a rollout, which ignores the disruption budget, stop
// the only broker that serves. It then stops all brokers, which must not wait for each other.
func TestRolloutAfterEvictionBehindDNSCache(t *testing.T) {
	needRig(t, "resolves the names of pods")
	if os.Getenv("KAAS_LIVE_NODE_SCRIPT") == "" || os.Getenv("KAFKA_HOME") == "" {
		t.Skip("needs the rig's DNS cache and Kafka's tools: `make nightly JOB=kubernetes-nodes` runs it")
	}
	n := newNamespace(t, "last-broker")
	n.install(sharedStorage(), "broker.replicaCount=2,broker.resources.requests.cpu=250m,operator.enabled=false")
	n.apply(orders)
	n.ready("orders")
	n.awaitLeaders("[0 1]")
	endJava, endDials := n.startJavaProducer("orders"), n.dialBootstrap()
	last := n.broker("kaas-1")

	n.evict("kaas-0")
	n.awaitLeaders("[1]")
	n.kubectl("rollout", "restart", "statefulset/kaas")
	n.eventually("kaas-1 is replaced", func() bool {
		uid := n.get("pod/kaas-1", "{.metadata.uid}")
		return uid != "" && uid != last.uid
	})
	n.awaitLeaders("[0]")
	java, dials := endJava(), endDials()
	t.Logf("Java's producer has waited %s, and a new client %s", java, dials)
	if max(java, dials) >= clientWaitLimit {
		t.Errorf("a client has waited %s or longer", clientWaitLimit)
	}

	// kaas-1 still waits for DNS caches, so kaas-0 would wait for it for half a minute.
	n.kubectl("wait", "pod/kaas-1", "--for=jsonpath={.status.phase}=Running", "--timeout", waitTimeout.String())
	began := time.Now()
	n.kubectl("scale", "statefulset/kaas", "--replicas=0")
	n.awaitRemoval("kaas-0")
	n.awaitRemoval("kaas-1")
	n.expectNoWait("scaling to zero", time.Since(began))

	n.kubectl("scale", "statefulset/kaas", "--replicas=2")
	n.allReady(2)
	began = time.Now()
	n.kubectl("delete", "pods", "--selector", "app.kubernetes.io/component=broker")
	n.expectNoWait("deleting all pods", time.Since(began))
}

func (n *namespace) expectNoWait(what string, took time.Duration) {
	n.t.Helper()
	const dnsCacheTime = 30 * time.Second
	n.t.Logf("%s has taken %s", what, took.Round(100*time.Millisecond))
	if took >= dnsCacheTime {
		n.t.Errorf("%s has waited for a successor", what)
	}
}

// dialBootstrap connects again and again, as new clients do. end returns the longest time without a
// success.
func (n *namespace) dialBootstrap() (end func() time.Duration) {
	ctx, stop := context.WithCancel(n.t.Context())
	address := net.JoinHostPort(n.get("service/kaas-bootstrap", "{.spec.clusterIP}"), "9092")
	var (
		waits longestWait
		work  sync.WaitGroup
	)
	work.Go(func() {
		dialer := net.Dialer{Timeout: time.Second}
		for connected := time.Now(); ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
			conn, err := dialer.DialContext(ctx, "tcp", address)
			waits.add(time.Since(connected))
			if err == nil {
				connected = time.Now()
				_ = conn.Close()
			}
		}
	})
	return func() time.Duration {
		stop()
		work.Wait()
		return waits.take()
	}
}
