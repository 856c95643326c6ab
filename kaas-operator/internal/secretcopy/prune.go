package secretcopy

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

// Prune deletes the copies in the request's namespace that no user asks for.
func (r *Reconciler) Prune(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	if request.Namespace == r.Namespace {
		return reconcile.Result{}, nil // those are the originals
	}
	var secrets corev1.SecretList
	err := r.Writer.Client.List(ctx, &secrets, client.InNamespace(request.Namespace), r.Writer.Labels())
	if err != nil && !apierrors.IsForbidden(err) { // the users that name a missing namespace report it
		return reconcile.Result{}, fmt.Errorf("list the copies in %s: %w", request.Namespace, err)
	}
	failures := make([]error, len(secrets.Items))
	for i := range secrets.Items {
		failures[i] = r.pruneCopy(ctx, &secrets.Items[i])
	}
	return requeue(pollInterval, errors.Join(failures...))
}

func (r *Reconciler) pruneCopy(ctx context.Context, secret *corev1.Secret) error {
	owner := &v1alpha1.KafkaUser{ObjectMeta: metav1.ObjectMeta{Namespace: r.Namespace, Name: owned.OwnerName(secret)}}
	if !r.Writer.Owns(owner, secret) {
		return nil
	}
	// The cache may be behind, so the API server confirms each deletion.
	for _, from := range []client.Reader{r.Cache, r.Writer.Client} {
		if wanted, err := r.isWanted(ctx, from, client.ObjectKeyFromObject(owner), secret); wanted || err != nil {
			return err
		}
	}
	return r.Writer.Delete(ctx, owner, secret)
}

func (r *Reconciler) isWanted(ctx context.Context, from client.Reader, owner client.ObjectKey, secret *corev1.Secret) (bool, error) {
	user := &v1alpha1.KafkaUser{}
	switch err := from.Get(ctx, owner, user); {
	case apierrors.IsNotFound(err) || !user.DeletionTimestamp.IsZero():
		return r.hasOriginal(ctx, from, owner, secret)
	case err != nil:
		return false, err
	}
	if v1alpha1.IsPaused(user) {
		return true, nil
	}
	if lost, err := r.Pruning.Check(ctx, user); err != nil || len(lost) > 0 {
		return true, err
	}
	source, err := r.Source(ctx, from, user)
	if errors.Is(err, ErrWithheld) {
		err = nil
	}
	return source != nil && source.Name == secret.Name && slices.Contains(user.Spec.SecretNamespaces, secret.Namespace), err
}

// hasOriginal decides for a user that is gone. Its Secret stays only if it went with the CRD.
func (r *Reconciler) hasOriginal(ctx context.Context, from client.Reader, owner client.ObjectKey, secret *corev1.Secret) (bool, error) {
	original := &corev1.Secret{}
	err := from.Get(ctx, client.ObjectKey{Namespace: owner.Namespace, Name: secret.Name}, original)
	return owned.IsManaged(original) && owned.OwnerName(original) == owner.Name, client.IgnoreNotFound(err)
}
