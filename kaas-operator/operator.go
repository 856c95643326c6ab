package operator

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/discovery"
	kubernetes "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-operator/internal/condition"
	"github.com/kaas-rs/kaas/kaas-operator/internal/objectcache"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
	"github.com/kaas-rs/kaas/kaas-operator/internal/secretcopy"
	"github.com/kaas-rs/kaas/kaas-operator/internal/user"
	"github.com/kaas-rs/kaas/kaas-operator/internal/watchdog"
)

// reconcileTimeout frees a worker whose API server has stopped answering.
const reconcileTimeout = time.Minute

// cacheSyncTimeout allows for a busy API server that sends many foreign objects. A restart would only
// begin anew.
const cacheSyncTimeout = 15 * time.Minute

// Options describe an operator. Namespace and Cluster are required.
type Options struct {
	// Namespace has the cluster and its users.
	Namespace string
	// SecretNamespaces may get copies of users' Secrets, and are separated by commas.
	SecretNamespaces string
	// Teams have their users in their own namespaces. The operator reads and writes no other
	// namespaces than these. nil: there are none.
	Teams *teams.Teams
	// ClusterCASecret and ClientsCASecret name Secrets with the CAs for the brokers' and the users'
	// certificates, which the operator never changes. Empty: it generates and renews that CA.
	ClusterCASecret, ClientsCASecret string
	// Cluster is the name of the KafkaCluster. The names of shared Secrets begin with it.
	Cluster string
	// SecretPrefix stands before a user's name in the name of its Secret.
	SecretPrefix string
	// PasswordOverlap is how long the previous password still works after a rotation.
	PasswordOverlap time.Duration
	// RestrictUsers issues certificates only to users that the brokers have accepted.
	RestrictUsers bool
	// MetricsAddress serves /metrics, and HealthAddress /healthz and /readyz. "0" turns one off.
	MetricsAddress, HealthAddress string
	Logger                        logr.Logger
	// MetricsHandler answers /metrics instead of controller-runtime's own handler. May be nil.
	MetricsHandler http.Handler
}

// Run waits to become the leader and then reconciles until ctx ends. It returns an error when it
// loses the leadership. The process must exit when Run returns, because the Lease is free then.
func Run(ctx context.Context, api *rest.Config, o Options) error {
	if o.Namespace == "" || o.Cluster == "" { // an empty namespace would select all namespaces
		return errors.New("operator.Options.Namespace and Cluster are required")
	}
	m, err := newManager(api, o)
	if err != nil {
		return fmt.Errorf("connect to Kubernetes: %w", err)
	}
	if err := errors.Join(
		m.AddHealthzCheck("process", healthz.Ping),
		m.AddReadyzCheck("caches", cachesSynced(m)),
		addControllers(ctx, m, o),
	); err != nil {
		return fmt.Errorf("set up the controllers: %w", err)
	}
	return m.Start(ctx)
}

// addControllers lists all that the leader does.
func addControllers(ctx context.Context, m manager.Manager, o Options) error {
	cached := objectcache.WithSecrets(m.GetClient(), m.GetAPIReader())
	writer := owned.Writer{Client: cached, Cluster: o.Cluster}
	reporter := condition.Reporter{Client: cached, Events: m.GetEventRecorder(owned.Operator)}
	detector := newDetector(m.GetAPIReader())
	served, err := discovery.NewDiscoveryClientForConfigAndClient(m.GetConfig(), m.GetHTTPClient())
	if err != nil {
		return err
	}
	users := &user.Reconciler{
		Writer: writer, Reporter: reporter, Uncached: m.GetAPIReader(),
		Namespace: o.Namespace, SecretPrefix: o.SecretPrefix, Overlap: o.PasswordOverlap, Restricted: o.RestrictUsers,
		ClientsCASecret: o.ClientsCASecret, ClusterCASecret: o.ClusterCASecret, Pruning: detector, Teams: o.Teams,
		CRDStays: func(ctx context.Context) (bool, error) { return userCRDStays(ctx, served.RESTClient()) },
	}
	uncached, err := client.New(m.GetConfig(), client.Options{
		HTTPClient: m.GetHTTPClient(), Scheme: m.GetScheme(), Mapper: m.GetRESTMapper(), FieldOwner: owned.Operator,
	})
	if err != nil {
		return err
	}
	copies := &secretcopy.Reconciler{
		Writer: owned.Writer{Client: uncached, Cluster: o.Cluster}, Cache: cached, Reporter: reporter,
		Namespace: o.Namespace, Allowed: strings.Fields(strings.ReplaceAll(o.SecretNamespaces, ",", " ")), Source: users.Published,
		Pruning: detector,
	}
	listeners := &cluster.Reconciler{
		Writer: writer, Reporter: reporter, Uncached: m.GetAPIReader(),
		CASecret: o.ClusterCASecret, ClientsCASecret: o.ClientsCASecret, Pruning: detector,
	}
	return errors.Join(
		listeners.AddTo(m, o.Namespace),
		users.AddTo(ctx, m),
		copies.AddTo(m),
		m.Add(&watchdog.Watchdog{
			Reader: m.GetAPIReader(), Reporter: reporter, Namespace: o.Namespace, Stale: listeners.SetLeaseStale,
		}),
	)
}

func newManager(api *rest.Config, o Options) (manager.Manager, error) {
	scheme := runtime.NewScheme()
	if err := errors.Join(kubernetes.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)); err != nil {
		return nil, err
	}
	api = rest.CopyConfig(api)
	// client-go's 5 requests a second are too few for a thousand users. The number of workers bounds
	// the load instead.
	api.QPS, api.UserAgent = -1, owned.Operator
	objects := objectcache.Options(o.Namespace, o.Cluster)
	objects.ByObject = map[client.Object]cache.ByObject{
		&corev1.Pod{}: {Label: labels.SelectorFromSet(labels.Set{"app.kubernetes.io/component": "broker"})},
	}
	return manager.New(api, manager.Options{
		Scheme:                        scheme,
		Logger:                        o.Logger,
		Cache:                         objects,
		Client:                        client.Options{FieldOwner: owned.Operator},
		Controller:                    config.Controller{ReconciliationTimeout: reconcileTimeout, CacheSyncTimeout: cacheSyncTimeout},
		LeaderElection:                true,
		LeaderElectionID:              owned.Operator,
		LeaderElectionNamespace:       o.Namespace,
		LeaderElectionReleaseOnCancel: true,
		Metrics:                       metricsOptions(o),
		HealthProbeBindAddress:        o.HealthAddress,
	})
}

func metricsOptions(o Options) metrics.Options {
	options := metrics.Options{BindAddress: o.MetricsAddress}
	if o.MetricsHandler != nil {
		options.FilterProvider = func(*rest.Config, *http.Client) (metrics.Filter, error) {
			return func(logr.Logger, http.Handler) (http.Handler, error) { return o.MetricsHandler, nil }, nil
		}
	}
	return options
}

// cachesSynced passes on a replica that is not the leader, too. Otherwise a rolling upgrade would
// wait forever.
func cachesSynced(m manager.Manager) healthz.Checker {
	return func(r *http.Request) error {
		ctx, cancel := context.WithTimeout(r.Context(), time.Second)
		defer cancel()
		if !m.GetCache().WaitForCacheSync(ctx) {
			return errors.New("the objects of the namespace are not read yet")
		}
		return nil
	}
}
