//go:build kubernetes

package main

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
)

func TestPodReportsAnUnavailableAPIServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		back := make(chan struct{})
		var allowed atomic.Bool
		api := interceptor.NewClient(kubernetes(t, back), interceptor.Funcs{
			SubResourcePatch: func(ctx context.Context, c client.Client, name string, o client.Object, patch client.Patch, _ ...client.SubResourcePatchOption) error {
				if !allowed.Load() {
					return apierrors.NewForbidden(corev1.Resource("pods/status"), o.GetName(), errors.New("no Role"))
				}
				return c.SubResource(name).Patch(ctx, o, patch)
			},
		})
		expectAfter := runPod(t, api)
		expectAfter(10*time.Second, "")
		expectAfter(20*time.Second, "the Kubernetes API server cannot be reached")
		close(back)
		expectAfter(time.Minute, `pods/status "kaas-0" is forbidden`)
		allowed.Store(true)
		expectAfter(time.Minute, "")
	})
}

func TestPodReportsAMissingToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { runPod(t, nil)(time.Second, "set automountServiceAccountToken") })
}

// runPod starts a broker in a pod. The result checks its problem of the kind APIServerUnavailable after
// some virtual time; empty words mean that it has none.
func runPod(t *testing.T, api client.WithWatch) (expectAfter func(time.Duration, string)) {
	p, _ := newPod(t, api)
	c, err := config.Load(config.Input{Args: []string{"--listeners", "PLAINTEXT://10.0.0.1:9092", "--health-addr", "off"}})
	must.Succeed(t, err)
	b, err := broker.Open(t.Context(), broker.Options{Config: c, Listen: memnet.New().Host("10.0.0.1").Listen})
	must.Succeed(t, err)
	var work sync.WaitGroup
	t.Cleanup(work.Wait)
	work.Go(func() {
		if err := b.Run(t.Context()); err != nil {
			t.Error(err)
		}
	})
	work.Go(func() { p.Run(t.Context(), podBroker{b}) })
	return func(delay time.Duration, words string) {
		t.Helper()
		time.Sleep(delay)
		problems, _ := b.ClusterProblems(t.Context())
		message := ""
		for _, problem := range problems {
			if problem.Kind == declare.APIServerUnavailable {
				message = problem.Message
			}
		}
		if !strings.Contains(message, words) || words == "" && message != "" {
			t.Errorf("the problem is %q, want %q", message, words)
		}
	}
}
