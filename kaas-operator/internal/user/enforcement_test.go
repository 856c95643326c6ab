package user_test

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
)

// approve writes the brokers' verdict on ada's spec. An empty username withholds the approval.
func (n *namespace) approve(username string) {
	n.t.Helper()
	ada := n.ada()
	ada.Status.Username, ada.Status.ObservedGeneration = username, ada.Generation
	must.Succeed(n.t, n.Admin.Status().Update(n.t.Context(), ada))
	n.settle()
}

func TestUserWithACLsGetsNoCredentialsBeforeTheBrokersApprove(t *testing.T) {
	for kind, key := range map[v1alpha1.AuthenticationType]string{sha512: "password", v1alpha1.AuthenticationTLS: "user.crt"} {
		t.Run(string(kind), func(t *testing.T) {
			n := newNamespace(t, operatortest.New(t))
			must.Succeed(t, n.Admin.Create(t.Context(), &v1alpha1.KafkaUser{ObjectMeta: named("ada"), Spec: v1alpha1.KafkaUserSpec{
				Authentication: &authentication{Type: kind}, Authorization: &v1alpha1.UserAuthorization{Type: "simple"},
			}}))
			n.approve("")
			if len(n.secret("ada").Data) > 0 || n.value("kaas-credentials", "ada") != "" {
				t.Fatalf("the user has credentials: %s", n.condition())
			}
			n.approve("ada")
			issued := n.value("ada", key)
			n.approve("")
			if issued == "" || n.value("ada", key) != issued {
				t.Errorf("the credentials were not issued, or did not stay: %s", n.condition())
			}
		})
	}
}

func TestDeletedSecretRevokesThePasswordOfAUserThatIsNotApproved(t *testing.T) {
	n := newNamespace(t, operatortest.New(t))
	n.create(authentication{Type: sha512})
	n.edit(func(ada *v1alpha1.KafkaUser) { ada.Spec.Authorization = &v1alpha1.UserAuthorization{Type: "simple"} })
	if !n.accepts(n.password()) {
		t.Fatalf("new ACLs cut the user off: %s", n.condition())
	}
	must.Succeed(t, n.Admin.Delete(t.Context(), n.secret("ada")))
	n.settle()
	if n.ada().Status.PasswordRevision != "" || !strings.HasPrefix(n.condition(), "False") {
		t.Errorf("the password is not revoked: %s", n.condition())
	}
}

func TestCertificateIsWithdrawnWhileACLsAreNotEnforced(t *testing.T) {
	for kind, keepsSecret := range map[v1alpha1.AuthenticationType]bool{sha512: true, v1alpha1.AuthenticationTLS: false} {
		t.Run(string(kind), func(t *testing.T) {
			n := newNamespace(t, operatortest.New(t))
			n.create(authentication{Type: kind})
			n.edit(func(ada *v1alpha1.KafkaUser) { ada.Spec.Authorization = &v1alpha1.UserAuthorization{Type: "simple"} })
			ada := n.ada()
			meta.SetStatusCondition(&ada.Status.Conditions, metav1.Condition{
				Type: v1alpha1.ConditionReady, Status: metav1.ConditionFalse, Reason: v1alpha1.ReasonACLsNotEnforced, ObservedGeneration: ada.Generation,
			})
			must.Succeed(t, n.Admin.Status().Update(t.Context(), ada))
			n.approve("")
			if has := len(n.secret("ada").Data) > 0; has != keepsSecret || has != (n.ada().Status.Secret != "") {
				t.Errorf("the user has a Secret: %t, and its status names %q", has, n.ada().Status.Secret)
			}
			n.approve("ada")
			if len(n.secret("ada").Data) == 0 {
				t.Errorf("the approved user has no Secret: %s", n.condition())
			}
		})
	}
}
