package user

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// A user's Secret has no owner reference, because Kubernetes would delete it with the CRD. These
// annotations bind it to one KafkaUser instead. A bound Secret ends with that resource. An unbound one
// stays, and the next user of its name adopts it.
const (
	// bindingAnnotation is USER-UID/SECRET-UID. The second part makes it void in a restored copy of the
	// Secret. It is empty until the API server has chosen that UID.
	bindingAnnotation = v1alpha1.Group + "/bound-to"
	// crdDeletedAnnotation has the UID of a user whose CRD was deleted, and makes a binding to it void.
	crdDeletedAnnotation = v1alpha1.Group + "/crd-deleted-for"
)

// boundUser returns the UID of the user that a Secret ends with, or "" if it is unbound.
func boundUser(secret *corev1.Secret) types.UID {
	if owner := metav1.GetControllerOf(secret); owner != nil { // v0.0.10 or an earlier release wrote it
		return owner.UID
	}
	user, own, _ := strings.Cut(secret.Annotations[bindingAnnotation], "/")
	restored := own != "" && own != string(secret.UID)
	if restored || user == secret.Annotations[crdDeletedAnnotation] {
		return ""
	}
	return types.UID(user)
}

func bind(secret *corev1.Secret, user types.UID) {
	secret.OwnerReferences = nil
	metav1.SetMetaDataAnnotation(&secret.ObjectMeta, bindingAnnotation, string(user+"/"+secret.UID))
	if secret.Annotations[crdDeletedAnnotation] != string(user) {
		delete(secret.Annotations, crdDeletedAnnotation)
	}
}

// unbind lets a Secret outlive a user whose CRD is deleted, even if it is bound to that user again.
func unbind(secret *corev1.Secret, user types.UID) {
	bind(secret, user)
	secret.Annotations[crdDeletedAnnotation] = string(user)
}

// isOfPredecessor reports whether a Secret is still bound to a deleted user of the same name.
func isOfPredecessor(secret *corev1.Secret, user *v1alpha1.KafkaUser) bool {
	bound := boundUser(secret)
	return bound != "" && bound != user.UID
}
