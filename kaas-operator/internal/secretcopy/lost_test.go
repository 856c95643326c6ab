package secretcopy_test

import (
	"bytes"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
)

func TestLostFieldsDeleteNoSecret(t *testing.T) {
	for field, drop := range map[string]func(*v1alpha1.KafkaUserSpec){
		"secretNamespaces": func(spec *v1alpha1.KafkaUserSpec) { spec.SecretNamespaces = nil },
		"authentication":   func(spec *v1alpha1.KafkaUserSpec) { spec.Authentication = nil },
	} {
		t.Run(field, func(t *testing.T) {
			r := install(t, operatortest.New(t), "kafka", "shop")
			password, written := r.secret("shop").Data["password"], r.Writes
			r.users.Pruning, r.copies.Pruning = r.Detector(), r.Detector()
			r.edit(func(ada *v1alpha1.KafkaUser) {
				drop(&ada.Spec)
				ada.ManagedFields = operatortest.Managing(field)
			})
			if r.Writes != written || !bytes.Equal(r.secret("shop").Data["password"], password) {
				t.Errorf("%d writes, and the copy has %d keys", r.Writes-written, len(r.secret("shop").Data))
			}
			must.Succeed(r.t, r.Admin.Delete(t.Context(), r.secret("kafka")))
			revision := r.ada().Status.PasswordRevision
			if r.settle(); r.ada().Status.PasswordRevision == revision {
				t.Error("the password of a deleted Secret is not revoked")
			}
			if field == "secretNamespaces" && !bytes.Equal(r.secret("shop").Data["password"], r.secret("kafka").Data["password"]) {
				t.Error("the copy does not follow the new password")
			}
			must.Succeed(r.t, r.Admin.Delete(t.Context(), r.ada()))
			if r.settle(); r.secret("shop").Data != nil {
				t.Error("the copy outlives its user")
			}
		})
	}
}
