// Package operatortest gives tests of reconcilers an API server in memory that counts writes and
// can crash the operator between any two of them.
package operatortest

import (
	"context"
	"errors"
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	kubernetes "k8s.io/client-go/kubernetes/scheme"
	clienttesting "k8s.io/client-go/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// maxPasses is how often Converge reconciles before it calls the work endless.
const maxPasses = 20

var errCrashed = errors.New("the operator has crashed")

// API is an API server and an event recorder for one goroutine.
type API struct {
	// Client is the operator's, and its writes are counted. Admin is the test's own.
	Client, Admin client.WithWatch
	Writes        int
	// Events are those recorded, each as "name: reason: note".
	Events []string
	// Warnings are the reasons of the events of that type.
	Warnings []string

	t       *testing.T
	crashAt int  // number of the write that the operator does not reach; 0: none
	crashed bool // until the end of the pass
}

// New returns an empty API.
func New(t *testing.T) *API {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := errors.Join(kubernetes.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	a := &API{t: t}
	a.Admin = fake.NewClientBuilder().WithScheme(scheme).
		// The default tracker keeps managed fields, which is slow.
		WithObjectTracker(clienttesting.NewObjectTracker(scheme, kubernetes.Codecs.UniversalDecoder())).
		WithIndex(&corev1.Event{}, "involvedObject.uid", involvedUID).
		WithStatusSubresource(&v1alpha1.KafkaUser{}, &v1alpha1.KafkaTopic{}, &v1alpha1.KafkaCluster{}).WithReturnManagedFields().Build()
	a.Client = interceptor.NewClient(a.Admin, interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, with ...client.CreateOption) error {
			return a.write(func() error { return c.Create(ctx, o, with...) })
		},
		Update: func(ctx context.Context, c client.WithWatch, o client.Object, with ...client.UpdateOption) error {
			return a.write(func() error { return c.Update(ctx, o, with...) })
		},
		Delete: func(ctx context.Context, c client.WithWatch, o client.Object, with ...client.DeleteOption) error {
			return a.write(func() error { return c.Delete(ctx, o, with...) })
		},
		SubResourcePatch: func(
			ctx context.Context, c client.Client, name string, o client.Object, p client.Patch,
			with ...client.SubResourcePatchOption,
		) error {
			return a.write(func() error { return c.SubResource(name).Patch(ctx, o, p, with...) })
		},
	})
	return a
}

func involvedUID(o client.Object) []string {
	if event, is := o.(*corev1.Event); is {
		return []string{string(event.InvolvedObject.UID)}
	}
	return nil
}

func (a *API) write(do func() error) error {
	if a.Writes+1 == a.crashAt {
		a.crashAt, a.crashed = 0, true
	}
	if a.crashed {
		return errCrashed
	}
	a.Writes++
	return do()
}

// Eventf makes API an events.EventRecorder.
func (a *API) Eventf(regarding, _ runtime.Object, severity, reason, _, note string, args ...any) {
	if o, ok := regarding.(client.Object); ok && !a.crashed {
		a.Events = append(a.Events, o.GetName()+": "+reason+": "+fmt.Sprintf(note, args...))
		if severity == corev1.EventTypeWarning {
			a.Warnings = append(a.Warnings, reason)
		}
	}
}

// Converge calls pass until a whole pass writes nothing. An error fails the test, unless it comes
// from a planned crash.
func (a *API) Converge(pass func() error) {
	a.t.Helper()
	for range maxPasses {
		before := a.Writes
		err := pass()
		switch {
		case a.crashed:
			a.crashed = false
		case err != nil:
			a.t.Fatal(err)
		case a.Writes == before:
			return
		}
	}
	a.t.Fatalf("the operator still writes after %d passes", maxPasses)
}

// CrashAtEachWrite runs scenario once for each write in it, each time on a new API, where the
// operator crashes just before that write. The last run has no crash. It starts no subtests, so it
// works inside of synctest.Test.
func CrashAtEachWrite(t *testing.T, scenario func(*API)) {
	t.Helper()
	write := 0
	defer func() { t.Logf("the last crash was planned for write %d", write) }()
	for !t.Failed() {
		write++
		a := New(t)
		a.crashAt = write
		scenario(a)
		if a.crashAt != 0 {
			return
		}
	}
}
