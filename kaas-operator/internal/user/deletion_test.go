package user_test

import (
	"context"
	"errors"
	"reflect"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
)

func (n *namespace) delete() {
	n.t.Helper()
	must.Succeed(n.t, n.Admin.Delete(n.t.Context(), n.ada()))
}

func TestCredentialsOutliveTheCRDButNotTheUser(t *testing.T) {
	for _, a := range []authentication{{Type: sha512}, {Type: v1alpha1.AuthenticationTLS}} {
		operatortest.CrashAtEachWrite(t, func(api *operatortest.API) {
			n := newNamespace(t, api)
			n.create(a)
			before := n.secret("ada")
			if len(before.OwnerReferences) > 0 {
				t.Error("Kubernetes would delete the Secret with the CRD")
			}
			n.crdGone = true
			n.delete()
			n.settle()
			n.crdGone = false
			n.settle()
			n.create(a)
			if !reflect.DeepEqual(n.secret("ada").Data, before.Data) {
				t.Errorf("the credentials of type %s have changed with the CRD", a.Type)
			}
			n.delete()
			n.settle()
			if n.secret("ada").ResourceVersion != "" || n.value("kaas-credentials", "ada") != "" {
				t.Errorf("the credentials of type %s outlive their user", a.Type)
			}
		})
	}
}

// The CRD is back before the operator sees the deletion of its last user.
func TestQuicklyReplacedCRDKeepsAllPasswords(t *testing.T) {
	w := startWithTeams(t, operatortest.New(t), "]")
	for _, name := range []string{"ada", "bob"} {
		w.apply("kafka", name, v1alpha1.KafkaUserSpec{Authentication: &authentication{Type: sha512}})
	}
	old := w.password()
	w.crdGone = true
	must.Succeed(t, w.Admin.Delete(t.Context(), &v1alpha1.KafkaUser{ObjectMeta: named("bob")}))
	w.settle()
	w.crdGone = false
	w.delete()
	w.create(authentication{Type: sha512})
	if w.password() != old {
		t.Error("the password has changed")
	}
}

func TestSecretStaysWhileTheCRDCannotBeChecked(t *testing.T) {
	n := newNamespace(t, operatortest.New(t))
	n.create(authentication{Type: sha512})
	n.delete()
	n.reconciler.CRDStays = func(context.Context) (bool, error) { return false, errors.New("unavailable") }
	writes := n.Writes
	if _, err := n.reconciler.Reconcile(t.Context(), reconcile.Request{}); err == nil || n.Writes != writes {
		t.Errorf("%d writes, and the error %v", n.Writes-writes, err)
	}
}

func TestOwnerReferenceOfAnEarlierReleaseIsRemoved(t *testing.T) {
	n := newNamespace(t, operatortest.New(t))
	n.create(authentication{Type: sha512})
	n.annotate(v1alpha1.AnnotationPause, "true")
	earlier, old := n.secret("ada"), n.password()
	delete(earlier.Annotations, "kaas.rs/bound-to")
	earlier.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(n.ada(), v1alpha1.GroupVersion().WithKind(v1alpha1.KindKafkaUser))}
	must.Succeed(t, n.Admin.Update(t.Context(), earlier))
	n.settle()
	if references := n.secret("ada").OwnerReferences; len(references) > 0 || n.password() != old {
		t.Errorf("the password has changed, or the Secret still has %v", references)
	}
	n.delete()
	n.settle()
	if n.password() != "" {
		t.Error("the Secret outlives its user")
	}
}

func TestRestoredSecretWaitsForItsUser(t *testing.T) {
	n := newNamespace(t, operatortest.New(t))
	n.create(authentication{Type: sha512})
	setUID := func(uid types.UID) {
		secret := n.secret("ada")
		must.Succeed(t, n.Admin.Delete(t.Context(), secret))
		secret.UID, secret.ResourceVersion = uid, ""
		must.Succeed(t, n.Admin.Create(t.Context(), secret))
		n.settle()
	}
	setUID("original") // this API server chooses none
	old := n.password()
	n.delete()
	setUID("restored")
	n.create(authentication{Type: sha512})
	if n.password() != old || !n.accepts(old) {
		t.Errorf("the Secret was not adopted: %s", n.condition())
	}
}
