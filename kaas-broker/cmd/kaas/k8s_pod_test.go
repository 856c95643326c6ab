//go:build kubernetes

package main

import (
	"context"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/rs/zerolog"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/identity"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/lease"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/readiness"
)

const waitTimeout = 30 * time.Second

// kubernetes is an API server with the pod kaas-0 that answers nothing until back is closed.
func kubernetes(t *testing.T, back <-chan struct{}) client.WithWatch {
	t.Helper()
	options, err := clientOptions()
	if err != nil {
		t.Fatal(err)
	}
	hang := func(ctx context.Context) error {
		select {
		case <-back:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "data", Name: "kaas-0"}}
	return fake.NewClientBuilder().WithScheme(options.Scheme).WithObjects(pod).WithStatusSubresource(pod).WithInterceptorFuncs(interceptor.Funcs{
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

// A broker in a pod serves while the API server hangs, and shows itself when that is back.
func TestBrokerInAPod(t *testing.T) {
	back := make(chan struct{})
	p := &pod{api: kubernetes(t, back), log: zerolog.Nop()}
	environ, err := p.identify([]string{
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
	b, err := broker.Open(t.Context(), broker.Options{Config: c, Elected: p.elected, MayCreateCluster: func(context.Context) error { return nil }})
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
	work.Go(func() { p.beside(ctx, b) })
	await(t, "the broker serves", func() bool { return b.Ready() == nil })

	close(back)
	await(t, "the pod is ready", func() bool {
		shown := &corev1.Pod{}
		err := p.api.Get(t.Context(), client.ObjectKey{Namespace: "data", Name: "kaas-0"}, shown)
		return err == nil && len(shown.Status.Conditions) == 1 && shown.Status.Conditions[0].Type == readiness.Condition &&
			shown.Status.Conditions[0].Status == corev1.ConditionTrue
	})
	await(t, "the Lease shows the controller", func() bool {
		shown := &coordinationv1.Lease{}
		err := p.api.Get(t.Context(), client.ObjectKey{Namespace: "data", Name: lease.Name}, shown)
		return err == nil && strings.HasPrefix(*shown.Spec.HolderIdentity, "kaas-0_")
	})
}

func TestAPIServerCheck(t *testing.T) {
	back := make(chan struct{})
	p := &pod{Pod: &identity.Pod{Namespace: "data"}, api: kubernetes(t, back)}
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	if p.checkAPIServer(expired) == nil {
		t.Error("an API server that hangs passes")
	}
	close(back)
	if err := p.checkAPIServer(t.Context()); err != nil {
		t.Errorf("without a Lease: %v", err)
	}
}

func TestPodSaysThatItsVolumeIsFull(t *testing.T) {
	if platform([]string{"POD_NAME=kaas-0"}).Waiting == nil {
		t.Error("the platform does not report a waiting broker")
	}
	back := make(chan struct{})
	close(back)
	p := &pod{Pod: &identity.Pod{Name: "kaas-0", Namespace: "data"}, api: kubernetes(t, back)}
	var work sync.WaitGroup
	t.Cleanup(work.Wait)
	work.Go(func() { p.waiting(t.Context(), func() error { return stores.ExplainFull(syscall.ENOSPC) }) })
	await(t, "the pod names the cause", func() bool {
		shown := &corev1.Pod{}
		err := p.api.Get(t.Context(), client.ObjectKey{Namespace: "data", Name: "kaas-0"}, shown)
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
	c, err := config.Load(config.Input{Environ: withGroupAccess([]string{"KAAS_STORAGE_GROUP_ACCESS=false"})})
	if err != nil || c.Storage.GroupAccess {
		t.Errorf("got %+v, %v", c, err)
	}
}
