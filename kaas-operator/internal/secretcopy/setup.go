package secretcopy

import (
	"context"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
	"github.com/kaas-rs/kaas/kaas-operator/internal/traced"
)

const (
	workers = 4
	// pruneDelay lets the changes of many users share one list of each namespace.
	pruneDelay = time.Second
)

type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]

// AddTo registers the controllers of Reconcile and Prune.
func (r *Reconciler) AddTo(m manager.Manager) error {
	pruneAll := func(q queue) {
		for _, namespace := range r.Allowed {
			q.AddAfter(reconcile.Request{NamespacedName: client.ObjectKey{Namespace: namespace}}, pruneDelay)
		}
	}
	return errors.Join(
		newController(m, "secret-copies").For(&v1alpha1.KafkaUser{}).
			Watches(&corev1.Secret{}, handler.EnqueueRequestsFromMapFunc(ownerOf)).
			Complete(traced.Reconciler("secret-copies", r)),
		newController(m, "secret-pruning").
			WatchesRawSource(source.Func(func(_ context.Context, q queue) error {
				pruneAll(q)
				return nil
			})).
			Watches(&corev1.Secret{}, handler.Funcs{
				DeleteFunc: func(_ context.Context, _ event.DeleteEvent, q queue) { pruneAll(q) },
			}).
			Watches(&v1alpha1.KafkaUser{}, handler.Funcs{
				UpdateFunc: func(_ context.Context, _ event.UpdateEvent, q queue) { pruneAll(q) },
				DeleteFunc: func(_ context.Context, _ event.DeleteEvent, q queue) { pruneAll(q) },
			}).Complete(traced.Reconciler("secret-pruning", reconcile.Func(r.Prune))),
	)
}

func ownerOf(_ context.Context, secret client.Object) []reconcile.Request {
	if !owned.IsManaged(secret) {
		return nil
	}
	return []reconcile.Request{{NamespacedName: client.ObjectKey{Namespace: secret.GetNamespace(), Name: owned.OwnerName(secret)}}}
}

func newController(m manager.Manager, name string) *builder.Builder {
	return builder.ControllerManagedBy(m).Named(name).WithOptions(controller.Options{
		MaxConcurrentReconciles: workers,
		RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](retryStale, pollInterval),
	})
}
