package cluster

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/condition"
)

const resignTimeout = 5 * time.Second

// Resign waits until ctx ends, and then withdraws what only an operator keeps current. Ready changes
// from True to Unknown, because it would stay True whatever happens to the brokers. For an operator
// that is killed, the active controller does the same. Blocked and the warnings are removed, because
// they would be outdated.
func (r *Reconciler) Resign(ctx context.Context, namespace string) {
	<-ctx.Done()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), resignTimeout)
	defer cancel()
	err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
		read := &v1alpha1.KafkaCluster{}
		err := r.Uncached.Get(ctx, client.ObjectKey{Namespace: namespace, Name: r.Writer.Cluster}, read)
		if err != nil {
			return client.IgnoreNotFound(err)
		}
		changed := read.DeepCopy()
		changed.Status.Warnings = ""
		meta.RemoveStatusCondition(&changed.Status.Conditions, condition.Blocked)
		if meta.IsStatusConditionTrue(read.Status.Conditions, v1alpha1.ConditionReady) {
			meta.SetStatusCondition(&changed.Status.Conditions, metav1.Condition{
				Type: v1alpha1.ConditionReady, Status: metav1.ConditionUnknown, ObservedGeneration: read.Generation,
				Reason: v1alpha1.ReasonNoOperator, Message: "the operator has stopped; the next one updates this status",
			})
		}
		return r.Writer.Client.Status().Patch(ctx, changed, client.MergeFromWithOptions(read, client.MergeFromWithOptimisticLock{}))
	})
	if err != nil {
		log.FromContext(ctx).Error(err, "cannot mark the status of the KafkaCluster as unknown")
	}
}
