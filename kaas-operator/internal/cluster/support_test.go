package cluster_test

import (
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/util/cert"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-operator/internal/condition"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

const (
	gatewayAPI  = "gateway.networking.k8s.io/v1"
	certManager = "cert-manager.io/v1"
	routing     = `parentRefs: [{name: public}], bootstrap: {host: kafka.test}, hostTemplate: "b{nodeId}.test"`
)

// fixture is the cluster kaas in the namespace ns.
type fixture struct {
	*operatortest.API
	t        *testing.T
	served   []string               // the optional APIs
	outdated *v1alpha1.KafkaCluster // what the cache has; nil: the cache is current

	realPods     bool // false: the reconciler sees one ready broker
	leaseIsStale bool

	clusterCA, clientsCA string // the Secrets of provided CAs
}

func newFixture(t *testing.T) *fixture { return &fixture{API: operatortest.New(t), t: t} }

func brokerLabels() map[string]string {
	return map[string]string{"app": "kaas", "app.kubernetes.io/component": "broker"}
}

func named(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "ns", Name: name} }

func (f *fixture) equal(what string, got any, want string) {
	f.t.Helper()
	if fmt.Sprint(got) != want {
		f.t.Errorf("%s:\n got %v\nwant %s", what, got, want)
	}
}

// declare sets the spec and converges. Each listener is the inside of a YAML flow mapping.
func (f *fixture) declare(replicas int32, listeners ...string) {
	f.t.Helper()
	c := &v1alpha1.KafkaCluster{ObjectMeta: named("kaas")}
	_, err := controllerutil.CreateOrUpdate(f.t.Context(), f.Admin, c, func() error {
		c.Spec = v1alpha1.KafkaClusterSpec{Replicas: replicas, PodSelector: brokerLabels()}
		return yaml.UnmarshalStrict([]byte("[{"+strings.Join(listeners, "}, {")+"}]"), &c.Spec.Listeners)
	})
	must.Succeed(f.t, err)
	f.converge()
}

func (f *fixture) converge() {
	f.t.Helper()
	api := interceptor.NewClient(f.Client, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, with ...client.GetOption) error {
			if into, ok := o.(*v1alpha1.KafkaCluster); ok && f.outdated != nil {
				f.outdated.DeepCopyInto(into)
				return nil
			}
			return c.Get(ctx, key, o, with...)
		},
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, with ...client.ListOption) error {
			if u, ok := list.(*unstructured.UnstructuredList); ok && !slices.Contains(f.served, u.GetAPIVersion()) {
				return &meta.NoKindMatchError{}
			}
			if pods, ok := list.(*corev1.PodList); ok && !f.realPods {
				ready := corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionTrue}
				pods.Items = []corev1.Pod{{Status: corev1.PodStatus{Conditions: []corev1.PodCondition{ready}}}}
				return nil
			}
			return c.List(ctx, list, with...)
		},
	})
	r := &cluster.Reconciler{
		Writer: owned.Writer{Client: api, Cluster: "kaas"}, Uncached: f.Client,
		Reporter: condition.Reporter{Client: api, Events: f.API},
		CASecret: f.clusterCA, ClientsCASecret: f.clientsCA, Pruning: f.Detector(),
	}
	r.SetLeaseStale(f.leaseIsStale)
	f.Converge(func() error {
		_, err := r.Reconcile(f.t.Context(), reconcile.Request{NamespacedName: client.ObjectKey{Namespace: "ns", Name: "kaas"}})
		return err
	})
}

func get[T client.Object](f *fixture, name string, o T) T {
	f.t.Helper()
	must.Succeed(f.t, f.Admin.Get(f.t.Context(), client.ObjectKey{Namespace: "ns", Name: name}, o))
	return o
}

func (f *fixture) list(apiVersion, kind string) []unstructured.Unstructured {
	list := &unstructured.UnstructuredList{Object: map[string]any{"apiVersion": apiVersion, "kind": kind + "List"}}
	must.Succeed(f.t, f.Admin.List(f.t.Context(), list))
	return list.Items
}

func (f *fixture) names(apiVersion, kind string) (names []string) {
	for _, o := range f.list(apiVersion, kind) {
		names = append(names, o.GetName())
	}
	return names
}

// answer gives all objects of a kind a status, as their controller would.
func (f *fixture) answer(apiVersion, kind, status string) {
	for _, o := range f.list(apiVersion, kind) {
		var value map[string]any
		must.Succeed(f.t, yaml.Unmarshal([]byte(status), &value))
		o.Object["status"] = value
		o.SetGeneration(2)
		must.Succeed(f.t, f.Admin.Update(f.t.Context(), &o))
	}
	f.converge()
}

func (f *fixture) schedule(pod, hostIP string) {
	must.Succeed(f.t, f.Admin.Create(f.t.Context(), &corev1.Pod{
		ObjectMeta: named(pod), Spec: corev1.PodSpec{NodeName: "node"}, Status: corev1.PodStatus{HostIP: hostIP},
	}))
}

func (f *fixture) balance(name string, ingress corev1.LoadBalancerIngress) {
	service := get(f, name, &corev1.Service{})
	service.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{ingress}
	must.Succeed(f.t, f.Admin.Status().Update(f.t.Context(), service))
	f.converge()
}

func (f *fixture) status() v1alpha1.KafkaClusterStatus {
	return get(f, "kaas", &v1alpha1.KafkaCluster{}).Status
}

func (f *fixture) advertised(pod string) string {
	return strings.Join(strings.Fields(get(f, "kaas-addresses", &corev1.ConfigMap{}).Data[pod]), " ")
}

func (f *fixture) expectReason(reason, words string) {
	f.t.Helper()
	kind, other := v1alpha1.ConditionReady, "Stopped"
	if reason == "Stopped" {
		kind, other = other, kind
	}
	c := meta.FindStatusCondition(f.status().Conditions, kind)
	if c == nil || meta.FindStatusCondition(f.status().Conditions, other) != nil {
		f.t.Fatalf("want only %s, got %+v", kind, f.status().Conditions)
	}
	if c.Reason != reason || !strings.Contains(c.Message, words) ||
		(c.Status == metav1.ConditionTrue) != (reason == "ListenersReady" || reason == "Stopped") {
		f.t.Errorf("Ready is %s, %s: %s; want %s with %q", c.Status, c.Reason, c.Message, reason, words)
	}
}

// expectTrusted verifies the first listener's certificate as a client that has read the status.
func (f *fixture) expectTrusted(hosts ...string) {
	f.t.Helper()
	l := f.status().Listeners[0]
	roots, err := cert.NewPoolFromBytes([]byte(strings.Join(l.Certificates, "")))
	must.Succeed(f.t, err)
	chain, err := cert.ParseCertsPEM(get(f, "kaas-"+l.Name+"-tls", &corev1.Secret{}).Data["tls.crt"])
	must.Succeed(f.t, err)
	for _, host := range hosts {
		_, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, DNSName: host})
		must.Succeed(f.t, err)
	}
}
