package user

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/objectcache"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
	"github.com/kaas-rs/kaas/kaas-operator/internal/pki"
	"github.com/kaas-rs/kaas/kaas-operator/internal/traced"
)

const teamWorkers = 4

// ForTeam returns the Reconciler of a team's namespace. c reads that namespace's users and Secrets.
// Call it for each team before any Reconciler is used.
func (r *Reconciler) ForTeam(team *teams.Team, c client.Client) *Reconciler {
	t := *r
	// A team can forge the status that approves a restricted user, so only its spec decides.
	t.home, t.members, t.Namespace, t.Client, t.Restricted = r, nil, team.Namespace, c, false
	t.verifiers = newTeamVerifiers(len(r.Teams.All()))
	r.members = append(r.members, &t)
	return &t
}

// beside returns the Reconciler of the brokers' namespace, which has the KafkaCluster and the CAs.
func (r *Reconciler) beside() *Reconciler { return cmp.Or(r.home, r) }

// addTeam gives a team its own cache, queue and workers. The manager does not wait for that cache,
// because a missing namespace would keep it from starting.
func (r *Reconciler) addTeam(m manager.Manager, team *teams.Team, verifiersChanged func()) error {
	options := objectcache.Options(team.Namespace, r.Cluster)
	options.HTTPClient, options.Scheme, options.Mapper = m.GetHTTPClient(), m.GetScheme(), m.GetRESTMapper()
	objects, err := cache.New(m.GetConfig(), options)
	if err != nil {
		return err
	}
	c, err := client.New(m.GetConfig(), client.Options{
		HTTPClient: m.GetHTTPClient(), Scheme: m.GetScheme(), Mapper: m.GetRESTMapper(), FieldOwner: owned.Operator,
		Cache: &client.CacheOptions{Reader: objects, DisableFor: []client.Object{&corev1.Secret{}}},
	})
	if err != nil {
		return err
	}
	t := r.ForTeam(team, c)
	t.verifiers.changed = verifiersChanged
	users, err := controller.NewUnmanaged("team-kafkauser", controller.Options{
		Reconciler: traced.Reconciler("team-kafkauser", t), Logger: m.GetLogger().WithValues("team", team.Namespace),
		MaxConcurrentReconciles: teamWorkers, RateLimiter: retries(), ReconciliationTimeout: m.GetControllerOptions().ReconciliationTimeout,
		SkipNameValidation: new(true), CacheSyncTimeout: math.MaxInt64 / 2,
	})
	if err != nil {
		return err
	}
	for _, changes := range t.teamSources(objects, m.GetCache()) {
		err = errors.Join(err, users.Watch(changes))
	}
	return errors.Join(err, m.Add(manager.RunnableFunc(func(ctx context.Context) error {
		if err := objects.IndexField(ctx, &v1alpha1.KafkaUser{}, secretsIndex, t.secretsOf); err != nil {
			return fmt.Errorf("index the users of %s: %w", team.Namespace, err)
		}
		select {
		case <-t.verifiers.adopted:
		case <-ctx.Done():
			return nil
		}
		var caching sync.WaitGroup
		defer caching.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		caching.Go(func() { _ = objects.Start(ctx) }) // it fails only when started twice
		return users.Start(ctx)
	})))
}

// teamSources lists the changes that concern the users of a team.
func (r *Reconciler) teamSources(own, home cache.Cache) []source.Source {
	secret := &metav1.PartialObjectMetadata{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"}}
	usersOfSecret := func(ctx context.Context, o client.Object) []reconcile.Request {
		return r.requests(ctx, client.MatchingFields{secretsIndex: o.GetName()})
	}
	allUsers := func(ctx context.Context, _ client.Object) []reconcile.Request { return r.requests(ctx) }
	usersOfCA := func(ctx context.Context, o client.Object) []reconcile.Request {
		if name := o.GetName(); slices.Contains([]string{r.ClientsCASecret, r.caName(), pki.BundleSecret(r.caName())}, name) || r.home.isClientCA(ctx, name) {
			return r.requests(ctx)
		}
		return nil
	}
	// Each new topic changes the cluster's status, and must not cost a read of every team's Secrets.
	listenersChanged := predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		before, _ := e.ObjectOld.(*v1alpha1.KafkaCluster)
		now, _ := e.ObjectNew.(*v1alpha1.KafkaCluster)
		return before.Generation != now.Generation || !reflect.DeepEqual(before.Status.Listeners, now.Status.Listeners)
	}}
	return []source.Source{
		r.deletionChecks(),
		source.Kind[client.Object](own, &v1alpha1.KafkaUser{}, &handler.EnqueueRequestForObject{}),
		source.Kind[client.Object](own, secret, handler.EnqueueRequestsFromMapFunc(usersOfSecret)),
		source.Kind[client.Object](home, &corev1.Secret{}, handler.EnqueueRequestsFromMapFunc(usersOfCA)),
		source.Kind[client.Object](home, &v1alpha1.KafkaCluster{}, handler.EnqueueRequestsFromMapFunc(allUsers), listenersChanged),
		source.Func(func(_ context.Context, q queue) error { // users that were deleted while no operator ran
			for name := range r.verifiers.all() {
				q.Add(reconcile.Request{NamespacedName: client.ObjectKey{Namespace: r.Namespace, Name: name}})
			}
			return nil
		}),
	}
}
