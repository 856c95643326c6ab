// Package condition writes the status of resources, with one event for each transition.
package condition

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// The types of the conditions that are warnings while they hold.
const (
	Blocked    = "Blocked"
	CAExpiring = "CAExpiring"
	CAChanging = "CAChanging"
)

// True returns a condition that holds.
func True(conditionType, reason, message string) metav1.Condition {
	return metav1.Condition{Type: conditionType, Status: metav1.ConditionTrue, Reason: reason, Message: message}
}

// False returns a condition that does not hold. Its message says what to do.
func False(conditionType, reason, message string) metav1.Condition {
	return metav1.Condition{Type: conditionType, Status: metav1.ConditionFalse, Reason: reason, Message: message}
}

// Reporter writes statuses and events.
type Reporter struct {
	Client client.Client
	Events events.EventRecorder
}

// Report sets conditions in list, which points into changed, a copy of read. It writes the status
// if the two differ in anything. The write fails with a conflict if read is out of date.
//
// A condition whose status or reason has changed gets an event. The event follows the write, so a
// crash can lose an event but never repeats one.
func (r Reporter) Report(
	ctx context.Context, read, changed client.Object, list *[]metav1.Condition, conditions ...metav1.Condition,
) error {
	var transitions []metav1.Condition
	for _, c := range conditions {
		if old := meta.FindStatusCondition(*list, c.Type); old == nil || old.Status != c.Status || old.Reason != c.Reason {
			transitions = append(transitions, c)
		}
		c.ObservedGeneration = read.GetGeneration()
		meta.SetStatusCondition(list, c)
	}
	// equality.Semantic would panic at the unexported fields in a topic's configuration.
	if difference, err := client.MergeFrom(read).Data(changed); err == nil && string(difference) == "{}" {
		return nil
	}
	patch := client.MergeFromWithOptions(read, client.MergeFromWithOptimisticLock{})
	if err := r.Client.Status().Patch(ctx, changed, patch); err != nil {
		return client.IgnoreNotFound(fmt.Errorf("write the status of %s: %w", read.GetName(), err))
	}
	for _, c := range transitions {
		severity := corev1.EventTypeWarning
		if c.Status == metav1.ConditionTrue && !isWarning(c.Type) {
			severity = corev1.EventTypeNormal
		}
		// The API server refuses an event whose note is longer than 1 KiB.
		r.Events.Eventf(changed, nil, severity, c.Reason, c.Type, "%.900s", c.Message)
	}
	return nil
}

func isWarning(conditionType string) bool {
	switch conditionType {
	case Blocked, CAExpiring, CAChanging, v1alpha1.ConditionBackupFailed:
		return true
	}
	return false
}
