package secretcopy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/condition"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

// Reasons of the condition SecretCopied. docs/kubernetes/users.md explains each.
const (
	reasonCopied      = "Copied"
	reasonNotAllowed  = "NamespaceNotAllowed"
	reasonUnavailable = "NamespaceUnavailable"
	reasonForeign     = "ForeignSecret"
	reasonWithheld    = "PasswordNotCopyable"
	reasonFailed      = "CopyFailed"
)

const (
	pollInterval = time.Minute
	retryFailed  = 10 * time.Second
	retryStale   = 200 * time.Millisecond
	// copyTimeout keeps a slow admission webhook in one namespace from blocking the user's others.
	copyTimeout = 10 * time.Second
)

// ErrWithheld means that a user's password must stay in its namespace. Existing copies stay as they
// are, because their applications still need them.
var ErrWithheld = errors.New("the password must not be copied")

var errNotAllowed = errors.New("it is not in the chart's users.secretNamespaces; add it there")

// Reconciler copies the Secrets of the users in one namespace.
type Reconciler struct {
	// Writer has a client without a cache.
	Writer owned.Writer
	// Cache has the users and Secrets of Namespace.
	Cache     client.Reader
	Reporter  condition.Reporter
	Namespace string
	// Allowed are the namespaces that users may name.
	Allowed []string
	// Source returns what is copied for a user, or nil. With ErrWithheld, it has no data.
	Source func(context.Context, client.Reader, *v1alpha1.KafkaUser) (*corev1.Secret, error)
	// Pruning finds the fields that an older CRD drops. May be nil.
	Pruning *pruning.Detector
}

// Reconcile brings the copies of one user's Secret up to date.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	user := &v1alpha1.KafkaUser{}
	err := r.Cache.Get(ctx, request.NamespacedName, user)
	if err != nil || !user.DeletionTimestamp.IsZero() || v1alpha1.IsPaused(user) {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	switch lost, err := r.Pruning.Check(ctx, user); {
	case err != nil || lost.Has("template"):
		return requeue(pruning.Recheck, err)
	case len(lost) > 0:
		return requeue(pruning.Recheck, r.updateExisting(ctx, user))
	}
	var source *corev1.Secret
	var withheld error
	if len(user.Spec.SecretNamespaces) > 0 {
		if source, withheld = r.Source(ctx, r.Cache, user); withheld != nil && !errors.Is(withheld, ErrWithheld) {
			return reconcile.Result{}, withheld
		}
	}
	changed := user.DeepCopy()
	conditions := &changed.Status.Conditions
	if source == nil { // CredentialsReady explains a missing Secret
		meta.RemoveStatusCondition(conditions, v1alpha1.ConditionSecretCopied)
		return requeue(0, r.Reporter.Report(ctx, user, changed, conditions))
	}
	copied, err := r.copyAll(ctx, user, source, withheld)
	if err == nil {
		err = r.Reporter.Report(ctx, user, changed, conditions, copied)
	}
	if copied.Status == metav1.ConditionFalse {
		return requeue(retryFailed, err)
	}
	return requeue(pollInterval, err)
}

// updateExisting keeps the copies of a user that has lost fields current, so that they follow a
// rotation. It writes no status, which would erase those fields.
func (r *Reconciler) updateExisting(ctx context.Context, user *v1alpha1.KafkaUser) error {
	source, err := r.Source(ctx, r.Cache, user)
	if errors.Is(err, ErrWithheld) {
		return nil
	}
	if source == nil || err != nil {
		return err
	}
	for _, namespace := range r.Allowed {
		secret := &corev1.Secret{}
		if r.Writer.Client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: source.Name}, secret) == nil && r.Writer.Owns(user, secret) {
			err = errors.Join(err, r.copyTo(ctx, namespace, user, source, nil))
		}
	}
	return err
}

// copyAll continues after a namespace has failed. The condition has the first failure's reason.
func (r *Reconciler) copyAll(ctx context.Context, user *v1alpha1.KafkaUser, source *corev1.Secret, withheld error) (_ metav1.Condition, err error) {
	var reasons, messages []string
	for _, namespace := range user.Spec.SecretNamespaces {
		switch failure := r.copyTo(ctx, namespace, user, source, withheld); {
		case owned.IsStale(failure):
			err = failure
		case failure != nil:
			reason, message := explain(failure)
			reasons = append(reasons, reason)
			messages = append(messages, fmt.Sprintf("cannot copy the Secret to the namespace %s: %.380s", namespace, message))
		}
	}
	if len(reasons) > 0 {
		return condition.False(v1alpha1.ConditionSecretCopied, reasons[0], strings.Join(messages, " | ")), err
	}
	message := "the Secret " + source.Name + " is current in " + strings.Join(user.Spec.SecretNamespaces, ", ")
	return condition.True(v1alpha1.ConditionSecretCopied, reasonCopied, message), err
}

func (r *Reconciler) copyTo(ctx context.Context, namespace string, user *v1alpha1.KafkaUser, source *corev1.Secret, withheld error) error {
	if namespace == r.Namespace {
		return nil // the original is there
	}
	if !slices.Contains(r.Allowed, namespace) {
		return errNotAllowed
	}
	if withheld != nil {
		return withheld
	}
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: source.Name}}
	return r.Writer.Apply(ctx, user, secret, func() error {
		template := user.Spec.Template.Secret.Metadata
		owned.SetMetadata(secret, template.Labels, template.Annotations)
		if maps.EqualFunc(secret.Data, source.Data, bytes.Equal) {
			return nil
		}
		secret.Data = maps.Clone(source.Data)
		// An outdated cache would restore an old password, or give a new one to a removed namespace.
		return errors.Join(
			owned.CheckCurrent(ctx, r.Writer.Client, source, &corev1.Secret{}),
			owned.CheckCurrent(ctx, r.Writer.Client, user, &v1alpha1.KafkaUser{}),
		)
	})
}

func explain(err error) (reason, message string) {
	switch {
	case errors.Is(err, errNotAllowed):
		return reasonNotAllowed, err.Error()
	case errors.Is(err, ErrWithheld):
		return reasonWithheld, err.Error()
	case errors.Is(err, owned.ErrForeign):
		return reasonForeign, "it has a Secret of that name which is not this user's copy; delete that Secret, or rename the user"
	case apierrors.IsForbidden(err) || apierrors.IsNotFound(err): // a missing namespace has no Role either
		return reasonUnavailable, "it is missing, is being deleted or refuses the operator; if you create it, run helm upgrade to add the Role: " + err.Error()
	}
	return reasonFailed, err.Error()
}

func requeue(after time.Duration, err error) (reconcile.Result, error) {
	switch {
	case owned.IsStale(err):
		return reconcile.Result{RequeueAfter: retryStale}, nil
	case err != nil:
		return reconcile.Result{}, err
	}
	return reconcile.Result{RequeueAfter: after}, nil
}
