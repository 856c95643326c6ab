package cluster

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"net"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const defaultGatewayPort = 443

// resolve returns the address of an endpoint. Its host is empty while that is not known.
func (p *pass) resolve(ctx context.Context, e *endpoint, service *corev1.Service) (a address, err error) {
	a = defaultAddress(p.cluster, e, service)
	if formula := e.listener.Configuration.AdvertisedPortTemplate; formula != "" && !e.isBootstrap() {
		if a.Port, err = evaluatePort(formula, e.Broker); err != nil {
			return address{}, err
		}
	}
	a.Host, a.Port = cmp.Or(e.AdvertisedHost, a.Host), cmp.Or(e.AdvertisedPort, a.Port)
	if e.listener.Type == v1alpha1.ListenerLoadBalancer && len(service.Status.LoadBalancer.Ingress) == 0 {
		e.pending = "Service " + e.name + " has no load balancer yet"
		p.problemf(reasonAddressPending, "%s", explained(e.pending, p.whyNoBalancer(ctx, service)))
	}
	if e.listener.Type == v1alpha1.ListenerNodePort && !e.isBootstrap() && a.Host == "" {
		a.Host, err = p.nodeHost(ctx, e)
	}
	if a.Host != "" && !isHost(a.Host) {
		return address{}, fmt.Errorf("%q is no DNS name or IP address; templates know {nodeId} and {nodePodName}", a.Host)
	}
	return a, err
}

// whyNoBalancer reads events only for the Services that the condition's message has room for.
func (p *pass) whyNoBalancer(ctx context.Context, service *corev1.Service) string {
	p.waitingBalancers++
	if p.waitingBalancers > shownPerReason {
		return ""
	}
	return cmp.Or(p.lastWord(ctx, service), "no controller for load balancers has reported on it")
}

// defaultAddress is what follows from the listener's type. A node port has no host here.
func defaultAddress(c *v1alpha1.KafkaCluster, e *endpoint, service *corev1.Service) address {
	a := address{Port: e.listener.Port}
	switch e.listener.Type {
	case v1alpha1.ListenerInternal:
		if a.Host = podHost(c, e.pod); e.isBootstrap() {
			a.Host = serviceHost(c, sharedBootstrap(c))
		}
	case v1alpha1.ListenerClusterIP:
		a.Host = serviceHost(c, e.name)
	case v1alpha1.ListenerNodePort:
		a.Port = service.Spec.Ports[0].NodePort
	case v1alpha1.ListenerLoadBalancer:
		if ingress := service.Status.LoadBalancer.Ingress; len(ingress) > 0 {
			a.Host = cmp.Or(ingress[0].Hostname, ingress[0].IP)
		}
	case v1alpha1.ListenerTLSRoute, v1alpha1.ListenerRoute:
		a = address{Host: e.Host, Port: defaultGatewayPort}
		if parents := e.listener.Configuration.ParentRefs; len(parents) > 0 {
			a.Port = cmp.Or(parents[0].Port, a.Port)
		}
	}
	return a
}

// plannedHosts returns the host names that an autoscaler's brokers will advertise, as far as they
// follow from the spec. With them in the certificate, a new broker does not wait for its issuer.
func plannedHosts(c *v1alpha1.KafkaCluster, l *v1alpha1.Listener) (hosts []string) {
	unallocated := &corev1.Service{Spec: corev1.ServiceSpec{Ports: []corev1.ServicePort{{}}}}
	for id := range c.Spec.MaxReplicas {
		e := brokerEndpoint(c, l, id)
		if host := cmp.Or(e.AdvertisedHost, defaultAddress(c, e, unallocated).Host); isHost(host) && host != podHost(c, e.pod) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

func isHost(host string) bool {
	return net.ParseIP(host) != nil || len(validation.IsDNS1123Subdomain(strings.ToLower(host))) == 0
}

// evaluatePort computes a sum of products, such as 9000 + 10 * {nodeId}.
func evaluatePort(formula string, id int32) (int32, error) {
	sum := 0
	terms := strings.NewReplacer(" ", "", "{nodeId}", strconv.Itoa(int(id)), "-", "+-").Replace(formula)
	for term := range strings.SplitSeq(terms, "+") {
		product := 1
		for factor := range strings.SplitSeq(term, "*") {
			number, err := strconv.Atoi(factor)
			if err != nil {
				return 0, fmt.Errorf("read advertisedPortTemplate: %w", err)
			}
			product *= number
		}
		sum += product
	}
	if sum < 1 || sum > math.MaxUint16 {
		return 0, fmt.Errorf("advertisedPortTemplate gives %d for broker %d; ports are 1 to 65535", sum, id)
	}
	return int32(sum), nil
}

// nodeHost returns the address of the node that a broker runs on. While its pod is being replaced,
// that is the last one: a restart must not change the certificate.
func (p *pass) nodeHost(ctx context.Context, e *endpoint) (string, error) {
	pod := &corev1.Pod{}
	if err := p.Client.Get(ctx, p.key(e.pod), pod); client.IgnoreNotFound(err) != nil {
		return "", fmt.Errorf("read pod %s: %w", e.pod, err)
	}
	if pod.Status.HostIP == "" {
		for _, last := range lastStatus(p.cluster, e.listener).Brokers {
			if last.Broker == e.Broker {
				return last.Host, nil
			}
		}
		p.problemf(reasonAddressPending, "pod %s is on no node yet", e.pod)
		return "", nil
	}
	if preferred := e.listener.Configuration.PreferredNodePortAddressType; preferred != "" {
		node := &corev1.Node{}
		if err := p.uncached.Get(ctx, client.ObjectKey{Name: pod.Spec.NodeName}, node); err != nil {
			return "", fmt.Errorf("read the node of pod %s: %w", e.pod, err)
		}
		for _, a := range node.Status.Addresses {
			if string(a.Type) == preferred {
				return a.Address, nil
			}
		}
	}
	return pod.Status.HostIP, nil
}

// publish writes the ConfigMap from which brokers read what to advertise. It has a key for each
// pod, with a line LISTENER=HOST:PORT for each listener.
func (p *pass) publish(ctx context.Context, statuses []v1alpha1.ListenerStatus) error {
	files := map[string]string{}
	for i, status := range statuses {
		for _, broker := range status.Brokers {
			pod := podName(p.cluster, broker.Broker)
			// A broker knows its own name. During an upgrade, only it knows which port it has bound.
			own := address{Host: podHost(p.cluster, pod), Port: p.cluster.Spec.Listeners[i].Port}
			if broker.ListenerAddress != own {
				files[pod] += status.Name + "=" + hostPort(broker.ListenerAddress) + "\n"
			}
		}
	}
	addresses := &corev1.ConfigMap{ObjectMeta: p.named(p.cluster.Name + addressesSuffix)}
	return p.Apply(ctx, p.cluster, addresses, func() error {
		for _, status := range statuses {
			p.addPending(files, addresses.Data, status.Name)
		}
		addresses.Data = files
		return nil
	})
}

// addPending adds the key POD.LISTENER.pending for each broker that waits for its load balancer or
// route. A listener that has failed keeps its previous ones.
func (p *pass) addPending(files, previous map[string]string, listener string) {
	suffix := "." + listener + ".pending"
	all, current := p.exposed[listener]
	for key, why := range previous {
		if !current && strings.HasSuffix(key, suffix) {
			files[key] = why
		}
	}
	for _, e := range all {
		if e.pending != "" && !e.isBootstrap() {
			files[e.pod+suffix] = e.pending
		}
	}
}
