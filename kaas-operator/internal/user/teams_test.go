package user_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
	"github.com/kaas-rs/kaas/kaas-operator/internal/user"
)

// withTeams is an operator with the teams shop and billing.
type withTeams struct {
	*namespace
	byNamespace map[string]*user.Reconciler
}

// startWithTeams starts an operator. more is the rest of the list of teams.
func startWithTeams(t *testing.T, api *operatortest.API, more string) *withTeams {
	n := newNamespace(t, api)
	all, err := teams.Parse([]byte(`{"teams": [{"namespace": "shop"}, {"namespace": "billing"}`+more+`}`), "kafka")
	must.Succeed(n.t, err)
	n.reconciler.Teams, n.reconciler.Restricted = all, true
	w := &withTeams{n, map[string]*user.Reconciler{"kafka": n.reconciler}}
	for _, team := range all.All() {
		w.byNamespace[team.Namespace] = n.reconciler.ForTeam(team, api.Client)
	}
	_, err = n.reconciler.ReconcileVerifiers(t.Context(), reconcile.Request{})
	must.Succeed(n.t, err)
	return w
}

func (w *withTeams) reconcile(namespace, name string) {
	w.t.Helper()
	w.Converge(func() error {
		_, err := w.byNamespace[namespace].Reconcile(w.t.Context(), reconcile.Request{NamespacedName: client.ObjectKey{Namespace: namespace, Name: name}})
		_, sharing := w.reconciler.ReconcileVerifiers(w.t.Context(), reconcile.Request{})
		return errors.Join(err, sharing)
	})
}

// apply creates a user with the status of an approved one, and returns its condition.
func (w *withTeams) apply(namespace, name string, spec v1alpha1.KafkaUserSpec) string {
	w.t.Helper()
	o := &v1alpha1.KafkaUser{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, UID: types.UID(namespace + name)}, Spec: spec}
	must.Succeed(w.t, w.Admin.Create(w.t.Context(), o))
	o.Status = v1alpha1.KafkaUserStatus{Username: name, ObservedGeneration: o.Generation, Secret: name}
	must.Succeed(w.t, w.Admin.Status().Update(w.t.Context(), o))
	w.reconcile(namespace, name)
	ready := meta.FindStatusCondition(read(w.namespace, o).Status.Conditions, v1alpha1.ConditionCredentialsReady)
	return ready.Reason + ": " + ready.Message
}

func (w *withTeams) secretIn(namespace, name string) *corev1.Secret {
	return read(w.namespace, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}})
}

func (w *withTeams) shared() []string {
	return slices.Sorted(maps.Keys(w.secret("kaas-credentials").Data))
}

func authenticating(a authentication) v1alpha1.KafkaUserSpec {
	return v1alpha1.KafkaUserSpec{Authentication: &a}
}

