package users

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const conditionWarning = "Warning"

// operatorTimeout is how long a new user gets no status while it waits for the operator. That saves
// a write for each user when many are applied at once. For a user with ACLs, the operator waits for the
// brokers instead.
const operatorTimeout = 30 * time.Second

// Machine-readable reasons of conditions and events.
const (
	reasonApplied     = "Applied"
	reasonRefused     = "Refused" // by the cluster, until the resource is changed
	reasonTrouble     = "Trouble" // in the cluster; for an unknown time
	reasonForbidden   = v1alpha1.ReasonForbidden
	reasonNoOperator  = "WaitingForOperator"
	reasonNoEffect    = "NoEffect"
	reasonRevoked     = "TakenAway"
	reasonWrittenBack = "WrittenBack"
)

// outcome is the result of applying a resource.
type outcome struct {
	ready     metav1.ConditionStatus
	reason    string
	message   string
	principal string // empty: as before
	// nameless clears status.username, without which the operator issues a restricted user no
	// certificate.
	nameless bool
}

func refused(message string) outcome {
	return outcome{ready: metav1.ConditionFalse, reason: reasonRefused, message: message}
}

func forbidden(message string) outcome {
	return outcome{ready: metav1.ConditionFalse, reason: reasonForbidden, message: message}
}

func paused() outcome {
	return outcome{
		ready: metav1.ConditionUnknown, reason: v1alpha1.ConditionPaused,
		message: "changes are not applied until the annotation pause-reconciliation is removed; deleting the KafkaUser still revokes it",
	}
}

func delayed(err error) outcome {
	return outcome{
		ready: metav1.ConditionUnknown, reason: reasonTrouble,
		message: fmt.Sprintf("the user is not as declared yet, kaas keeps retrying: %v", err),
	}
}

// showApplied writes the status of a user for which the cluster has done its part. The user is
// ready when the operator has done its part, too.
func (r *reconciler) showApplied(ctx context.Context, o *v1alpha1.KafkaUser, principal string) error {
	became := outcome{ready: metav1.ConditionTrue, reason: reasonApplied, principal: principal}
	operator := meta.FindStatusCondition(o.Status.Conditions, v1alpha1.ConditionCredentialsReady)
	if operator != nil && operator.Status == metav1.ConditionTrue && operator.ObservedGeneration == o.Generation &&
		len(o.Spec.SecretNamespaces) > 0 { // the operator's next step
		operator = meta.FindStatusCondition(o.Status.Conditions, v1alpha1.ConditionSecretCopied)
	}
	remaining := operatorTimeout - time.Since(o.CreationTimestamp.Time)
	switch {
	case !r.options.Operator || !o.Spec.Authentication.NeedsOperator():
	case len(o.Status.Conditions) == 0 && remaining > 0 && o.Spec.Authorization == nil:
		r.queue.AddAfter(o.Name, remaining)
		return nil
	case operator == nil || operator.ObservedGeneration != o.Generation:
		became.ready, became.reason = metav1.ConditionUnknown, reasonNoOperator
		became.message = "ACLs and quotas are applied, but the operator has not checked the credentials yet; " +
			"if this lasts, look at the Deployment " + r.options.Cluster + "-operator"
	case operator.Status != metav1.ConditionTrue:
		became.ready, became.reason, became.message = operator.Status, operator.Reason, operator.Message
	}
	return r.show(ctx, o, became)
}

// show writes the status of a resource, if it has changed.
func (r *reconciler) show(ctx context.Context, o *v1alpha1.KafkaUser, became outcome) error {
	changed := o.DeepCopy()
	status := &changed.Status
	status.AppliedPasswordRevision = r.term.PasswordRevision(o.Name)
	if became.reason == v1alpha1.ConditionPaused { // nothing has looked at this generation
		meta.SetStatusCondition(&status.Conditions, metav1.Condition{
			Type: v1alpha1.ConditionPaused, Status: metav1.ConditionTrue, Reason: became.reason, ObservedGeneration: o.Generation,
		})
	} else {
		status.ObservedGeneration = o.Generation
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionPaused)
	}
	if became.principal != "" || became.nameless {
		status.Username = strings.TrimPrefix(became.principal, "User:")
	}
	if r.withholds(&o.Spec) {
		status.Username = "" // without it, the operator gives a user with ACLs no Secret
	}
	meta.SetStatusCondition(&status.Conditions, metav1.Condition{
		Type: v1alpha1.ConditionReady, Status: became.ready, Reason: became.reason, Message: became.message, ObservedGeneration: o.Generation,
	})
	if text := r.warning(o); text != "" {
		meta.SetStatusCondition(&status.Conditions, metav1.Condition{
			Type: conditionWarning, Status: metav1.ConditionTrue, Reason: reasonNoEffect, Message: text, ObservedGeneration: o.Generation,
		})
	} else {
		meta.RemoveStatusCondition(&status.Conditions, conditionWarning)
	}
	if reflect.DeepEqual(o.Status, changed.Status) {
		return nil
	}
	patch := client.MergeFromWithOptions(o, client.MergeFromWithOptimisticLock{})
	if err := r.source.Call(ctx, func(ctx context.Context) error { return r.options.Client.Status().Patch(ctx, changed, patch) }); err != nil {
		return fmt.Errorf("write status: %w", err)
	}
	// The operator writes the events for its own reasons.
	if slices.Contains([]string{reasonRefused, reasonForbidden, v1alpha1.ReasonACLsNotEnforced}, became.reason) {
		r.source.Tell(ctx, o, corev1.EventTypeWarning, became.reason, became.message)
	}
	before := meta.FindStatusCondition(o.Status.Conditions, conditionWarning)
	if text := aclWarning(o); text != "" && (before == nil || !strings.Contains(before.Message, text)) {
		r.source.Tell(ctx, o, corev1.EventTypeWarning, reasonNoEffect, text)
	}
	return r.view.Update(changed)
}

// warning tells an author which parts of a resource do nothing.
func (r *reconciler) warning(o *v1alpha1.KafkaUser) string {
	var texts []string
	if a := o.Spec.Authentication; a.NeedsOperator() && !r.options.Operator {
		instead := "use a certificate that the listener trusts"
		if a.HasPassword() {
			instead = fmt.Sprintf("set the password with `kaas users add %s`", o.Name)
		}
		texts = append(texts, "spec.authentication has no effect: set operator.enabled in the chart, or "+instead+".")
	}
	if v1alpha1.IsUnmanaged(o) {
		texts = append(texts, "The annotation managed has no effect on a KafkaUser: use "+v1alpha1.AnnotationPause+".")
	}
	if text := aclWarning(o); text != "" {
		texts = append(texts, text)
	}
	return strings.Join(texts, " ")
}
