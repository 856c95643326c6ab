package user

import (
	"context"
	"errors"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

var errFieldsLost = errors.New("an older CRD has dropped fields of this resource or of the KafkaCluster; see kaas status")

// checkFields returns errFieldsLost if a resource has lost other fields than the unused ones.
func (r *Reconciler) checkFields(ctx context.Context, o client.Object, unused ...string) error {
	lost, err := r.Pruning.Check(ctx, o)
	if len(lost.Except(unused...)) > 0 {
		return errFieldsLost
	}
	return err
}

// keepCredentials leaves a user's credentials as they are. It writes the status only to revoke a
// password, because that write erases the lost fields.
func (r *Reconciler) keepCredentials(ctx context.Context, user *v1alpha1.KafkaUser) error {
	if revision, err := r.keepPassword(ctx, user); err != nil || revision == user.Status.PasswordRevision {
		return err
	}
	return r.reportFailure(ctx, user, problemf(reasonFieldsLost, "%v", errFieldsLost))
}
