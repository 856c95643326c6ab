package live

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

const outsideValues = `
storage: {accessMode: ReadWriteOnce}
broker: {replicaCount: 2}
listeners:
  - {name: plain, port: 9092}
  - {name: outside, port: 9093, type: loadbalancer, tls: true}
`

const autoscalingValues = outsideValues + `
autoscaling:
  enabled: true
  maxReplicas: 4
  behavior:
    scaleUp: {policies: [{type: Pods, value: 2, periodSeconds: 10}]}
    scaleDown: {stabilizationWindowSeconds: 0, policies: [{type: Pods, value: 1, periodSeconds: 10}]}
`

// TestAutoscaling lets Kubernetes' HorizontalPodAutoscaler go from 2 to 4 brokers and back, under a
// producer that can reach only the load balancers.
func TestAutoscaling(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "connects to Services, and serves the cluster's metrics API")
	n := newNamespace(t, "autoscaling")
	millicores := n.serveMetricsAPI()
	n.installValues(autoscalingValues)
	l := n.startOutsideLoad(220)

	millicores.Store(4000)
	n.allReady(4)
	n.expectStandby(l, 3, "[0 1]")
	n.balance("kaas-outside-2", 223)
	n.balance("kaas-outside-3", 224)
	n.awaitLeaders("[0 1 2 3]")
	l.goesOn()

	n.installValues(autoscalingValues)
	n.expectReplicas(4)

	millicores.Store(500)
	n.awaitRemoval("kaas-2", "kaas-3")
	n.awaitLeaders("[0 1]")
	l.goesOn()
	l.end()
	n.eventually("the retention of the last broker's Service has begun", func() bool {
		_, err := time.Parse(time.RFC3339, n.get("service/kaas-outside-3", `{.metadata.annotations.kaas\.rs/last-used}`))
		return err == nil
	})
}

// TestScaleWithOutsideListener mixes kubectl scale with upgrades and a rollback, none of them forced.
func TestScaleWithOutsideListener(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "connects to Services")
	n := newNamespace(t, "scale")
	n.installValues(outsideValues)
	l := n.startOutsideLoad(230)
	scale := func(count int) {
		n.kubectl("scale", "statefulset/kaas", fmt.Sprint("--replicas=", count))
		n.eventually("the operator follows", func() bool { return n.get("kkc/kaas", "{.status.brokers}") == fmt.Sprint(count, "/", count) })
	}
	scale(3)
	n.expectStandby(l, 2, "[0 1]")
	n.balance("kaas-outside-2", 233)
	n.awaitLeaders("[0 1 2]")
	n.installValues(outsideValues)
	n.expectReplicas(3)

	n.installValues(outsideValues, "--set", "broker.replicaCount=4")
	n.allReady(4)
	n.expectStandby(l, 3, "[0 1 2]")

	scale(3)
	if _, err := n.run("", "helm", "rollback", "kaas", "1", "--namespace", n.name); err != nil {
		t.Fatal(err)
	}
	n.awaitRemoval("kaas-2", "kaas-3")
	l.goesOn()
	l.end()
}

// startOutsideLoad gives two brokers load balancers, numbered from first, and produces through them.
func (n *namespace) startOutsideLoad(first int) *load {
	n.t.Helper()
	for i, service := range []string{"bootstrap", "0", "1"} {
		n.balance("kaas-outside-"+service, first+i)
	}
	n.allReady(2)
	n.apply(orders)
	n.ready("orders")
	n.eventually("both brokers are reachable", func() bool {
		n.refreshMounts()
		return n.isReachable(0) && n.isReachable(1)
	})
	n.awaitLeaders("[0 1]")
	l := n.startLoad(n.t, "orders", append(n.outsideOptions(), kgo.RecordDeliveryTimeout(time.Minute))...)
	n.t.Cleanup(func() {
		l.stopped()
		l.work.Wait()
	})
	l.goesOn()
	return l
}

// outsideOptions let a client dial only the current addresses of the listener outside.
func (n *namespace) outsideOptions() []kgo.Opt {
	status := func() (l v1alpha1.ListenerStatus) {
		_ = json.Unmarshal([]byte(n.get("kkc/kaas", "{.status.listeners[1]}")), &l) // then the dial fails
		return l
	}
	return []kgo.Opt{
		kgo.SeedBrokers(status().BootstrapServers),
		kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
			return dialOnly(status())(ctx, network, address)
		}),
	}
}

func (n *namespace) isReachable(broker int) bool {
	client := n.client(append(n.outsideOptions(), kgo.RequestRetries(0))...)
	defer client.Close()
	_, err := client.Broker(broker).Request(n.t.Context(), kmsg.NewPtrMetadataRequest())
	return err == nil
}

// expectStandby checks that kaas status explains why a ready broker does not lead.
func (n *namespace) expectStandby(l *load, broker int, leaders string) {
	n.t.Helper()
	want := fmt.Sprintf("Service kaas-outside-%d has no load balancer yet", broker)
	n.eventually("kaas status says: "+want, func() bool {
		n.refreshMounts()
		status, _ := n.tryKubectl("exec", "kaas-0", "--", "/kaas", "status")
		return strings.Contains(status, want)
	})
	for range 10 {
		l.goesOn()
		if got := n.leaders(); got != leaders {
			n.t.Fatalf("the leaders are %s, want %s", got, leaders)
		}
	}
}

func (n *namespace) awaitLeaders(want string) {
	n.t.Helper()
	n.refreshMounts()
	n.eventually("the leaders are "+want, func() bool { return n.leaders() == want })
}

// leaders lists the brokers that lead a partition.
func (n *namespace) leaders() string {
	ids := map[int32]bool{}
	for _, topic := range n.metadata().Topics {
		for _, partition := range topic.Partitions {
			ids[partition.Leader] = true
		}
	}
	delete(ids, -1) // a partition that is moving
	return fmt.Sprint(slices.Sorted(maps.Keys(ids)))
}

func (n *namespace) expectReplicas(want int) {
	n.t.Helper()
	if got := n.get("statefulset/kaas", "{.spec.replicas}"); got != strconv.Itoa(want) {
		n.t.Fatalf("the StatefulSet has %s replicas, want %d", got, want)
	}
}

func (n *namespace) awaitRemoval(pods ...string) {
	n.t.Helper()
	for _, pod := range pods {
		n.eventually(pod+" is gone", func() bool { return n.get("pod/"+pod, "{.metadata.name}") == "" })
	}
}
