package secretcopy_test

import (
	"context"
	"errors"
	"reflect"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/condition"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
	"github.com/kaas-rs/kaas/kaas-operator/internal/secretcopy"
	"github.com/kaas-rs/kaas/kaas-operator/internal/user"
)

// release is an operator with the user ada. It has no Role in the namespace "missing".
type release struct {
	*operatortest.API
	t      *testing.T
	users  *user.Reconciler
	copies *secretcopy.Reconciler

	crdGone bool
}

func install(t *testing.T, api *operatortest.API, namespace string, targets ...string) *release {
	limited := interceptor.NewClient(api.Client, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
			if key.Namespace == "missing" {
				return apierrors.NewForbidden(corev1.Resource("secrets"), key.Name, errors.New("no Role"))
			}
			return c.Get(ctx, key, o)
		},
	})
	writer, reporter := owned.Writer{Client: limited, Cluster: "kaas"}, condition.Reporter{Client: limited, Events: api}
	r := &release{API: api, t: t, users: &user.Reconciler{Writer: writer, Reporter: reporter, Uncached: limited, Namespace: namespace}}
	r.users.CRDStays = func(context.Context) (bool, error) { return !r.crdGone, nil }
	r.copies = &secretcopy.Reconciler{
		Writer: writer, Cache: limited, Reporter: reporter, Namespace: namespace,
		Allowed: []string{"shop", "billing", "missing", namespace}, Source: r.users.Published,
	}
	ada := metav1.ObjectMeta{Namespace: namespace, Name: "ada", UID: "first"}
	must.Succeed(r.t, api.Admin.Create(t.Context(), &v1alpha1.KafkaUser{ObjectMeta: ada, Spec: v1alpha1.KafkaUserSpec{
		Authentication: &v1alpha1.UserAuthentication{Type: v1alpha1.AuthenticationScramSHA512}, SecretNamespaces: targets,
	}}))
	r.settle()
	return r
}

func adaIn(namespace string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: namespace, Name: "ada"}
}

func (r *release) settle() {
	r.t.Helper()
	run := func(f reconcile.Func, namespace string) error {
		_, err := f(r.t.Context(), reconcile.Request{NamespacedName: client.ObjectKey{Namespace: namespace, Name: "ada"}})
		return err
	}
	r.Converge(func() error {
		_, err := r.users.Reconcile(r.t.Context(), reconcile.Request{})
		err = errors.Join(err, run(r.users.Reconcile, r.users.Namespace), run(r.copies.Reconcile, r.users.Namespace))
		for _, namespace := range r.copies.Allowed {
			err = errors.Join(err, run(r.copies.Prune, namespace))
		}
		return err
	})
}

func read[O client.Object](r *release, o O) O {
	must.Succeed(r.t, client.IgnoreNotFound(r.Admin.Get(r.t.Context(), client.ObjectKeyFromObject(o), o)))
	return o
}

func (r *release) ada() *v1alpha1.KafkaUser {
	return read(r, &v1alpha1.KafkaUser{ObjectMeta: adaIn(r.users.Namespace)})
}

func (r *release) secret(namespace string) *corev1.Secret {
	return read(r, &corev1.Secret{ObjectMeta: adaIn(namespace)})
}

func (r *release) edit(change func(*v1alpha1.KafkaUser)) {
	ada := r.ada()
	change(ada)
	must.Succeed(r.t, r.Admin.Update(r.t.Context(), ada))
	r.settle()
}

func (r *release) remove(o client.Object) {
	must.Succeed(r.t, r.Admin.Delete(r.t.Context(), o))
	r.settle()
}

// expect checks the reason of SecretCopied, and that these namespaces have current copies.
func (r *release) expect(reason string, namespaces ...string) {
	r.t.Helper()
	if c := meta.FindStatusCondition(r.ada().Status.Conditions, v1alpha1.ConditionSecretCopied); c == nil || c.Reason != reason {
		r.t.Errorf("the condition is %v, want %s", c, reason)
	}
	want := r.secret(r.users.Namespace).Data
	delete(want, "kaas.state")
	for _, namespace := range namespaces {
		if got := r.secret(namespace); len(want) == 0 || !reflect.DeepEqual(got.Data, want) || len(got.OwnerReferences) > 0 {
			r.t.Errorf("the copy in %s is %q, owned by %v", namespace, got.Data, got.OwnerReferences)
		}
	}
}

