package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/condition"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
	"github.com/kaas-rs/kaas/kaas-operator/internal/traced"
)

// Polling finds what no watch reports: optional kinds, Secrets of others, nodes, events, Jobs, and
// certificates that are due.
const (
	pollWhileReady   = time.Minute
	pollWhileWaiting = 5 * time.Second
	retryStale       = 200 * time.Millisecond
)

// Reconciler reconciles the KafkaCluster that Writer names, and ignores all others.
type Reconciler struct {
	Writer   owned.Writer
	Reporter condition.Reporter
	// Uncached reads from the API server. The operator may not list nodes and StatefulSets.
	Uncached client.Reader
	// CASecret holds an administrator's CA for the brokers' certificates. Empty: generate one.
	CASecret string
	// ClientsCASecret is the same for the users' certificates. It is only checked for its expiry.
	ClientsCASecret string
	// Pruning finds the fields that an older CRD drops. May be nil.
	Pruning *pruning.Detector

	leaseIsStale atomic.Bool
	wake         chan event.GenericEvent // nil before AddTo
}

// SetLeaseStale says whether the brokers have stopped renewing the controller's Lease.
func (r *Reconciler) SetLeaseStale(stale bool) {
	if r.leaseIsStale.Swap(stale) != stale {
		select {
		case r.wake <- event.GenericEvent{Object: &v1alpha1.KafkaCluster{}}:
		default: // a pass is due already
		}
	}
}

// AddTo registers the reconciler with a manager.
func (r *Reconciler) AddTo(m manager.Manager, namespace string) error {
	name := r.Writer.Cluster
	theCluster := func(context.Context, client.Object) []reconcile.Request {
		return []reconcile.Request{{NamespacedName: client.ObjectKey{Namespace: namespace, Name: name}}}
	}
	ofBroker := func(ctx context.Context, pod client.Object) []reconcile.Request {
		if set := metav1.GetControllerOf(pod); set == nil || set.Name != name {
			return nil
		}
		return theCluster(ctx, pod)
	}
	if err := m.Add(manager.RunnableFunc(func(ctx context.Context) error {
		r.Resign(ctx, namespace)
		return nil
	})); err != nil {
		return err
	}
	r.wake = make(chan event.GenericEvent, 1)
	return builder.ControllerManagedBy(m).
		For(&v1alpha1.KafkaCluster{}).
		Owns(&corev1.Service{}).Owns(&corev1.Secret{}).Owns(&corev1.ConfigMap{}).
		Watches(&corev1.Pod{}, handler.EnqueueRequestsFromMapFunc(ofBroker)).
		WatchesRawSource(source.Channel(r.wake, handler.EnqueueRequestsFromMapFunc(theCluster))).
		Complete(traced.Reconciler("kafkacluster", r))
}

// Reconcile makes one pass over the whole cluster.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	cluster := &v1alpha1.KafkaCluster{}
	if err := r.Writer.Client.Get(ctx, request.NamespacedName, cluster); err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if cluster.Name != r.Writer.Cluster || cluster.DeletionTimestamp != nil {
		return reconcile.Result{}, nil
	}
	p := &pass{Writer: r.Writer, uncached: r.Uncached, caSecret: r.CASecret, cluster: cluster}
	if err := p.readScale(ctx); err != nil {
		return reconcile.Result{}, err
	}
	changed := cluster.DeepCopy()
	changed.Status.ObservedGeneration = cluster.Generation
	switch lost, err := r.Pruning.Check(ctx, cluster); {
	case err != nil:
		p.fail(err)
	case len(lost) > 0:
		p.problemf(reasonFieldsLost, "an older CRD has dropped %s, so Services, routes and certificates stay as they are; "+
			"apply the CRDs of this version, and run helm upgrade", strings.Join(lost, ", "))
	default:
		changed.Status.Listeners = p.run(ctx)
	}
	p.releaseReplicas(ctx)
	p.diagnose(ctx)
	p.observeBrokers(&changed.Status, r.leaseIsStale.Load())
	p.checkChartServices(ctx)
	conditions := p.checkAuthorities(ctx, &changed.Status, r.CASecret, r.ClientsCASecret)
	if p.stale {
		return reconcile.Result{RequeueAfter: retryStale}, nil
	}
	conditions = append(conditions, p.announceSwitch(&changed.Status)...)
	conditions = append(conditions, p.checkBackups(ctx, &changed.Status)...)
	conditions = append(conditions, p.checkBlocked(ctx, &changed.Status.Conditions)...)
	conditions = append(conditions, summarize(changed, p.problems))
	changed.Status.Warnings = listWarnings(slices.Concat(changed.Status.Conditions, conditions))
	switch err := r.Reporter.Report(ctx, cluster, changed, &changed.Status.Conditions, conditions...); {
	case owned.IsStale(err):
		return reconcile.Result{RequeueAfter: retryStale}, nil
	case err != nil:
		return reconcile.Result{}, err
	case len(p.problems) > 0 || len(p.unready) > 0 || p.lacksPods():
		return reconcile.Result{RequeueAfter: pollWhileWaiting}, nil
	default:
		return reconcile.Result{RequeueAfter: pollWhileReady}, nil
	}
}

