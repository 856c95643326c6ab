package endpoints_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kaas-rs/kaas/kaas-k8s/internal/endpoints"
)

// world is a namespace with EndpointSlices, and a cluster with fenced brokers.
type world struct {
	t      *testing.T
	client client.Client

	mu      sync.Mutex
	fenced  []int32
	removed []int32
	refuse  bool
}

func play(t *testing.T, fenced []int32, test func(w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		scheme := runtime.NewScheme()
		if err := discoveryv1.AddToScheme(scheme); err != nil {
			t.Fatal(err)
		}
		w := &world{t: t, client: fake.NewClientBuilder().WithScheme(scheme).Build(), fenced: fenced}
		w.slice("other", "other-service", "kaas-0", "kaas-1", "kaas-2")
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			endpoints.Run(ctx, endpoints.Options{
				Client: w.client, Namespace: "data", Service: "kaas-brokers", Self: "kaas-0", Logger: zerolog.Nop(),
				PodOf:  func(broker int32) string { return fmt.Sprint("kaas-", broker) },
				Fenced: w.fencedBrokers, Remove: w.remove,
			})
		}()
		test(w)
		cancel()
		<-ended
	})
}

func (w *world) fencedBrokers() []int32 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.fenced)
}

func (w *world) remove(broker int32) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.refuse {
		return errors.New("it still leads something")
	}
	w.removed = append(w.removed, broker)
	w.fenced = slices.DeleteFunc(w.fenced, func(other int32) bool { return other == broker })
	return nil
}

// slice writes an EndpointSlice that names these pods.
func (w *world) slice(name, service string, pods ...string) {
	w.t.Helper()
	slice := &discoveryv1.EndpointSlice{ObjectMeta: metav1.ObjectMeta{Namespace: "data", Name: name, Labels: map[string]string{discoveryv1.LabelServiceName: service}}}
	if err := w.client.Delete(w.t.Context(), slice.DeepCopy()); client.IgnoreNotFound(err) != nil {
		w.t.Fatal(err)
	}
	for _, pod := range pods {
		slice.Endpoints = append(slice.Endpoints, discoveryv1.Endpoint{TargetRef: &corev1.ObjectReference{Kind: "Pod", Name: pod}})
	}
	if err := w.client.Create(w.t.Context(), slice); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) expect(removed ...int32) {
	w.t.Helper()
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.Equal(w.removed, removed) {
		w.t.Errorf("removed %v, want %v", w.removed, removed)
	}
}

func TestBrokerWhosePodIsGone(t *testing.T) {
	play(t, []int32{1, 2}, func(w *world) {
		w.slice("a", "kaas-brokers", "kaas-0")
		w.slice("b", "kaas-brokers", "kaas-1") // fenced, and its pod is expected to come back
		time.Sleep(time.Minute - time.Second)
		w.expect()
		time.Sleep(20 * time.Second)
		w.expect(2)
		time.Sleep(time.Hour)
		w.expect(2)
		w.slice("b", "kaas-brokers")
		time.Sleep(2 * time.Minute)
		w.expect(2, 1)
	})
}

// A pod that is replaced is missing for a moment, again and again in a bad hour.
func TestPodThatComesBack(t *testing.T) {
	play(t, []int32{2}, func(w *world) {
		for range 10 {
			w.slice("a", "kaas-brokers", "kaas-0")
			time.Sleep(50 * time.Second)
			w.slice("a", "kaas-brokers", "kaas-0", "kaas-2")
			time.Sleep(20 * time.Second)
		}
		w.expect()
	})
}

// What does not name this very pod is no list of the cluster's pods.
func TestListsThatSayNothing(t *testing.T) {
	play(t, []int32{1, 2}, func(w *world) {
		time.Sleep(time.Hour) // no slice at all
		w.slice("a", "kaas-brokers")
		time.Sleep(time.Hour)
		w.slice("a", "kaas-brokers", "kaas-1")
		time.Sleep(time.Hour)
		w.expect()
	})
}

func TestRefusedRemovalIsTriedAgain(t *testing.T) {
	play(t, []int32{2}, func(w *world) {
		w.slice("a", "kaas-brokers", "kaas-0")
		w.mu.Lock()
		w.refuse = true
		w.mu.Unlock()
		time.Sleep(10 * time.Minute)
		w.expect()
		w.mu.Lock()
		w.refuse = false
		w.mu.Unlock()
		time.Sleep(time.Minute)
		w.expect(2)
	})
}
