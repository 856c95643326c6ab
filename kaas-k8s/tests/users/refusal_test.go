package users_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/must"
)

var errWebhook = apierrors.NewInternalError(errors.New(`failed calling webhook "users.example.com": no endpoints available`))

// gate can refuse the Controller's writes of KafkaUser resources, as admission and RBAC do.
type gate struct {
	client.WithWatch
	refusal atomic.Pointer[error]
}

// refuse makes writes fail. With context.DeadlineExceeded they hang until their timeout.
func (g *gate) refuse(err error) { g.refusal.Store(&err) }

func (g *gate) pass(ctx context.Context, write func() error) error {
	refusal := g.refusal.Load()
	if refusal == nil || *refusal == nil {
		return write()
	}
	if errors.Is(*refusal, context.DeadlineExceeded) {
		<-ctx.Done()
	}
	return *refusal
}

func (g *gate) Create(ctx context.Context, o client.Object, options ...client.CreateOption) error {
	if _, isEvent := o.(*corev1.Event); isEvent {
		return g.WithWatch.Create(ctx, o, options...)
	}
	return g.pass(ctx, func() error { return g.WithWatch.Create(ctx, o, options...) })
}

func (g *gate) Status() client.SubResourceWriter { return gatedStatus{g.WithWatch.Status(), g} }

type gatedStatus struct {
	client.SubResourceWriter
	gate *gate
}

func (s gatedStatus) Patch(ctx context.Context, o client.Object, patch client.Patch, options ...client.SubResourcePatchOption) error {
	return s.gate.pass(ctx, func() error { return s.SubResourceWriter.Patch(ctx, o, patch, options...) })
}

// withPassword runs a test in which ada has a password of 5001 iterations, and may read orders.
func withPassword(t *testing.T, test func(c *cluster, secrets *withSecrets)) {
	t.Helper()
	secrets := &withSecrets{}
	inCluster(t, func(c *cluster) {
		spec := reads("orders")
		spec.Authentication = &v1alpha1.UserAuthentication{Type: v1alpha1.AuthenticationScramSHA512}
		c.handOver(secrets, "a", 5001)
		must.Succeed(c.t, c.api.Create(c.t.Context(), &v1alpha1.KafkaUser{ObjectMeta: metav1.ObjectMeta{Name: "ada", Namespace: namespace}, Spec: spec}))
		c.announce("a", metav1.ConditionTrue)
		time.Sleep(5 * time.Second)
		c.expectAccess("at the start", "orders", 5001)
		test(c, secrets)
	}, secrets.connect)
}

func (c *cluster) expectAccess(when, acls string, iterations int32) {
	c.t.Helper()
	c.expect(when, acls)
	if got := c.iterations("ada"); got != iterations {
		c.t.Errorf("%s: a password of %d iterations, want %d", when, got, iterations)
	}
}

func TestRevocationNeedsNoWrite(t *testing.T) {
	kind := schema.GroupResource{Group: v1alpha1.Group, Resource: "kafkausers"}
	for name, refusal := range map[string]error{
		"a webhook without a pod": errWebhook,
		"a webhook that hangs":    context.DeadlineExceeded,
		"a quota":                 apierrors.NewForbidden(kind, "x", errors.New("exceeded quota")),
		"RBAC":                    apierrors.NewForbidden(kind, "", errors.New(`User "kaas" cannot create resource "kafkausers"`)),
		"a conflict":              apierrors.NewConflict(kind, "x", errors.New("modified")),
		"throttling":              apierrors.NewTooManyRequestsError("later"),
	} {
		t.Run(name, func(t *testing.T) {
			withPassword(t, func(c *cluster, secrets *withSecrets) {
				c.gate.refuse(refusal)
				c.handOver(secrets, "b", 5002) // the operator cannot announce it either
				time.Sleep(30 * time.Second)
				c.expectAccess("password replaced", "orders", 5002)
				c.api.Edit("ada", func(o *v1alpha1.KafkaUser) { o.Spec.Authorization = reads("bills").Authorization })
				time.Sleep(30 * time.Second)
				c.expectAccess("ACL removed", "bills", 5002)
				c.delete("ada")
				time.Sleep(30 * time.Second)
				c.expectAccess("deleted", "", 0)
				if !c.api.Told("TakenAway", "ACLs") {
					c.t.Error("there is no event")
				}
			})
		})
	}
}

func TestDeletionBeforeARestartNeedsNoWrite(t *testing.T) {
	withPassword(t, func(c *cluster, _ *withSecrets) {
		c.gate.refuse(errWebhook)
		resume := c.pause()
		c.delete("ada")
		resume()
		time.Sleep(10 * time.Second)
		c.expectAccess("in the next term", "", 0)
	})
}

func TestDeletedKindRevokesNothingWhileWritesAreRefused(t *testing.T) {
	withPassword(t, func(c *cluster, _ *withSecrets) {
		c.gate.refuse(errWebhook)
		c.api.DeleteKind(time.Second)
		time.Sleep(time.Minute)
		c.expectAccess("without the kind", "orders", 5001)
	})
}

func TestRevokedPasswordDoesNotReturnFromAStaleSecret(t *testing.T) {
	withPassword(t, func(c *cluster, _ *withSecrets) {
		c.announce("", metav1.ConditionFalse)
		time.Sleep(time.Minute)
		c.announce("b", metav1.ConditionTrue)
		time.Sleep(time.Minute)
		c.expectAccess("while the Secret has the former verifier", "orders", 0)
	})
}

func makeInvalid(o *v1alpha1.KafkaUser) {
	o.Spec.Quotas = &v1alpha1.UserQuotas{ProducerByteRate: new(int64)}
}

func TestRefusedSpecKeepsNoRevokedPassword(t *testing.T) {
	withPassword(t, func(c *cluster, secrets *withSecrets) {
		c.api.Edit("ada", makeInvalid)
		c.handOver(secrets, "b", 5002)
		c.announce("b", metav1.ConditionTrue)
		time.Sleep(time.Minute)
		c.expectAccess("password replaced", "orders", 5002)
		c.announce("", metav1.ConditionFalse)
		time.Sleep(time.Minute)
		c.expectAccess("password revoked", "orders", 0)
	})
}

func TestRefusedSuccessorKeepsNothingOfADeletedUser(t *testing.T) {
	withPassword(t, func(c *cluster, _ *withSecrets) {
		successor := c.api.Find("ada")
		makeInvalid(successor)
		c.api.Lose("ada", successor)
		time.Sleep(time.Minute)
		c.expectAccess("replaced", "", 0)
	})
}