// pass is the state of one call of Reconcile.
type pass struct {
	owned.Writer
	uncached client.Reader
	caSecret string
	cluster  *v1alpha1.KafkaCluster
	pods     []corev1.Pod        // sorted by name
	set      *appsv1.StatefulSet // empty if it is missing or may not be read

	unready    []cause // of the first brokers' pods that are not ready
	notCreated string  // why the StatefulSet cannot create a missing pod
	jobs       batchv1.JobList
	jobsKnown  bool           // false: they could not be read
	otherPods  corev1.PodList // those of the Jobs and of the operator

	tlsRoutes, openShiftRoutes, certificates optionalKind
	waitingBalancers                         int // the Services without a load balancer

	exposed     map[string][]*endpoint // by listener, without those that failed
	caSwitch    time.Time              // when the brokers' certificates move to a new CA; zero: there is none
	expiringCAs []string               // the messages of the condition CAExpiring
	problems    []problem
	stale       bool // a write was based on an outdated cache
}

func (p *pass) run(ctx context.Context) []v1alpha1.ListenerStatus {
	p.exposed = map[string][]*endpoint{}
	p.openShiftRoutes = p.discover(ctx, openShiftGroup, "Route", "v1")
	p.tlsRoutes = p.discover(ctx, gatewayGroup, "TLSRoute", "v1", "v1alpha3", "v1alpha2")
	p.certificates = p.discover(ctx, certManagerGroup, "Certificate", "v1")
	// Deleting comes first, so that a new listener can have the node ports of a removed one.
	if err := p.prune(ctx); err != nil {
		p.fail(err)
	}
	statuses := make([]v1alpha1.ListenerStatus, len(p.cluster.Spec.Listeners))
	for i := range statuses {
		l := &p.cluster.Spec.Listeners[i]
		var err error
		if statuses[i], err = p.listener(ctx, l); err != nil {
			p.fail(fmt.Errorf("listener %s: %w", l.Name, err))
			statuses[i] = lastStatus(p.cluster, l)
		}
	}
	if p.stale { // a pod would keep incomplete addresses until the kubelet's next refresh
		return nil
	}
	if err := p.publish(ctx, statuses); err != nil {
		p.fail(err)
	}
	return statuses
}

func (p *pass) listener(ctx context.Context, l *v1alpha1.Listener) (v1alpha1.ListenerStatus, error) {
	all := endpoints(p.cluster, l, p.exposedBrokers())
	for _, e := range all {
		if err := p.expose(ctx, e); err != nil {
			return v1alpha1.ListenerStatus{}, err
		}
	}
	status := listenerStatus(l, all)
	trusted, err := p.certify(ctx, l, certificateHosts(p.cluster, l, status))
	if len(trusted) > 0 {
		status.Certificates = []string{string(trusted)}
	}
	if err == nil {
		p.exposed[l.Name] = all
	}
	return status, err
}

// expose writes the objects of an endpoint and sets its address.
func (p *pass) expose(ctx context.Context, e *endpoint) (err error) {
	service := &corev1.Service{}
	if e.listener.Type != v1alpha1.ListenerInternal {
		if service, err = p.applyService(ctx, e); err != nil {
			return err
		}
	}
	if e.listener.Type == v1alpha1.ListenerTLSRoute {
		if err := p.applyRoute(ctx, e); err != nil {
			return err
		}
	}
	if e.listener.Type == v1alpha1.ListenerRoute {
		if err := p.applyOpenShiftRoute(ctx, e); err != nil {
			return err
		}
	}
	e.address, err = p.resolve(ctx, e, service)
	return err
}

// fail records an error for the condition Ready.
func (p *pass) fail(err error) {
	switch {
	case owned.IsStale(err):
		p.stale = true
	case errors.Is(err, owned.ErrForeign):
		p.problemf(reasonNameConflict, "%v; delete that object or rename the listener", err)
	default:
		p.problemf(reasonFailed, "%v", err)
	}
}

func (p *pass) key(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: p.cluster.Namespace, Name: name}
}

func (p *pass) named(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: p.cluster.Namespace, Name: name}
}
