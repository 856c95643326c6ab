package user

import (
	"context"
	"errors"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// errWithheld means that a user waits for the brokers, and that there is nothing to report.
var errWithheld = errors.New("the credentials are withheld")

// awaitsEnforcement reports whether a user with ACLs must not get a Secret yet. Credentials without
// their ACLs would allow everything, and only the brokers know whether they enforce ACLs. A user that
// has its Secret keeps it while the brokers examine a change. Its password stays after their refusal
// too, because they do not accept it meanwhile.
func (r *Reconciler) awaitsEnforcement(ctx context.Context, user *v1alpha1.KafkaUser) (bool, error) {
	a := user.Spec.Authentication
	if user.Spec.Authorization == nil || !a.NeedsOperator() || a.CertificateRef != nil || isApproved(user) {
		return false, nil
	}
	if !a.HasPassword() && isUnenforced(user) {
		return true, r.deleteSecret(ctx, user)
	}
	secret := r.emptySecret(r.secretName(user.Name))
	if err := r.Uncached.Get(ctx, client.ObjectKeyFromObject(secret), secret); err != nil {
		return true, client.IgnoreNotFound(err)
	}
	return !r.Owns(user, secret) || isOfPredecessor(secret, user), nil
}

// isUnenforced reports whether the brokers have refused credentials for the present spec.
func isUnenforced(user *v1alpha1.KafkaUser) bool {
	ready := meta.FindStatusCondition(user.Status.Conditions, v1alpha1.ConditionReady)
	return ready != nil && ready.ObservedGeneration == user.Generation && ready.Reason == v1alpha1.ReasonACLsNotEnforced
}

// withhold leaves the status to the brokers, which give the reason. Only a deleted Secret needs an
// outcome, whose empty revision revokes the password.
func withhold(user *v1alpha1.KafkaUser) (outcome, error) {
	if user.Status.Secret == "" && user.Status.PasswordRevision == "" && user.Status.AppliedPasswordRevision == "" {
		return outcome{}, errWithheld
	}
	return outcome{
		status: metav1.ConditionFalse, reason: reasonWaitingForBrokers,
		message: "credentials are issued when the brokers have accepted this user, and enforce its ACLs",
	}, nil
}
