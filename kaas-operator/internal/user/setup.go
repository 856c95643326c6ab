package user

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/pki"
	"github.com/kaas-rs/kaas/kaas-operator/internal/traced"
)

const (
	workers = 8
	// secretsIndex finds users by the names of the Secrets that they depend on.
	secretsIndex = "secrets"
	// batchDelay lets the changes of many users share one write of the shared Secrets.
	batchDelay = 500 * time.Millisecond
)

type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]

// retries bounds the backoff after errors, which is 17 minutes by default. A revocation may be
// waiting for the retry.
func retries() workqueue.TypedRateLimiter[reconcile.Request] {
	return workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](5*time.Millisecond, problemRetry)
}

// AddTo registers controllers for the users of each namespace, for the shared verifiers, and for the
// users' CA.
func (r *Reconciler) AddTo(ctx context.Context, m manager.Manager) error {
	var verifiers atomic.Pointer[queue] // set before the first pass, which the teams wait for
	for _, team := range r.Teams.All() {
		if err := r.addTeam(m, team, func() { (*verifiers.Load()).AddAfter(reconcile.Request{}, batchDelay) }); err != nil {
			return err
		}
	}
	usersOfSecret := func(ctx context.Context, secret client.Object) []reconcile.Request {
		if r.isClientCA(ctx, secret.GetName()) {
			return r.requests(ctx)
		}
		return r.requests(ctx, client.MatchingFields{secretsIndex: secret.GetName()})
	}
	allUsers := func(ctx context.Context, _ client.Object) []reconcile.Request { return r.requests(ctx) }
	return errors.Join(
		m.GetFieldIndexer().IndexField(ctx, &v1alpha1.KafkaUser{}, secretsIndex, r.secretsOf),
		builder.ControllerManagedBy(m).For(&v1alpha1.KafkaUser{}).WatchesRawSource(r.deletionChecks()).
			Watches(&corev1.Secret{}, handler.EnqueueRequestsFromMapFunc(usersOfSecret)).
			Watches(&v1alpha1.KafkaCluster{}, handler.EnqueueRequestsFromMapFunc(allUsers)).
			WithOptions(controller.Options{MaxConcurrentReconciles: workers, RateLimiter: retries()}).Complete(traced.Reconciler("kafkauser", r)),
		onAnySecret(m, "verifiers", r.ReconcileVerifiers, verifiers.Store),
		onAnySecret(m, "clients-ca", r.ReconcileCA, func(*queue) {}),
	)
}

// secretsOf includes the user's own Secret by name, so the removal of a foreign one is noticed.
func (r *Reconciler) secretsOf(o client.Object) []string {
	names := []string{r.secretName(o.GetName())}
	user, ok := o.(*v1alpha1.KafkaUser)
	if !ok || user.Spec.Authentication == nil {
		return names
	}
	switch a := user.Spec.Authentication; {
	case a.Password != nil:
		return append(names, a.Password.SecretKey().Name)
	case a.CertificateRef != nil:
		return append(names, a.CertificateRef.Name)
	case a.Type == v1alpha1.AuthenticationTLS:
		return append(names, cmp.Or(r.ClientsCASecret, r.caName()), pki.BundleSecret(r.caName()))
	}
	return names
}

func (r *Reconciler) requests(ctx context.Context, selection ...client.ListOption) []reconcile.Request {
	var users v1alpha1.KafkaUserList
	if err := r.Client.List(ctx, &users, selection...); err != nil {
		log.FromContext(ctx).Error(err, "cannot list the users")
	}
	requests := make([]reconcile.Request, len(users.Items))
	for i := range users.Items {
		requests[i].NamespacedName = client.ObjectKeyFromObject(&users.Items[i])
	}
	return requests
}

// onAnySecret runs a function at the start, and shortly after Secrets have changed. started gets its
// queue.
func onAnySecret(m manager.Manager, name string, run reconcile.Func, started func(*queue)) error {
	soon := func(q queue) { q.AddAfter(reconcile.Request{}, batchDelay) }
	return builder.ControllerManagedBy(m).Named(name).WithOptions(controller.Options{RateLimiter: retries()}).
		WatchesRawSource(source.Func(func(_ context.Context, q queue) error {
			started(&q)
			q.Add(reconcile.Request{})
			return nil
		})).
		Watches(&corev1.Secret{}, handler.Funcs{
			CreateFunc: func(_ context.Context, _ event.CreateEvent, q queue) { soon(q) },
			UpdateFunc: func(_ context.Context, _ event.UpdateEvent, q queue) { soon(q) },
			DeleteFunc: func(_ context.Context, _ event.DeleteEvent, q queue) { soon(q) },
		}).Complete(traced.Reconciler(name, run))
}
