//go:build kubernetes

package main

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// A controller starts without the API server, and then finds no operator.
func TestPodReportsWhatHoldsUpRevocations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		back := make(chan struct{})
		api := kubernetes(t, back)
		p, platform := newPod(t, api, "KAAS_OPERATOR=true")
		spec := v1alpha1.KafkaUserSpec{Authentication: &v1alpha1.UserAuthentication{Type: v1alpha1.AuthenticationScramSHA512}}
		must.Succeed(t, api.Create(t.Context(), &v1alpha1.KafkaUser{ObjectMeta: metav1.ObjectMeta{Namespace: "data", Name: "ada"}, Spec: spec}))
		must.Succeed(t, api.Create(t.Context(), &v1alpha1.KafkaCluster{ObjectMeta: metav1.ObjectMeta{Namespace: "data", Name: "kaas"}}))
		encoded, err := json.Marshal(spec)
		must.Succeed(t, err)
		verifier, err := scram.NewVerifier(auth.ScramSHA512, "pencil", 0)
		must.Succeed(t, err)
		ada := declare.DeclaredUser{Name: "ada", Spec: encoded, Password: &auth.Credential{Revision: "a", Mechanism: auth.ScramSHA512, Verifier: verifier}}

		c, err := config.Load(config.Input{Args: []string{"--listeners", "PLAINTEXT://10.0.0.1:9092", "--health-addr", "off"}})
		must.Succeed(t, err)
		b, err := broker.Open(t.Context(), broker.Options{
			Config: c, Listen: memnet.New().Host("10.0.0.1").Listen,
			Elected: func(ctx context.Context, term declare.Term) {
				if _, err := term.DeclareUser(ctx, ada); err != nil {
					t.Error(err)
				}
				platform.Elected(ctx, term)
			},
		})
		must.Succeed(t, err)
		var work sync.WaitGroup
		defer work.Wait()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		work.Go(func() {
			if err := b.Run(ctx); err != nil {
				t.Error(err)
			}
		})
		work.Go(func() { p.Run(ctx, podBroker{b}) })

		expect := func(text string, want bool) {
			t.Helper()
			problems, _ := b.ClusterProblems(ctx)
			if want != slices.ContainsFunc(problems, func(p declare.Problem) bool {
				return p.Kind == declare.RevocationPending && strings.Contains(p.Message, text)
			}) {
				t.Errorf("%q: want %t, problems %+v", text, want, problems)
			}
		}
		time.Sleep(25 * time.Second)
		expect("cannot read the Lease", true)
		expect("the operator, which is down", false)
		close(back)
		time.Sleep(time.Minute)
		expect("cannot read the Lease", false)
		expect("the operator, which is down", true)
		expect("the KafkaUser ada", true)
	})
}
