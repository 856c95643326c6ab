package user

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

// deletionRecheck is for a Secret that was not in the cache yet when its user was deleted.
const deletionRecheck = 10 * time.Minute

// deletionChecks is the source of the request without a name, for which Reconcile calls
// checkDeletions: at the start, and whenever a user has gone.
func (r *Reconciler) deletionChecks() source.Source {
	return source.Func(func(_ context.Context, q queue) error {
		r.queue = q
		r.requestDeletionCheck()
		return nil
	})
}

func (r *Reconciler) requestDeletionCheck() {
	if r.queue != nil {
		r.queue.Add(reconcile.Request{})
	}
}

// checkDeletions deletes the Secrets of deleted users, unless their CRD is deleted too. A watch shows
// both alike. These invariants hold:
//
//   - A Secret is deleted only if the CRD has outlived its user, and the API server confirms that the
//     user is gone.
//   - Once the CRD is seen to go, all Secrets are unbound, because it may return before their users'
//     deletions are seen.
//   - Nothing else replaces a predecessor's Secret, so a new user of that name waits for this decision.
func (r *Reconciler) checkDeletions(ctx context.Context) error {
	var list corev1.SecretList
	if err := r.Client.List(ctx, &list, client.InNamespace(r.Namespace), r.Labels()); err != nil {
		return fmt.Errorf("list the users' Secrets: %w", err)
	}
	bound := slices.DeleteFunc(list.Items, func(secret corev1.Secret) bool {
		return !r.Owns(r.userOf(&secret), &secret) || boundUser(&secret) == ""
	})
	var orphans []*corev1.Secret
	for i := range bound {
		orphaned, err := r.isOrphan(ctx, r.Client, &bound[i])
		if err != nil {
			return err
		}
		if orphaned {
			orphans = append(orphans, &bound[i])
		}
	}
	if len(orphans) == 0 {
		return r.updateBindings(ctx, bound, bind)
	}
	stays, err := r.CRDStays(ctx)
	if err != nil {
		return fmt.Errorf("check the CRD of KafkaUser: %w", err)
	}
	if !stays {
		return r.updateBindings(ctx, bound, unbind)
	}
	for _, secret := range orphans {
		err = errors.Join(err, r.deleteOrphan(ctx, secret))
	}
	return errors.Join(err, r.updateBindings(ctx, bound, bind))
}

// userOf returns a KafkaUser with only the name that a Secret claims for its owner.
func (r *Reconciler) userOf(secret *corev1.Secret) *v1alpha1.KafkaUser {
	return &v1alpha1.KafkaUser{ObjectMeta: metav1.ObjectMeta{Namespace: r.Namespace, Name: owned.OwnerName(secret)}}
}

func (r *Reconciler) isOrphan(ctx context.Context, from client.Reader, secret *corev1.Secret) (bool, error) {
	user := r.userOf(secret)
	if err := from.Get(ctx, client.ObjectKeyFromObject(user), user); client.IgnoreNotFound(err) != nil {
		return false, err
	}
	return user.UID != boundUser(secret) || !user.DeletionTimestamp.IsZero(), nil
}

func (r *Reconciler) deleteOrphan(ctx context.Context, secret *corev1.Secret) error {
	if orphaned, err := r.isOrphan(ctx, r.Uncached, secret); !orphaned {
		return err
	}
	return r.Delete(ctx, r.userOf(secret), secret)
}

// updateBindings writes the Secrets that change alters. It retries a conflict at once, because the
// next check may find the CRD again.
func (r *Reconciler) updateBindings(ctx context.Context, secrets []corev1.Secret, change func(*corev1.Secret, types.UID)) (failures error) {
	for i := range secrets {
		user := boundUser(&secrets[i])
		changed := secrets[i].DeepCopy()
		change(changed, user)
		if equality.Semantic.DeepEqual(changed.ObjectMeta, secrets[i].ObjectMeta) {
			continue
		}
		err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
			current := r.emptySecret(changed.Name)
			if err := r.Uncached.Get(ctx, client.ObjectKeyFromObject(current), current); err != nil || boundUser(current) != user {
				return err
			}
			change(current, user)
			return r.Client.Update(ctx, current)
		})
		failures = errors.Join(failures, client.IgnoreNotFound(err))
	}
	return failures
}
