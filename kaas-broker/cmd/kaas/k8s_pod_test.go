//go:build kubernetes

package main

import (
	"context"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kaas-rs/kaas/kaas-auth/names"
	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const waitTimeout = 30 * time.Second

// kubernetes is an API server with the pod kaas-0 that answers nothing until back is closed.
func kubernetes(t *testing.T, back <-chan struct{}) client.WithWatch {
	t.Helper()
	scheme := runtime.NewScheme()
	must.Succeed(t, clientscheme.AddToScheme(scheme))
	must.Succeed(t, v1alpha1.AddToScheme(scheme))
	hang := func(ctx context.Context) error {
		select {
		case <-back:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "data", Name: "kaas-0"}}
	return fake.NewClientBuilder().WithScheme(scheme).WithObjects(pod).WithStatusSubresource(pod).WithInterceptorFuncs(interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, options ...client.GetOption) error {
			if err := hang(ctx); err != nil {
				return err
			}
			return c.Get(ctx, key, o, options...)
		},
		SubResourcePatch: func(ctx context.Context, c client.Client, subresource string, o client.Object, patch client.Patch, options ...client.SubResourcePatchOption) error {
			if err := hang(ctx); err != nil {
				return err
			}
			return c.SubResource(subresource).Patch(ctx, o, patch, options...)
		},
	}).Build()
}

// newPod returns the pod kaas-0 of the namespace data. Without api, it has no service account token.
func newPod(t *testing.T, api client.WithWatch, variables ...string) (*k8s.Pod, declare.Platform) {
	t.Helper()
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	p, _, err := k8s.NewPod(append(variables, "POD_NAME=kaas-0", "POD_NAMESPACE=data"))
	must.Succeed(t, err)
	platform, err := p.Platform(k8s.Options{Client: api})
	must.Succeed(t, err)
	return p, platform
}

// A broker in a pod serves while the API server hangs, and shows itself when that is back.
func TestBrokerInAPod(t *testing.T) {
	back := make(chan struct{})
	api := kubernetes(t, back)
	p, environ, err := k8s.NewPod([]string{
		"POD_NAME=kaas-0", "POD_NAMESPACE=data", "KAAS_CLUSTER_NAME=kaas", "KAAS_KEEP_DELETED=1h", "KAAS_DATA_DIR=" + t.TempDir(),
		"KAAS_LISTENERS=PLAINTEXT://127.0.0.1:0", "KAAS_PEER_LISTENER=127.0.0.1:0", "KAAS_HEALTH_ADDR=off",
	})
	if err != nil {
		t.Fatal(err)
	}
	c, err := config.Load(config.Input{Environ: environ})
	if err != nil {
		t.Fatal(err)
	}
	if len(c.Warnings) > 0 {
		t.Errorf("warnings: %v", c.Warnings)
	}
	if !c.Storage.GroupAccess {
		t.Error("a pod's files are not shared with its group")
	}
	platform, err := p.Platform(k8s.Options{Client: api})
	must.Succeed(t, err)
	platform.MayCreateCluster = func(context.Context) error { return nil } // only a new cluster needs the API server
	b, err := broker.Open(t.Context(), broker.Options{Config: c, Platform: platform})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	var work sync.WaitGroup
	defer work.Wait()
	defer stop()
	work.Go(func() {
		if err := b.Run(ctx); err != nil {
			t.Error(err)
		}
	})
	work.Go(func() { p.Run(ctx, podBroker{b}) })
	await(t, "the broker serves", func() bool { return b.Ready() == nil })

	close(back)
	await(t, "the pod is ready", func() bool {
		shown := &corev1.Pod{}
		err := api.Get(t.Context(), client.ObjectKey{Namespace: "data", Name: "kaas-0"}, shown)
		return err == nil && len(shown.Status.Conditions) == 1 && shown.Status.Conditions[0].Type == "kaas.rs/PartitionsReady" &&
			shown.Status.Conditions[0].Status == corev1.ConditionTrue
	})
	await(t, "the Lease shows the controller", func() bool {
		shown := &coordinationv1.Lease{}
		err := api.Get(t.Context(), client.ObjectKey{Namespace: "data", Name: "kaas-controller"}, shown)
		return err == nil && strings.HasPrefix(*shown.Spec.HolderIdentity, "kaas-0_")
	})
}

func TestAPIServerCheck(t *testing.T) {
	back := make(chan struct{})
	_, platform := newPod(t, kubernetes(t, back))
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	if platform.CheckPlatform(expired) == nil {
		t.Error("an API server that hangs passes")
	}
	close(back)
	if err := platform.CheckPlatform(t.Context()); err != nil {
		t.Errorf("without a Lease: %v", err)
	}
}

func TestPodSaysThatItsVolumeIsFull(t *testing.T) {
	if platform([]string{"POD_NAME=kaas-0"}).Waiting == nil {
		t.Error("the platform does not report a waiting broker")
	}
	back := make(chan struct{})
	close(back)
	api := kubernetes(t, back)
	p, _ := newPod(t, api)
	var work sync.WaitGroup
	t.Cleanup(work.Wait)
	work.Go(func() { p.ReportWaiting(t.Context(), func() error { return stores.ExplainFull(syscall.ENOSPC) }) })
	await(t, "the pod names the cause", func() bool {
		shown := &corev1.Pod{}
		err := api.Get(t.Context(), client.ObjectKey{Namespace: "data", Name: "kaas-0"}, shown)
		return err == nil && len(shown.Status.Conditions) == 1 && shown.Status.Conditions[0].Reason == "VolumeFull" &&
			strings.Contains(shown.Status.Conditions[0].Message, "kaas free-space")
	})
}

func await(t *testing.T, what string, is func() bool) {
	t.Helper()
	for deadline := time.Now().Add(waitTimeout); !is(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("not after %v: %s", waitTimeout, what)
		}
	}
}

func TestPlatformIsForPods(t *testing.T) {
	if platform([]string{"HOME=/root"}).Environ != nil {
		t.Error("a machine is taken for a pod")
	}
	if platform([]string{"POD_NAME=kaas-0"}).Environ == nil {
		t.Error("a pod is taken for a machine")
	}
}

func TestGroupAccessCanBeTurnedOff(t *testing.T) {
	_, environ, err := k8s.NewPod([]string{"POD_NAME=kaas-0", "POD_NAMESPACE=data", "KAAS_STORAGE_GROUP_ACCESS=false", "KAAS_DATA_DIR=" + t.TempDir()})
	must.Succeed(t, err)
	c, err := config.Load(config.Input{Environ: environ})
	if err != nil || c.Storage.GroupAccess {
		t.Errorf("got %+v, %v", c, err)
	}
}

func TestPodLearnsOfMappingRules(t *testing.T) {
	for rules, want := range map[string]bool{"DEFAULT": false, "RULE:^CN=[^.]*[.](.*)$/$1/": true} {
		parsed, err := names.Parse(rules)
		must.Succeed(t, err)
		c := &config.Config{Listeners: []config.Listener{{}, {Names: parsed}}}
		if got := authorizationOf(c).MapsPrincipals; got != want {
			t.Errorf("with %s, MapsPrincipals is %t", rules, got)
		}
	}
}
