package user_test

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
)

func TestRestrictedCertificateWaitsForTheBrokers(t *testing.T) {
	n := newNamespace(t, operatortest.New(t))
	n.reconciler.Restricted = true
	n.create(authentication{Type: v1alpha1.AuthenticationTLS})
	for _, step := range []struct {
		name, username string
		behind         int64
		issued         bool
	}{
		{"forbidden", "", 0, false},
		{"another generation accepted", "CN=ada", 1, false},
		{"accepted", "CN=ada", 0, true},
	} {
		ada := n.ada()
		ada.Status.Username, ada.Status.ObservedGeneration = step.username, ada.Generation-step.behind
		must.Succeed(n.t, n.Admin.Status().Update(t.Context(), ada))
		n.settle()
		if (n.value("ada", "user.crt") != "") != step.issued || strings.HasPrefix(n.condition(), "Unknown WaitingForBrokers") == step.issued {
			t.Errorf("%s: %s", step.name, n.condition())
		}
	}
}