func TestTeamGetsNoCredentialsOfAnother(t *testing.T) {
	password, certificate := authenticating(authentication{Type: sha512}), authenticating(authentication{Type: v1alpha1.AuthenticationTLS})
	for _, c := range []struct {
		name, namespace, user string
		spec                  v1alpha1.KafkaUserSpec
		more, says            string
	}{
		{"password", "shop", "billing.app", password, "]", "Forbidden"},
		{"password beside the brokers", "shop", "admin", password, "]", "Forbidden"},
		{"certificate", "shop", "billing.app", certificate, "]", "Forbidden"},
		{"principal", "shop", "shop.app", v1alpha1.KafkaUserSpec{Principal: "User:admin", Authentication: password.Authentication}, "]", "spec.principal"},
		{"validity", "shop", "shop.app", authenticating(authentication{Type: v1alpha1.AuthenticationTLS, ValidityDays: 366}), "]", "above 365"},
		{"mapping rules", "shop", "shop.admin", certificate, `], "principalMappingRules": true`, "mapping rules"},
		{"from beside the brokers", "kafka", "billing.app", password, "]", "OwnedByTeam"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := startWithTeams(t, operatortest.New(t), c.more)
			w.apply("billing", "billing.app", password)
			w.apply("kafka", "admin", password)
			w.apply("shop", "shop.own", password)
			before := w.secret("kaas-credentials").Data

			forged := w.secretIn("shop", "shop.own")
			forged.Namespace, forged.Name, forged.ResourceVersion = c.namespace, c.user, ""
			forged.Annotations["kaas.rs/owner"] = "KafkaUser/" + c.user
			forged.Annotations["kaas.rs/bound-to"] = c.namespace + c.user + "/"
			must.Succeed(w.t, w.Admin.Create(t.Context(), forged))
			w.reconcile(c.namespace, c.user)
			if says := w.apply(c.namespace, c.user, c.spec); !strings.Contains(says, c.says) {
				t.Errorf("the user says %q, want %q", says, c.says)
			}
			if now := w.secret("kaas-credentials").Data; len(before) != 3 || fmt.Sprint(now) != fmt.Sprint(before) {
				t.Errorf("the shared verifiers were\n%s\nand are\n%s", before, now)
			}
			if w.secretIn(c.namespace, c.user).ResourceVersion != forged.ResourceVersion {
				t.Error("the operator has written credentials")
			}
		})
	}
}

func TestTeamReadsOnlyItsOwnSecrets(t *testing.T) {
	w := startWithTeams(t, operatortest.New(t), "]")
	w.put("source", "tls.crt", "secret")
	for name, a := range map[string]authentication{
		"shop.password":    {Type: sha512, Password: &v1alpha1.UserPassword{Name: "source", Key: "tls.crt"}},
		"shop.certificate": {Type: v1alpha1.AuthenticationTLSExternal, CertificateRef: &v1alpha1.NameReference{Name: "source"}},
	} {
		if says := w.apply("shop", name, authenticating(a)); !strings.HasPrefix(says, "SecretMissing") {
			t.Errorf("%s says %q", name, says)
		}
	}
	w.apply("shop", "shop.web", authenticating(authentication{Type: v1alpha1.AuthenticationTLS}))
	var secrets corev1.SecretList
	must.Succeed(w.t, w.Admin.List(t.Context(), &secrets, client.InNamespace("shop")))
	if len(secrets.Items) != 1 || secrets.Items[0].Data["user.crt"] == nil || w.secret("kaas-clients-ca").Data == nil {
		t.Errorf("want one certificate from the CA beside the brokers, and the team has %v", secrets.Items)
	}
}

func TestVerifiersOfATeam(t *testing.T) {
	var more string
	for i := range 2000 { // leaves each team the place for five users
		more += fmt.Sprintf(`, {"namespace": "t%d"}`, i)
	}
	api := operatortest.New(t)
	w := startWithTeams(t, api, more+"]")
	for i, want := range []string{"UpToDate", "UpToDate", "UpToDate", "UpToDate", "UpToDate", "LimitExceeded"} {
		if says := w.apply("shop", fmt.Sprint("shop.", i), authenticating(authentication{Type: sha512})); !strings.HasPrefix(says, want) {
			t.Errorf("user %d says %q, want %s", i, says, want)
		}
	}
	large := w.secretIn("shop", "shop.0")
	large.Data["kaas.state"] = []byte(strings.Replace(string(large.Data["kaas.state"]), `"revision":"`, `"revision":"`+strings.Repeat("x", 1000), 1))
	must.Succeed(w.t, w.Admin.Update(t.Context(), large))
	must.Succeed(w.t, w.Admin.Delete(t.Context(), &v1alpha1.KafkaUser{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "shop.1"}}))

	w = startWithTeams(t, api, "]")
	if got := w.shared(); len(got) != 5 {
		t.Errorf("before it has read the team, a new operator shares %q", got)
	}
	w.reconcile("shop", "shop.0")
	w.reconcile("shop", "shop.1")
	if got := w.shared(); !slices.Equal(got, []string{"shop.2", "shop.3", "shop.4"}) {
		t.Errorf("the operator shares %q", got)
	}
}
