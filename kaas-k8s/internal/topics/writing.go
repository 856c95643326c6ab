package topics

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	decl "github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/readers"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

// write creates the resource of a topic that has none. Its declaration is in the assignment
// already, so a client's concurrent change of the topic shows as a difference from that.
func (r *reconciler) write(ctx context.Context, s *situation, row *assignment.Topic) error {
	former, wasLost := r.view.former(s.topic)
	o := r.newResource(s, row, former)
	if err := r.source.Create(ctx, o); err != nil {
		return err
	}
	switch {
	case wasLost && row.Guard.Protected:
		r.tell(ctx, o, corev1.EventTypeWarning, reasonWrittenBack, fmt.Sprintf("the KafkaTopic was gone, but topic %s is protected from deletion "+
			"and has a KafkaTopic again. To delete the topic, first remove the annotation %s", s.topic, v1alpha1.AnnotationDeletionProtection))
	case wasLost:
		r.tell(ctx, o, corev1.EventTypeWarning, reasonWrittenBack, fmt.Sprintf("the KafkaTopic was gone, but its deletion was not observed: "+
			"topic %s is served on, and has a KafkaTopic again. To delete the topic, delete this KafkaTopic", s.topic))
	}
	return r.view.Update(o)
}

// newResource builds the resource for a topic, from the former one if that is known.
func (r *reconciler) newResource(s *situation, row *assignment.Topic, former *v1alpha1.KafkaTopic) *v1alpha1.KafkaTopic {
	o := &v1alpha1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Name: s.objectName, Namespace: r.options.Namespace}}
	if former != nil {
		former = former.DeepCopy()
		o.Annotations, o.Spec = former.Annotations, former.Spec
		o.Labels = former.Labels
		delete(o.Annotations, TopicIDAnnotation) // these two applied to earlier data
		delete(o.Annotations, StartEmptyAnnotation)
	} else {
		o.Spec.Partitions = int32(len(row.Partitions))
	}
	resources.Label(o, r.options.Cluster)
	inheritGuard(o, row.Guard)
	if former == nil {
		o.Spec.Readers = readers.Of(row, r.options.Namespace)
	}
	o.Labels, o.Annotations = r.options.ArgoCD.metadata(o)
	if o.Spec.TopicName = s.topic; o.Name == s.topic {
		o.Spec.TopicName = ""
	}
	o.Annotations = withServed(o.Annotations, o, s)
	setSpec(o, row)
	return o
}

// follow updates a resource after a client has changed its topic.
func (r *reconciler) follow(ctx context.Context, o *v1alpha1.KafkaTopic, row *assignment.Topic) error {
	changed := o.DeepCopy()
	setSpec(changed, row)
	if err := r.patch(ctx, o, changed); err != nil {
		return err
	}
	r.tellOfClient(ctx, o, reasonChanged, fmt.Sprintf("a client has changed topic %s, and this KafkaTopic follows: %s",
		row.Name, differences(&o.Spec, &changed.Spec)))
	return nil
}

// patch writes a changed copy of a resource, unless another client has changed it since.
func (r *reconciler) patch(ctx context.Context, o, changed *v1alpha1.KafkaTopic) error {
	patch := client.MergeFromWithOptions(o, client.MergeFromWithOptimisticLock{})
	if err := r.source.Call(ctx, func(ctx context.Context) error { return r.options.Client.Patch(ctx, changed, patch) }); err != nil {
		return err
	}
	return r.view.Update(changed)
}

// remove deletes the resource of a topic that a client has deleted. The cluster must remember the
// declaration until then, or the resource would be mistaken for a new topic.
func (r *reconciler) remove(ctx context.Context, row *assignment.Topic) error {
	o, there := r.view.named(row.Declared.Name)
	uid := followed(row)
	if uid == "" && there && resources.IsWritten(o) && topicOf(o) == row.Name {
		uid = o.UID // it was written, and its content is no longer known
	}
	mine := there && o.UID == uid
	if uid != "" && (!mine || !isSuspended(o)) {
		gone := &v1alpha1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Name: row.Declared.Name, Namespace: r.options.Namespace, UID: uid}}
		err := r.source.Call(ctx, func(ctx context.Context) error {
			return r.options.Client.Delete(ctx, gone, client.Preconditions{UID: &uid})
		})
		if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
			return err
		}
		r.view.remove(gone)
		if mine && err == nil {
			r.tellOfClient(ctx, o, reasonDropped, fmt.Sprintf("a client has deleted topic %s, so this KafkaTopic is deleted", row.Name))
			if row.State == assignment.SoftDeleted {
				r.reportSoftDeleted(ctx, o, row, row.KeepFor)
			}
		}
	}
	return r.term.Undeclare(ctx, row.ID)
}

// keep takes a topic out of service whose resource was deleted.
func (r *reconciler) keep(ctx context.Context, s *situation, row *assignment.Topic) error {
	if err := r.term.Keep(ctx, row.ID, r.options.KeepDeleted); err != nil {
		return err
	}
	if r.options.KeepDeleted <= 0 {
		r.tell(ctx, s.deletion.object, corev1.EventTypeNormal, reasonDeleted, fmt.Sprintf("topic %s is deleted with its records", s.topic))
		return nil
	}
	r.reportSoftDeleted(ctx, s.deletion.object, row, r.options.KeepDeleted)
	return nil
}

// makeWay restores the data that a resource names, which replaces an empty topic. Another topic is
// soft-deleted first, and always kept for a while: asking for other data is no request to delete
// this.
func (r *reconciler) makeWay(ctx context.Context, s *situation, named *assignment.Topic) error {
	if err := r.restore(ctx, s, named); !errors.Is(err, decl.ErrRefused) {
		return err
	}
	row, keepFor := s.live, max(r.options.KeepDeleted, DefaultKeepDeleted)
	if err := r.term.Keep(ctx, row.ID, keepFor); err != nil {
		return err
	}
	r.reportSoftDeleted(ctx, s.resources[0], row, keepFor)
	return nil
}

// restore brings back a soft-deleted topic.
func (r *reconciler) restore(ctx context.Context, s *situation, row *assignment.Topic) error {
	if _, err := r.term.Restore(ctx, row.ID); err != nil {
		return err
	}
	r.tell(ctx, s.resources[0], corev1.EventTypeNormal, reasonRestored, fmt.Sprintf(
		"topic %s is served again, with its records; its retention and compaction are off until you remove its setting %s", row.Name, cleanupPaused))
	return nil
}
