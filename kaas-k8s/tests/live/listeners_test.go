package live

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const listenerValues = `
storage: {accessMode: ReadWriteOnce}
broker: {replicaCount: 2, minReadySeconds: 0, config: {kaas.address.settle.ms: 0}}
listeners:
  - {name: nodes, port: 9095, type: nodeport, tls: true, configuration: {preferredNodePortAddressType: InternalIP}}
  - {name: balanced, port: 9096, type: loadbalancer, tls: true}
  - {name: services, port: 9097, type: cluster-ip, tls: true}
  - {name: inside, port: 9098, tls: true}
`

// TestListeners has a listener of each type that needs no proxy. Its clients know only the status of
// the KafkaCluster.
func TestListeners(t *testing.T) {
	needRig(t, "connects to nodes and Services")
	inParallelAtOnce(t)
	n := newNamespace(t, "listeners")
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(n.get("kkc/kaas", "{.status.conditions}"), n.get("configmap/kaas-addresses", "{.data}"))
		}
	})
	n.installValues(listenerValues)

	t.Log("brokers serve while a load balancer is pending")
	n.apply(orders)
	n.ready("orders")
	n.clusterSays("has no load balancer yet")
	n.roundTrips("inside", "services", "nodes")

	t.Log("load balancers arrive and change, and no broker restarts")
	const containers = "{.status.containerStatuses[0].containerID}"
	before := n.get("pod/kaas-1", containers)
	for i, service := range []string{"bootstrap", "0", "1"} {
		n.balance("kaas-balanced-"+service, 200+i)
	}
	n.clusterSays("all listeners are set up")
	n.roundTrips("balanced")
	n.balance("kaas-balanced-1", 210)
	n.roundTrips("balanced")
	if n.get("pod/kaas-1", containers) != before {
		t.Error("kaas-1 has restarted")
	}
	n.installValues(listenerValues, "--wait")
	if _, err := n.run("", "helm", "test", "kaas", "--namespace", n.name, "--timeout", waitTimeout.String()); err != nil {
		t.Error(err)
	}
	n.expectQuietPass()

	t.Log("a broker restarts while the operator is away")
	n.kubectl("scale", "deployment/kaas-operator", "--replicas=0")
	n.eventually("the operator is gone", func() bool {
		return n.kubectl("get", "pods", "-l", "app.kubernetes.io/component=operator", "-o", "name") == ""
	})
	n.clusterShows("(Unknown NoOperator|False) ") // a False from a busy moment stays
	n.kubectl("delete", "pod", "kaas-1")
	n.roundTrips("nodes", "balanced")

	t.Log("a listener changes its type, and the objects of the others go")
	n.kubectl("scale", "deployment/kaas-operator", "--replicas=1")
	n.kubectl("patch", "kkc/kaas", "--type=merge", "-p",
		"spec: {listeners: [{name: balanced, port: 9096, type: cluster-ip, tls: false}]}")
	n.eventually("three Services are left", func() bool {
		return n.kubectl("get", "services,secrets", "-l", "kaas.rs/listener", "-o",
			"jsonpath={.items[*].metadata.name} {.items[*].spec.type}") == "kaas-balanced-0 kaas-balanced-1 kaas-balanced-bootstrap ClusterIP ClusterIP ClusterIP"
	})
}

func (n *namespace) installValues(values string, flags ...string) {
	n.t.Helper()
	if _, err := n.run(values, "helm", append([]string{
		"upgrade", "--install", "kaas", os.Getenv("KAAS_LIVE_CHART"), "--namespace", n.name, "--values", "-",
		"--set-string", imageValues(os.Getenv("KAAS_LIVE_IMAGE")), "--set", smallRequests,
	}, flags...)...); err != nil {
		n.t.Fatal(err)
	}
}

func (n *namespace) clusterSays(words string) {
	n.t.Helper()
	n.eventually("the KafkaCluster says: "+words, func() bool {
		return strings.Contains(n.get("kkc/kaas", "{.status.conditions[*].message}"), words)
	})
}

