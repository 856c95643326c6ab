package topics

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/readers"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

// isSuspended reports whether a resource is to have no effect on its topic for now.
func isSuspended(o *v1alpha1.KafkaTopic) bool { return v1alpha1.IsUnmanaged(o) || v1alpha1.IsPaused(o) }

// isAuthored reports whether a resource comes from a manifest. That includes one that kaas wrote
// for a client's topic, once a user has applied a manifest over it, although its origin label
// stays.
func isAuthored(o *v1alpha1.KafkaTopic) bool {
	return !resources.IsWritten(o) || o.Annotations[corev1.LastAppliedConfigAnnotation] != "" ||
		slices.ContainsFunc(o.ManagedFields, func(m metav1.ManagedFieldsEntry) bool {
			return m.Operation == metav1.ManagedFieldsOperationApply && m.Subresource == ""
		})
}

// guardOf is the guard that the resources of a topic ask for. The first one has the topic, but any
// of them can protect it, or make it a declared topic, whose records outlast a client's deletion.
// The guard is stored with the topic, so it also holds while the API server is unavailable.
func (s *situation) guardOf(all []*v1alpha1.KafkaTopic) assignment.Guard {
	owner := all[0]
	guard := assignment.Guard{Detached: isSuspended(owner), Readers: readers.Encode(owner.Namespace, owner.Spec.Readers)}
	guard.Locked = s.gitWins && isAuthored(owner) && !guard.Detached
	if slices.ContainsFunc(all, func(o *v1alpha1.KafkaTopic) bool { return isAuthored(o) && !v1alpha1.IsUnmanaged(o) }) {
		guard.KeepFor = s.keepDeleted
	}
	if i := slices.IndexFunc(all, func(o *v1alpha1.KafkaTopic) bool { return v1alpha1.IsProtected(o) }); i >= 0 {
		guard.Protected, owner = true, all[i]
	}
	if guard.Locked || guard.Protected {
		guard.Owner = fmt.Sprintf("%s %s/%s", v1alpha1.KindKafkaTopic, owner.Namespace, owner.Name)
	}
	return guard
}

// inheritGuard makes a resource that is written again ask for the guard that its topic has.
func inheritGuard(o *v1alpha1.KafkaTopic, guard assignment.Guard) {
	if guard.Protected {
		metav1.SetMetaDataAnnotation(&o.ObjectMeta, v1alpha1.AnnotationDeletionProtection, "true")
	}
	if guard.Detached && !isSuspended(o) {
		metav1.SetMetaDataAnnotation(&o.ObjectMeta, v1alpha1.AnnotationManaged, "false")
	}
	if guard.Locked || guard.KeepFor > 0 {
		delete(o.Labels, resources.OriginLabel)
	}
}

// spare keeps a protected topic whose resource was deleted. The resource then counts as lost.
func (r *reconciler) spare(ctx context.Context, s *situation) {
	r.view.recordVerdict([]*deletion{s.deletion}, false)
	r.tell(ctx, s.deletion.object, corev1.EventTypeWarning, reasonProtected, fmt.Sprintf("topic %s is protected from deletion, "+
		"so it stays and keeps a KafkaTopic. To delete it, first remove the annotation %s", s.topic, v1alpha1.AnnotationDeletionProtection))
}

// release leaves a topic to clients: its unmanaged or paused resource is gone.
func (r *reconciler) release(ctx context.Context, row *assignment.Topic) error {
	if err := r.term.Undeclare(ctx, row.ID); err != nil {
		return err
	}
	r.tell(ctx, r.declaring(row), corev1.EventTypeNormal, reasonReleased,
		fmt.Sprintf("the KafkaTopic was unmanaged or paused, so topic %s stays, without a KafkaTopic", row.Name))
	return nil
}

// declaring names the resource that a topic follows, which may be gone.
func (r *reconciler) declaring(row *assignment.Topic) *v1alpha1.KafkaTopic {
	return &v1alpha1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Name: row.Declared.Name, Namespace: r.options.Namespace, UID: followed(row)}}
}
