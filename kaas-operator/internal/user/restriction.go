package user

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const reasonWaitingForBrokers = "WaitingForBrokers"

// awaitsApproval reports whether a user must not get a certificate yet. A certificate works without
// the brokers' consent, and only the brokers know whether its subject is a
// super user. They approve a spec by giving it a username.
func (r *Reconciler) awaitsApproval(user *v1alpha1.KafkaUser) bool {
	return r.Restricted && !isApproved(user)
}

func isApproved(user *v1alpha1.KafkaUser) bool {
	return user.Status.ObservedGeneration == user.Generation && user.Status.Username != ""
}

func approvalPending(user *v1alpha1.KafkaUser) outcome {
	return outcome{
		status: metav1.ConditionUnknown, reason: reasonWaitingForBrokers, secret: user.Status.Secret,
		message: "a certificate is issued when the brokers have accepted this user",
	}
}
