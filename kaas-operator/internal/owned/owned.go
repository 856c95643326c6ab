// Package owned writes the Kubernetes objects that belong to the operator, and never any other.
//
// An object belongs to the operator if it has the operator's labels and names its owner in an
// annotation. The owner reference does not decide that: tools that restore a backup remove it.
// An object in another namespace than its owner has no owner reference, because Kubernetes forbids
// that, and its annotation includes the owner's namespace.
package owned

import (
	"context"
	"errors"
	"fmt"
	"path"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
)

// Operator is the operator's name in labels, events and managed fields, and that of its Lease.
const Operator = "kaas-operator"

const (
	managedByLabel  = "app.kubernetes.io/managed-by"
	clusterLabel    = "kaas.rs/cluster"
	ownerAnnotation = "kaas.rs/owner"
)

// ErrForeign means that an object of the wanted name exists and belongs to another controller.
var ErrForeign = errors.New("an object of this name has another owner")

// ErrStale means that a cache was behind the API server.
var ErrStale = errors.New("the cache is out of date")

// CheckCurrent returns ErrStale if the API server has another version of a cached object, or none.
// It reads into empty, a new object of the same kind.
func CheckCurrent(ctx context.Context, uncached client.Reader, cached, empty client.Object) error {
	if err := uncached.Get(ctx, client.ObjectKeyFromObject(cached), empty); client.IgnoreNotFound(err) != nil {
		return err
	}
	if empty.GetResourceVersion() != cached.GetResourceVersion() {
		return ErrStale
	}
	return nil
}

// Writer writes the objects of one cluster. In all methods the owner may be nil: such an object
// outlives the release.
type Writer struct {
	Client  client.Client
	Cluster string
}

// Labels are on every object that the Writer writes.
func (w Writer) Labels() client.MatchingLabels {
	return client.MatchingLabels{managedByLabel: Operator, clusterLabel: w.Cluster}
}

// Apply reads the object of o's name and namespace into o, calls mutate, and creates or updates
// the object if anything differs. The error wraps ErrForeign, mutate's error or the API server's.
func (w Writer) Apply(ctx context.Context, owner, o client.Object, mutate func() error) error {
	return w.ApplyUnreferenced(ctx, owner, o, func() error {
		if err := mutate(); err != nil || owner == nil || owner.GetNamespace() != o.GetNamespace() {
			return err
		}
		// Blocking the owner's deletion would need permissions on its finalizers on OpenShift.
		return controllerutil.SetControllerReference(owner, o, w.Client.Scheme(),
			controllerutil.WithBlockOwnerDeletion(false))
	})
}

// ApplyUnreferenced is Apply without an owner reference, so Kubernetes does not delete o with its owner.
func (w Writer) ApplyUnreferenced(ctx context.Context, owner, o client.Object, mutate func() error) error {
	result, err := controllerutil.CreateOrUpdate(ctx, w.Client, o, func() error {
		if o.GetResourceVersion() != "" && !w.Owns(owner, o) {
			return ErrForeign
		}
		if err := mutate(); err != nil {
			return err
		}
		o.SetLabels(labels.Merge(o.GetLabels(), labels.Set(w.Labels())))
		o.SetAnnotations(labels.Merge(o.GetAnnotations(), labels.Set{ownerAnnotation: w.describeOwner(owner, o)}))
		return nil
	})
	if err != nil {
		return fmt.Errorf("write %s: %w", w.describe(o), err)
	}
	if result != controllerutil.OperationResultNone {
		log.FromContext(ctx).Info("wrote an object", "object", w.describe(o), "result", string(result))
	}
	return nil
}

// Delete deletes an object that was read, unless it is foreign or has changed since.
func (w Writer) Delete(ctx context.Context, owner, o client.Object) error {
	if !w.Owns(owner, o) {
		return nil
	}
	unchanged := client.Preconditions{ResourceVersion: new(o.GetResourceVersion())}
	if err := client.IgnoreNotFound(w.Client.Delete(ctx, o, unchanged)); err != nil {
		return fmt.Errorf("delete %s: %w", w.describe(o), err)
	}
	return nil
}

// Owns reports whether the operator has written o for an owner of this kind and name.
func (w Writer) Owns(owner, o client.Object) bool {
	return IsManaged(o) && o.GetAnnotations()[ownerAnnotation] == w.describeOwner(owner, o)
}

// OwnerName returns the name of the owner that o's annotation claims. Owns checks the rest.
func OwnerName(o client.Object) string { return path.Base(o.GetAnnotations()[ownerAnnotation]) }

// IsManaged reports whether the operator has written o, for any owner.
func IsManaged(o client.Object) bool { return o.GetLabels()[managedByLabel] == Operator }

func (w Writer) describeOwner(owner, o client.Object) string {
	if owner != nil && owner.GetNamespace() != o.GetNamespace() {
		return owner.GetNamespace() + "/" + w.describe(owner)
	}
	return w.describe(owner)
}

// describe returns Kind/name.
func (w Writer) describe(o client.Object) string {
	if o == nil {
		return "none"
	}
	kind, _ := w.Client.GroupVersionKindFor(o) // a type without a kind fails at its first read
	return kind.Kind + "/" + o.GetName()
}

// IsStale reports whether a write failed because the cache was behind. That is no fault: the
// reconciler tries again and does not report it.
func IsStale(err error) bool {
	return errors.Is(err, ErrStale) || errors.Is(err, pruning.ErrChanged) || apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err)
}