// expectQuietPass checks that the defaults of a real API server do not look like differences. It
// counts requests, because an update that changes nothing leaves the resourceVersion as it is.
func (n *namespace) expectQuietPass() {
	n.t.Helper()
	counters := regexp.MustCompile(`apiserver_request_total.*resource="(services|routes|tlsroutes|certificates)".*verb="PUT".*`)
	updates := func() []string { return counters.FindAllString(n.kubectl("get", "--raw", "/metrics"), -1) }
	before := updates()
	n.kubectl("patch", "kkc/kaas", "--subresource=status", "--type=merge", "-p", "status: {conditions: null}")
	n.clusterSays("all listeners are set up")
	if after := updates(); !slices.Equal(before, after) {
		n.t.Errorf("the operator has updated converged objects:\n%v\n%v", before, after)
	}
}

func (n *namespace) roundTrips(listeners ...string) {
	n.t.Helper()
	for _, name := range listeners {
		n.eventually("records pass through the listener "+name, func() bool {
			var status v1alpha1.ListenerStatus
			err := json.Unmarshal([]byte(n.get("kkc/kaas", `{.status.listeners[?(@.name=="`+name+`")]}`)), &status)
			if err == nil {
				err = roundTripThrough(n.t.Context(), status)
			}
			if err != nil {
				n.t.Logf("%s: %v", name, err)
				n.refreshMounts()
				time.Sleep(time.Second)
			}
			return err == nil
		})
	}
}

// refreshMounts changes the pods, because otherwise the kubelet refreshes their files only once a minute.
func (n *namespace) refreshMounts() {
	_, _ = n.tryKubectl("annotate", "pods", "-l", "app.kubernetes.io/component=broker", "--overwrite", fmt.Sprint("refresh=", time.Now().Unix()))
}

// roundTripThrough reaches both brokers, writes a record to each partition and reads them back.
func roundTripThrough(ctx context.Context, l v1alpha1.ListenerStatus, options ...kgo.Opt) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	client, err := kgo.NewClient(append(options,
		kgo.SeedBrokers(strings.Split(l.BootstrapServers, ",")...), kgo.Dialer(dialOnly(l)), kgo.RequestRetries(0),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableIdempotentWrite(), kgo.MetadataMinAge(time.Second),
	)...)
	if err != nil {
		return err
	}
	defer client.Close()
	for id := range 2 {
		if _, err := client.Broker(id).Request(ctx, kmsg.NewPtrMetadataRequest()); err != nil {
			return fmt.Errorf("broker %d: %w", id, err)
		}
	}
	value, missing := time.Now().String(), map[int32]bool{}
	for partition := range int32(6) {
		missing[partition] = true
		record := &kgo.Record{Topic: "orders", Partition: partition, Value: []byte(value)}
		if err := client.ProduceSync(ctx, record).FirstErr(); err != nil {
			return err
		}
	}
	client.AddConsumeTopics("orders")
	for len(missing) > 0 && ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			if string(r.Value) == value {
				delete(missing, r.Partition)
			}
		})
	}
	return ctx.Err()
}

// dialOnly refuses addresses that are not the listener's: unlike a client outside, the test could
// reach the pods by their own names.
func dialOnly(l v1alpha1.ListenerStatus) func(context.Context, string, string) (net.Conn, error) {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(strings.Join(l.Certificates, "")))
	allowed := strings.Split(l.BootstrapServers, ",")
	for _, broker := range l.Brokers {
		allowed = append(allowed, net.JoinHostPort(broker.Host, strconv.Itoa(int(broker.Port))))
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if !slices.Contains(allowed, address) {
			return nil, errors.New("the client was sent to " + address)
		}
		host, _, _ := net.SplitHostPort(address)
		if strings.HasSuffix(address, ".gateway.test:443") { // in place of a DNS record
			address = proxyAddress
		}
		dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: 3 * time.Second}, Config: &tls.Config{RootCAs: roots, ServerName: host}}
		return dialer.DialContext(ctx, network, address)
	}
}