func (r *release) expectNone(namespace string) {
	r.t.Helper()
	if r.secret(namespace).ResourceVersion != "" {
		r.t.Errorf("%s has a copy", namespace)
	}
}

func TestCopiesFollowTheUser(t *testing.T) {
	operatortest.CrashAtEachWrite(t, func(api *operatortest.API) {
		r := install(t, api, "kafka", "shop", "billing", "kafka")
		r.expect("Copied", "shop", "billing")
		r.remove(r.secret("kafka")) // a new password
		r.remove(r.secret("shop"))
		r.expect("Copied", "shop", "billing")
		r.edit(func(ada *v1alpha1.KafkaUser) { ada.Spec.SecretNamespaces = []string{"shop"} })
		r.expect("Copied", "shop")
		r.expectNone("billing")
		r.remove(r.ada())
		r.expectNone("shop")
	})
}

func TestCopiesOutliveTheCRD(t *testing.T) {
	r := install(t, operatortest.New(t), "kafka", "shop")
	ada, version := r.ada(), r.secret("shop").ResourceVersion
	r.crdGone = true
	r.remove(ada)
	r.crdGone = false
	ada.UID, ada.ResourceVersion = "second", ""
	must.Succeed(t, r.Admin.Create(t.Context(), ada))
	r.settle()
	r.expect("Copied", "shop")
	if r.secret("shop").ResourceVersion != version {
		t.Error("the copy was changed")
	}
}

func TestOneNamespaceDoesNotStopTheOthers(t *testing.T) {
	for namespace, reason := range map[string]string{"missing": "NamespaceUnavailable", "kube-system": "NamespaceNotAllowed"} {
		r := install(t, operatortest.New(t), "kafka", namespace, "shop")
		r.remove(r.secret("kafka"))
		r.expect(reason, "shop")
		r.expectNone(namespace)
		r.edit(func(ada *v1alpha1.KafkaUser) { ada.Spec.SecretNamespaces = nil })
		if conditions := r.ada().Status.Conditions; len(conditions) != 1 {
			t.Errorf("left over: %v", conditions)
		}
	}
}

func TestForeignSecretsStay(t *testing.T) {
	for name, create := range map[string]func(*operatortest.API){
		"an application's":           func(api *operatortest.API) { api.Admin.Create(t.Context(), &corev1.Secret{ObjectMeta: adaIn("shop")}) },
		"another release's copy":     func(api *operatortest.API) { install(t, api, "other", "shop") },
		"another release's original": func(api *operatortest.API) { install(t, api, "shop") },
	} {
		api := operatortest.New(t)
		create(api)
		r := install(t, api, "kafka", "shop", "billing")
		r.expect("ForeignSecret", "billing")
		r.remove(r.ada())
		if r.secret("shop").ResourceVersion != "1" {
			t.Errorf("%s was changed or deleted", name)
		}
	}
}

func TestOnlyTheUsersOwnSecretIsCopied(t *testing.T) {
	api := operatortest.New(t)
	api.Admin.Create(t.Context(), &corev1.Secret{ObjectMeta: adaIn("kafka"), Data: operatortest.NewCA(t, "ada", nil).Data()})
	install(t, api, "kafka", "shop").expectNone("shop")
}

func TestPausedUserKeepsItsCopiesUntilItIsDeleted(t *testing.T) {
	r := install(t, operatortest.New(t), "kafka", "shop")
	r.edit(func(ada *v1alpha1.KafkaUser) {
		ada.Annotations, ada.Spec.SecretNamespaces = map[string]string{v1alpha1.AnnotationPause: "true"}, []string{"billing"}
		ada.Finalizers = []string{"example.com/another"}
	})
	r.expect("Copied", "shop")
	r.expectNone("billing")
	r.remove(r.ada())
	r.expectNone("shop")
}

func TestOutdatedCacheChangesNoCopy(t *testing.T) {
	r := install(t, operatortest.New(t), "kafka", "shop")
	outdated := fake.NewClientBuilder().WithScheme(r.Admin.Scheme()).WithObjects(r.ada(), r.secret("kafka")).Build()
	r.edit(func(ada *v1alpha1.KafkaUser) {
		ada.Spec.Authentication.Type, ada.Spec.SecretNamespaces = v1alpha1.AuthenticationTLS, []string{"shop", "billing"}
	})
	r.copies.Cache = outdated
	r.settle()
	r.expect("Copied", "shop", "billing")
}
