package user_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
)

func fromSecret(name string) authentication {
	return authentication{Type: sha512, Password: &v1alpha1.UserPassword{Name: name, Key: "key"}}
}

func (n *namespace) publishedPasswordWorks() {
	if !n.accepts(n.password()) {
		n.t.Fatal("the brokers refuse the password in the user's Secret")
	}
}

func TestRotationSurvivesACrashAtEachWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		operatortest.CrashAtEachWrite(t, func(api *operatortest.API) {
			n := newNamespace(t, api)
			n.create(authentication{Type: v1alpha1.AuthenticationScramSHA256})
			n.invariant = n.publishedPasswordWorks
			old := n.password()
			n.annotate(v1alpha1.AnnotationRotate, "1")
			if n.password() == old || len(old) != 32 || !n.accepts(old) || n.requeue != overlap {
				t.Fatalf("no overlap of two passwords: %s; next pass in %s", n.condition(), n.requeue)
			}
			time.Sleep(n.requeue)
			n.settle()
			if n.accepts(old) || n.requeue != 0 {
				t.Error("the overlap does not end")
			}
			if len(n.Events) != 4 {
				t.Errorf("want UpToDate, Rotating, Rotated and UpToDate: %q", n.Events)
			}
			public := fmt.Sprint(n.Events, n.ada(), n.secret("ada").ObjectMeta, n.value("kaas-credentials", "ada"))
			if strings.Contains(public, old) || strings.Contains(public, n.password()) {
				t.Error("a password is visible outside of the user's Secret")
			}
		})
	})
}

// Passwords change back and forth while the brokers come and go.
func TestPublishedPasswordAlwaysWorks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		random, n := rand.New(rand.NewPCG(1, 1)), newNamespace(t, operatortest.New(t))
		n.put("mine", "key", "0")
		n.create(fromSecret("mine"))
		n.invariant = n.publishedPasswordWorks
		for step := range 60 {
			wanted := fmt.Sprint(random.IntN(3))
			n.put("mine", "key", wanted)
			n.brokersDown = random.IntN(2) == 0
			time.Sleep(time.Duration(random.IntN(3)) * overlap / 2)
			n.settle()
			if !n.brokersDown && n.password() != wanted {
				t.Fatalf("step %d: the password is not published: %s", step, n.condition())
			}
		}
	})
}

func TestDeletionEndsAPasswordAtOnce(t *testing.T) {
	n := newNamespace(t, operatortest.New(t))
	n.create(authentication{Type: sha512})
	old := n.password()
	must.Succeed(n.t, n.Admin.Delete(t.Context(), n.secret("ada")))
	n.settle()
	if n.accepts(old) {
		t.Error("the password of a deleted Secret works")
	}
	old = n.password()
	must.Succeed(n.t, n.Admin.Delete(t.Context(), n.ada()))
	n.create(authentication{Type: sha512})
	if n.accepts(old) {
		t.Error("a new user has the password of a deleted one")
	}
	n.publishedPasswordWorks()
}

func TestProblemKeepsNoRevokedPasswordAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNamespace(t, operatortest.New(t))
		n.create(authentication{Type: sha512})
		old := n.password()
		n.annotate(v1alpha1.AnnotationRotate, "1")
		n.edit(func(ada *v1alpha1.KafkaUser) { *ada.Spec.Authentication = fromSecret("none") })
		time.Sleep(overlap)
		n.settle()
		n.publishedPasswordWorks()
		if n.accepts(old) {
			t.Error("the overlap does not end")
		}
		must.Succeed(n.t, n.Admin.Delete(t.Context(), n.secret("ada")))
		n.settle()
		if n.ada().Status.PasswordRevision != "" {
			t.Error("the password of a deleted Secret stays in force")
		}
	})
}

// refusingSecrets is an API server whose admission webhook for Secrets has no pod.
type refusingSecrets struct{ client.Client }

var errWebhook = apierrors.NewInternalError(errors.New("failed calling webhook"))

func (refusingSecrets) Create(context.Context, client.Object, ...client.CreateOption) error {
	return errWebhook
}

func (refusingSecrets) Update(context.Context, client.Object, ...client.UpdateOption) error {
	return errWebhook
}

func TestRefusedSecretWriteShowsInTheStatus(t *testing.T) {
	for name, test := range map[string]struct {
		happens func(n *namespace)
		revoked bool
	}{
		"the Secret is deleted": {func(n *namespace) { must.Succeed(n.t, n.Admin.Delete(n.t.Context(), n.secret("ada"))) }, true},
		"the password changes":  {func(n *namespace) { n.put("mine", "key", "third") }, false},
		"the overlap ends":      {func(*namespace) { time.Sleep(overlap) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNamespace(t, operatortest.New(t))
				n.put("mine", "key", "first")
				n.create(fromSecret("mine"))
				n.put("mine", "key", "second")
				n.settle()
				n.reconciler.Client = refusingSecrets{n.Client}
				test.happens(n)
				_, err := n.reconciler.Reconcile(t.Context(), reconcile.Request{NamespacedName: client.ObjectKeyFromObject(n.ada())})
				if got := n.condition(); !errors.Is(err, errWebhook) || !strings.HasPrefix(got, "False ReconcileFailed") || !strings.Contains(got, "webhook") {
					t.Errorf("%s; error %v", got, err)
				}
				if revision := n.ada().Status.PasswordRevision; (revision == "") != test.revoked {
					t.Errorf("the revision is %q", revision)
				}
				n.reconciler.Client = n.Client
				n.settle()
				if n.publishedPasswordWorks(); !strings.HasPrefix(n.condition(), "True") {
					t.Errorf("afterwards: %s", n.condition())
				}
			})
		})
	}
}

