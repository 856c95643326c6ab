package user_test

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/condition"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
	"github.com/kaas-rs/kaas/kaas-operator/internal/user"
)

const (
	overlap = time.Hour
	sha512  = v1alpha1.AuthenticationScramSHA512
)

type authentication = v1alpha1.UserAuthentication

// namespace has the user ada, the operator, and a model of the brokers.
type namespace struct {
	*operatortest.API
	t          *testing.T
	reconciler *user.Reconciler

	brokers     auth.Credential // what they check passwords against
	brokersDown bool
	crdGone     bool
	invariant   func()        // is called after each step of the operator or the brokers
	requeue     time.Duration // what the last pass asked for
}

func newNamespace(t *testing.T, api *operatortest.API) *namespace {
	n := &namespace{API: api, t: t, invariant: func() {}, reconciler: &user.Reconciler{
		Writer: owned.Writer{Client: api.Client, Cluster: "kaas"}, Uncached: api.Client,
		Reporter: condition.Reporter{Client: api.Client, Events: api}, Namespace: "kafka", Overlap: overlap,
	}}
	n.reconciler.CRDStays = func(context.Context) (bool, error) { return !n.crdGone, nil }
	return n
}

func named(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "kafka", Name: name} }

// settle lets the operator and the brokers work until neither writes.
func (n *namespace) settle() {
	n.t.Helper()
	n.Converge(func() error {
		request := reconcile.Request{NamespacedName: client.ObjectKey{Namespace: "kafka", Name: "ada"}}
		n.runBrokers()
		n.invariant()
		_, deleting := n.reconciler.Reconcile(n.t.Context(), reconcile.Request{})
		result, err := n.reconciler.Reconcile(n.t.Context(), request)
		n.requeue = result.RequeueAfter
		_, sharing := n.reconciler.ReconcileVerifiers(n.t.Context(), request)
		n.invariant()
		return errors.Join(deleting, err, sharing)
	})
}

// runBrokers takes the announced revision and confirms it, as the cluster's controller does.
func (n *namespace) runBrokers() {
	var shared auth.Credential
	json.Unmarshal([]byte(n.value("kaas-credentials", "ada")), &shared)
	if ada := n.ada(); !n.brokersDown && shared.Revision != "" && shared.Revision == ada.Status.PasswordRevision {
		n.brokers, ada.Status.AppliedPasswordRevision = shared, shared.Revision
		must.Succeed(n.t, n.Admin.Status().Update(n.t.Context(), ada))
	}
}

func (n *namespace) accepts(password string) bool {
	return scram.Matches(n.brokers.Mechanism, n.brokers.Verifier, auth.Secret(password))
}

func (n *namespace) create(a authentication) {
	n.t.Helper()
	ada := &v1alpha1.KafkaUser{ObjectMeta: named("ada"), Spec: v1alpha1.KafkaUserSpec{Authentication: &a}}
	ada.UID = types.UID(rand.Text())
	must.Succeed(n.t, n.Admin.Create(n.t.Context(), ada))
	n.settle()
}

func (n *namespace) edit(change func(*v1alpha1.KafkaUser)) {
	n.t.Helper()
	ada := n.ada()
	change(ada)
	must.Succeed(n.t, n.Admin.Update(n.t.Context(), ada))
	n.settle()
}

func (n *namespace) annotate(key, value string) {
	n.t.Helper()
	n.edit(func(ada *v1alpha1.KafkaUser) { ada.Annotations = map[string]string{key: value} })
}

// put creates or replaces a Secret, as a person does.
func (n *namespace) put(name, key, value string) {
	secret := &corev1.Secret{ObjectMeta: named(name), Data: map[string][]byte{key: []byte(value)}}
	n.Admin.Delete(n.t.Context(), secret)
	must.Succeed(n.t, n.Admin.Create(n.t.Context(), secret))
}

// read leaves an object empty if it does not exist.
func read[O client.Object](n *namespace, o O) O {
	must.Succeed(n.t, client.IgnoreNotFound(n.Admin.Get(n.t.Context(), client.ObjectKeyFromObject(o), o)))
	return o
}

func (n *namespace) ada() *v1alpha1.KafkaUser {
	return read(n, &v1alpha1.KafkaUser{ObjectMeta: named("ada")})
}

func (n *namespace) secret(name string) *corev1.Secret {
	return read(n, &corev1.Secret{ObjectMeta: named(name)})
}

func (n *namespace) value(secret, key string) string { return string(n.secret(secret).Data[key]) }

func (n *namespace) password() string { return n.value("ada", "password") }

// condition returns CredentialsReady as "status reason: message".
func (n *namespace) condition() string {
	c := meta.FindStatusCondition(n.ada().Status.Conditions, v1alpha1.ConditionCredentialsReady)
	if c == nil {
		return ""
	}
	return string(c.Status) + " " + c.Reason + ": " + c.Message
}
