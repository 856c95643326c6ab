package users_test

import (
	"context"
	"encoding/json"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/users"
	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/must"
)

// withSecrets adds Secrets to an API server.
type withSecrets struct {
	client.WithWatch
	data sync.Map // name of the Secret to its data
}

func (s *withSecrets) Get(_ context.Context, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	data, found := s.data.Load(key.Name)
	if !found {
		return apierrors.NewNotFound(corev1.Resource("secrets"), key.Name)
	}
	o.(*corev1.Secret).Data = data.(map[string][]byte)
	return nil
}

// iterations tells a user's verifiers apart, as Kafka's tools see them; 0 means no password.
func (c *cluster) iterations(user string) int32 {
	response, err := kmsg.NewPtrDescribeUserSCRAMCredentialsRequest().RequestWith(c.t.Context(), c.client)
	must.Succeed(c.t, err)
	for _, row := range response.Results {
		if row.User == user {
			return row.CredentialInfos[0].Iterations
		}
	}
	return 0
}

// handOver puts a verifier of ada into the shared Secrets, as the operator does.
func (c *cluster) handOver(secrets *withSecrets, revision string, iterations int) {
	verifier, err := scram.NewVerifier(auth.ScramSHA512, "pencil", iterations)
	must.Succeed(c.t, err)
	entry, err := json.Marshal(auth.Credential{Revision: revision, Mechanism: auth.ScramSHA512, Verifier: verifier})
	must.Succeed(c.t, err)
	secrets.data.Store("kaas-credentials", map[string][]byte{"other": []byte("garbage")})
	secrets.data.Store("kaas-credentials-1", map[string][]byte{"ada": entry})
}

// announce writes the operator's part of ada's status.
func (c *cluster) announce(revision string, status metav1.ConditionStatus) {
	c.api.Edit("ada", func(o *v1alpha1.KafkaUser) {
		o.Status.PasswordRevision = revision
		meta.SetStatusCondition(&o.Status.Conditions, metav1.Condition{
			Type: v1alpha1.ConditionCredentialsReady, Status: status, Reason: "Its",
			ObservedGeneration: o.Generation + 1, // Edit raises it
		})
	})
}

func (s *withSecrets) connect(o *users.Options) {
	s.WithWatch, o.Client, o.Operator = o.Client, s, true
}

func TestPasswordComesFromTheOperator(t *testing.T) {
	secrets := &withSecrets{}
	inCluster(t, func(c *cluster) {
		handOver := func(revision string, iterations int) { c.handOver(secrets, revision, iterations) }
		announce := c.announce
		spec := reads("orders")
		spec.Authentication = &v1alpha1.UserAuthentication{Type: v1alpha1.AuthenticationScramSHA512}
		for _, step := range []struct {
			name, ready, applied string
			iterations           int32
			do                   func()
		}{
			{"operator away", "Unknown WaitingForOperator", "", 0, func() { c.apply("ada", spec) }},
			{"announced", "Unknown Trouble", "", 0, func() { announce("a", metav1.ConditionTrue) }},
			{"another revision", "Unknown Trouble", "", 0, func() { handOver("stale", 5000) }},
			{"handed over", "True", "a", 5001, func() { handOver("a", 5001) }},
			{"rotated", "True", "b", 5002, func() { handOver("b", 5002); announce("b", metav1.ConditionTrue) }},
			{"Secrets lost, new term", "True", "b", 5002, func() { secrets.data.Clear(); c.pause()() }},
			{"operator complains", "False Its", "b", 5002, func() { announce("b", metav1.ConditionFalse) }},
			{"revoked", "False Its", "", 0, func() { announce("", metav1.ConditionFalse) }},
			{"given again", "True", "c", 5003, func() { handOver("c", 5003); announce("c", metav1.ConditionTrue) }},
			{"no authentication", "True", "", 0, func() {
				c.api.Edit("ada", func(o *v1alpha1.KafkaUser) { o.Spec.Authentication = nil })
			}},
		} {
			step.do()
			c.settle()
			c.expect(step.name, "orders")
			ready, applied := c.condition("ada", "Ready"), c.api.Find("ada").Status.AppliedPasswordRevision
			if got := c.iterations("ada"); !strings.HasPrefix(ready, step.ready) || applied != step.applied || got != step.iterations {
				c.t.Errorf("%s: %s, revision %q, %d iterations", step.name, ready, applied, got)
			}
		}
	}, secrets.connect)
}

func TestFailedCopyShowsInReadyAndKeepsThePassword(t *testing.T) {
	secrets := &withSecrets{}
	inCluster(t, func(c *cluster) {
		spec := reads("orders")
		spec.Authentication = &v1alpha1.UserAuthentication{Type: v1alpha1.AuthenticationScramSHA512}
		spec.SecretNamespaces = []string{"shop"}
		c.apply("ada", spec)
		c.handOver(secrets, "a", 5001)
		for status, want := range map[metav1.ConditionStatus]string{"False": "False OfTheCopy", "True": "True Applied"} {
			c.api.Edit("ada", func(o *v1alpha1.KafkaUser) {
				meta.SetStatusCondition(&o.Status.Conditions, metav1.Condition{
					Type: v1alpha1.ConditionSecretCopied, Status: status, Reason: "OfTheCopy",
					ObservedGeneration: o.Generation + 2, // this Edit and that of announce raise it
				})
			})
			c.announce("a", metav1.ConditionTrue)
			c.settle()
			if ready, got := c.condition("ada", "Ready"), c.iterations("ada"); !strings.HasPrefix(ready, want) || got != 5001 {
				c.t.Errorf("SecretCopied is %s: %s, %d iterations", status, ready, got)
			}
		}
	}, secrets.connect)
}