// staleUser is a cache that has the present Secrets and an earlier user.
type staleUser struct {
	client.Client
	user *v1alpha1.KafkaUser
}

func (s staleUser) Get(ctx context.Context, key client.ObjectKey, o client.Object, with ...client.GetOption) error {
	if user, is := o.(*v1alpha1.KafkaUser); is {
		s.user.DeepCopyInto(user)
		return nil
	}
	return s.Client.Get(ctx, key, o, with...)
}

func TestFormerLeaderDoesNotRotateBack(t *testing.T) {
	n := newNamespace(t, operatortest.New(t))
	n.create(authentication{Type: sha512})
	n.annotate(v1alpha1.AnnotationRotate, "1")
	earlier := n.ada()
	n.annotate(v1alpha1.AnnotationRotate, "2")
	writes := n.Writes
	n.reconciler.Client = staleUser{n.Client, earlier}
	if n.settle(); n.Writes != writes {
		t.Errorf("%d writes", n.Writes-writes)
	}
}

func TestVerifierFromTheSpec(t *testing.T) {
	n := newNamespace(t, operatortest.New(t))
	v, err := scram.NewVerifier(auth.ScramSHA512, "pencil", 5000)
	must.Succeed(n.t, err)
	n.create(authentication{Type: sha512, Scram: &v1alpha1.ScramCredential{
		Salt: v.Salt, StoredKey: v.StoredKey, ServerKey: v.ServerKey, Iterations: 5000,
	}})
	if !n.accepts("pencil") || n.password() != "" {
		t.Error(n.condition())
	}
}

func TestMistakeIsExplainedAndLocksNoUserOut(t *testing.T) {
	type user = v1alpha1.KafkaUser
	for want, mistake := range map[string]func(*user){
		"there is no Secret none":   func(u *user) { *u.Spec.Authentication = fromSecret("none") },
		"no value for the key key":  func(u *user) { *u.Spec.Authentication = fromSecret("other") },
		"has a line break":          func(u *user) { *u.Spec.Authentication = fromSecret("echoed") },
		"belongs to kaas":           func(u *user) { *u.Spec.Authentication = fromSecret("ada") },
		"two keys of 64 bytes":      func(u *user) { u.Spec.Authentication.Scram = &v1alpha1.ScramCredential{} },
		"Group:ops is not a single": func(u *user) { u.Spec.Principal = "Group:ops" },
	} {
		t.Run(want, func(t *testing.T) {
			n := newNamespace(t, operatortest.New(t))
			n.put("other", "lock", "pencil")
			n.put("echoed", "key", "pencil\n")
			n.create(authentication{Type: sha512})
			old := n.password()
			n.edit(mistake)
			if got := n.condition(); !strings.HasPrefix(got, "False") || !strings.Contains(got, want) || len(n.Events) != 2 {
				t.Errorf("%s; events %q", got, n.Events)
			}
			if n.password() != old || !n.accepts(old) {
				t.Error("the password has changed")
			}
		})
	}
}

func TestVerifiersSpillIntoFurtherSecrets(t *testing.T) {
	n := newNamespace(t, operatortest.New(t))
	n.create(authentication{Type: sha512})
	const others = 1500
	name := func(i int) string { return fmt.Sprintf("%0200d", i) }
	for i := range others {
		other := n.secret("ada")
		other.Name, other.ResourceVersion = name(i), ""
		other.Annotations["kaas.rs/owner"] = "KafkaUser/" + name(i)
		must.Succeed(n.t, n.Admin.Create(t.Context(), &v1alpha1.KafkaUser{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: name(i), UID: n.ada().UID}}))
		must.Succeed(n.t, n.Admin.Create(t.Context(), other))
	}
	n.settle()
	first, second := len(n.secret("kaas-credentials").Data), len(n.secret("kaas-credentials-1").Data)
	if first+second != others+1 || second == 0 {
		t.Errorf("%d and %d verifiers", first, second)
	}
	for i := range others {
		must.Succeed(n.t, n.Admin.Delete(t.Context(), n.secret(name(i))))
	}
	n.settle()
	if len(n.secret("kaas-credentials").Data) != 1 || n.secret("kaas-credentials-1").ResourceVersion != "" {
		t.Error("verifiers of deleted users stay")
	}
}
