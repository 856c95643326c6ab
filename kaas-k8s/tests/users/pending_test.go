package users_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/must"
)

// pending returns the messages of the pending revocations that the broker lists.
func (c *cluster) pending() (messages []string) {
	problems, _ := c.broker.ClusterProblems(c.t.Context())
	for _, p := range problems {
		if p.Kind == declare.RevocationPending {
			messages = append(messages, p.Message)
		}
	}
	return messages
}

func TestPendingRevocationIsReported(t *testing.T) {
	edit := func(c *cluster, change func(o *v1alpha1.KafkaUser)) { c.api.Edit("ada", change) }
	invalid := func(change func(o *v1alpha1.KafkaUser)) func(*cluster, *withSecrets) {
		return func(c *cluster, _ *withSecrets) {
			edit(c, func(o *v1alpha1.KafkaUser) { makeInvalid(o); change(o) })
		}
	}
	addACL := func(kind string) func(o *v1alpha1.KafkaUser) {
		return func(o *v1alpha1.KafkaUser) {
			acl := reads("bills").Authorization.ACLs[0]
			acl.Type = kind
			o.Spec.Authorization.ACLs = append(o.Spec.Authorization.ACLs, acl)
		}
	}
	const removesAccess = "its spec removes access that is still in force: "
	for name, test := range map[string]struct {
		happens func(c *cluster, secrets *withSecrets)
		want    string // empty: nothing is pending
		noEvent bool
	}{
		"an invalid spec removes an ACL":        {happens: invalid(func(o *v1alpha1.KafkaUser) { o.Spec.Authorization = nil }), want: removesAccess + "spec.quotas"},
		"an invalid spec denies":                {happens: invalid(addACL("deny")), want: removesAccess},
		"an invalid spec changes the principal": {happens: invalid(func(o *v1alpha1.KafkaUser) { o.Spec.Principal = "User:eve" }), want: removesAccess},
		"an invalid spec only allows more":      {happens: invalid(addACL("allow"))},
		"a paused user loses an ACL": {want: removesAccess + "changes are not applied", happens: func(c *cluster, _ *withSecrets) {
			edit(c, func(o *v1alpha1.KafkaUser) {
				o.Annotations, o.Spec.Authorization = map[string]string{v1alpha1.AnnotationPause: "true"}, nil
			})
		}},
		"the API server is away": {want: "cannot read the KafkaUser resources: connection refused", noEvent: true, happens: func(c *cluster, _ *withSecrets) {
			c.api.Refuse(errors.New("connection refused"))
		}},
		"the API server is lost right after a deletion": {want: "it was deleted, but", happens: func(c *cluster, _ *withSecrets) {
			c.delete("ada")
			time.Sleep(time.Second)
			c.api.Refuse(errors.New("connection refused"))
		}},
		"the policy cannot be written": {want: "are still in force: users, ACLs, quotas and settings cannot be written", happens: func(c *cluster, _ *withSecrets) {
			c.readOnly.Store(true)
			c.delete("ada")
		}},
		"the operator has a problem": {want: "the operator cannot update it", happens: func(c *cluster, _ *withSecrets) {
			c.announce("a", metav1.ConditionFalse)
		}},
		"the operator cannot hand a verifier over": {want: "disagree: the operator has not handed over", happens: func(c *cluster, _ *withSecrets) {
			c.announce("b", metav1.ConditionTrue)
		}},
		"the verifier is withdrawn, and the status is not written": {want: "disagree", happens: func(_ *cluster, secrets *withSecrets) {
			secrets.data.Clear()
		}},
		"a rotation cannot be confirmed": {want: "cannot confirm the new one in the status: write status", happens: func(c *cluster, secrets *withSecrets) {
			c.gate.refuse(errWebhook)
			c.handOver(secrets, "b", 5002)
			c.announce("b", metav1.ConditionTrue)
		}},
		"a rotation succeeds": {happens: func(c *cluster, secrets *withSecrets) {
			c.handOver(secrets, "b", 5002)
			c.announce("b", metav1.ConditionTrue)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			withPassword(t, func(c *cluster, secrets *withSecrets) {
				test.happens(c, secrets)
				time.Sleep(25 * time.Second)
				got, reported := strings.Join(c.pending(), "\n"), c.api.Told("RevocationPending", test.want)
				if !strings.Contains(got, test.want) || (got == "") != (test.want == "") || reported != (test.want != "" && !test.noEvent) {
					c.t.Errorf("pending: %q, event: %t; want %q", got, reported, test.want)
				}
				c.api.ForgetEvents()
				time.Sleep(25 * time.Second)
				if c.api.Told("RevocationPending", "") {
					c.t.Error("the event is repeated")
				}

				c.api.Refuse(nil)
				c.readOnly.Store(false)
				if c.api.Find("ada") != nil {
					c.delete("ada")
				}
				time.Sleep(2 * time.Minute)
				if c.expectAccess("in the end", "", 0); len(c.pending()) > 0 {
					c.t.Errorf("in the end: %q", c.pending())
				}
			})
		})
	}
}

func TestManyPendingRevocationsAreCounted(t *testing.T) {
	inCluster(t, func(c *cluster) {
		for i := range 12 {
			o := &v1alpha1.KafkaUser{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("user-", i), Namespace: namespace}, Spec: reads("orders")}
			must.Succeed(c.t, c.api.Create(c.t.Context(), o))
		}
		time.Sleep(time.Second)
		for i := range 12 {
			c.api.Edit(fmt.Sprint("user-", i), func(o *v1alpha1.KafkaUser) { o.Spec = reads(); makeInvalid(o) })
		}
		time.Sleep(25 * time.Second)
		if got := c.pending(); len(got) != 11 || !strings.Contains(got[10], "2 more") {
			c.t.Errorf("pending: %q", got)
		}
	})
}
