package lease_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kaas-rs/kaas/kaas-k8s/internal/lease"
)

// api is an API server with a namespace that can be unavailable.
type api struct {
	client.WithWatch
	unavailable atomic.Bool
}

var errUnavailable = errors.New("the API server is away")

func newAPI(t *testing.T) *api {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := errors.Join(coordinationv1.AddToScheme(scheme), appsv1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	a := &api{}
	a.WithWatch = fake.NewClientBuilder().WithScheme(scheme).WithInterceptorFuncs(interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, options ...client.GetOption) error {
			if a.unavailable.Load() {
				return errUnavailable
			}
			return c.Get(ctx, key, o, options...)
		},
		Update: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.UpdateOption) error {
			if a.unavailable.Load() {
				return errUnavailable
			}
			if o.GetResourceVersion() == "" {
				t.Error("written without a resourceVersion")
			}
			return c.Update(ctx, o, options...)
		},
	}).Build()
	return a
}

func (a *api) of(cluster string) *lease.Lease {
	return lease.New(lease.Options{Client: a, Namespace: "data", ClusterID: cluster, Logger: zerolog.Nop()})
}

func (a *api) holder(t *testing.T) string {
	t.Helper()
	l := &coordinationv1.Lease{}
	if err := a.WithWatch.Get(t.Context(), types.NamespacedName{Namespace: "data", Name: lease.Name}, l); err != nil {
		t.Fatal(err)
	}
	return *l.Spec.HolderIdentity
}

// term is a controller's work, which can be seen to run.
type term struct {
	works atomic.Bool
	end   func()
}

func hold(l *lease.Lease, holder string, epoch int32) *term {
	ctx, cancel := context.WithCancel(context.Background())
	t := &term{}
	var work sync.WaitGroup
	work.Go(func() {
		l.Hold(ctx, holder, epoch, func(ctx context.Context) {
			t.works.Store(true)
			<-ctx.Done()
			t.works.Store(false)
		})
	})
	t.end = func() { cancel(); work.Wait() }
	return t
}

func TestLeaseShowsTheController(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPI(t)
		first := hold(a.of("one"), "kaas-0_3", 7)
		defer first.end()
		time.Sleep(21 * time.Second)
		l := &coordinationv1.Lease{}
		if err := a.Get(t.Context(), types.NamespacedName{Namespace: "data", Name: lease.Name}, l); err != nil {
			t.Fatal(err)
		}
		if *l.Spec.HolderIdentity != "kaas-0_3" || *l.Spec.LeaseTransitions != 7 || l.Annotations[lease.ClusterIDAnnotation] != "one" {
			t.Errorf("%+v", l)
		}
		if renewed := l.Spec.RenewTime.Sub(l.Spec.AcquireTime.Time).Round(time.Second); renewed != 20*time.Second {
			t.Errorf("renewed %v after it was acquired", renewed)
		}
		if !first.works.Load() {
			t.Error("the controller does not work")
		}
	})
}

// Of two controllers that both believe to be it, the later one is shown, and both go on: the Lease
// decides nothing.
func TestLaterControllerIsShown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPI(t)
		old := hold(a.of("one"), "kaas-0_3", 7)
		defer old.end()
		time.Sleep(time.Second)
		next := hold(a.of("one"), "kaas-1_4", 8)
		defer next.end()
		for range 60 {
			time.Sleep(time.Second)
			synctest.Wait()
			if holder := a.holder(t); holder != "kaas-1_4" {
				t.Fatalf("shows %s", holder)
			}
		}
		if !old.works.Load() || !next.works.Load() {
			t.Error("a Lease has ended a controller's work")
		}
		next.end()
		time.Sleep(30 * time.Second)
		if holder := a.holder(t); holder != "kaas-0_3" {
			t.Errorf("with epochs that went back, as after a restore, it still shows %s", holder)
		}
	})
}

func TestWorkGoesOnWithoutTheAPI(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPI(t)
		controller := hold(a.of("one"), "kaas-0_3", 7)
		defer controller.end()
		time.Sleep(time.Second)
		a.unavailable.Store(true)
		time.Sleep(time.Hour)
		if !controller.works.Load() {
			t.Error("the controller has stopped working")
		}
		a.unavailable.Store(false)
		time.Sleep(10 * time.Second)
		if !controller.works.Load() {
			t.Error("the controller has stopped working")
		}
	})
}

// The second cluster of a namespace waits, and says why, until the first one is gone.
func TestSecondCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAPI(t)
		first := hold(a.of("one"), "kaas-0_3", 7)
		time.Sleep(time.Second)
		lateCluster := a.of("two")
		if err := lateCluster.Refusal(); !errors.Is(err, lease.ErrUnread) {
			t.Errorf("before it looked: %v", err)
		}
		second := hold(lateCluster, "other-0_1", 90)
		defer second.end()
		time.Sleep(time.Minute)
		a.unavailable.Store(true) // for both: that makes neither look dead
		time.Sleep(time.Hour)
		a.unavailable.Store(false)
		time.Sleep(time.Minute)
		if second.works.Load() || !first.works.Load() {
			t.Error("the second cluster works in the namespace of the first")
		}
		err := lateCluster.Refusal()
		if !errors.Is(err, lease.ErrTaken) || !strings.Contains(err.Error(), "cluster one, whose controller is kaas-0_3. Install each release into a namespace of its own") {
			t.Errorf("refused with %v", err)
		}
		first.end()
		time.Sleep(21 * time.Second)
		if err := lateCluster.Refusal(); err != nil || !second.works.Load() || a.holder(t) != "other-0_1" {
			t.Errorf("the first cluster is gone, and the second: %v", err)
		}
		back := hold(a.of("one"), "kaas-0_3", 8)
		defer back.end()
		time.Sleep(time.Minute)
		if back.works.Load() || !second.works.Load() {
			t.Error("both work, or none")
		}
	})
}

func TestRefusedReleaseWaitsForTheDeletionOfTheLease(t *testing.T) {
	for name, c := range map[string]struct {
		set              string
		overlap, refused bool
	}{
		"a second release":              {"kaas-2", true, true},
		"a successor":                   {"other", false, false},
		"the release on another volume": {"kaas", true, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := newAPI(t)
				start := func() *term {
					defer time.Sleep(time.Minute)
					return hold(lease.New(lease.Options{Client: a, Namespace: "data", ClusterID: "two", StatefulSet: c.set}), c.set+"-0_1", 1)
				}
				first := hold(a.of("one"), "kaas-0_3", 7)
				if time.Sleep(time.Second); c.overlap {
					start().end()
				}
				first.end()
				second := start()
				defer second.end()
				if second.works.Load() == c.refused {
					t.Fatalf("while the first release is down, the second works: %t", c.refused)
				}
				stored := &coordinationv1.Lease{}
				stored.Namespace, stored.Name = "data", lease.Name
				err := a.Delete(t.Context(), stored)
				if time.Sleep(time.Minute); err != nil || !second.works.Load() {
					t.Errorf("it does not work after the deletion of the Lease: %v", err)
				}
			})
		})
	}
}
