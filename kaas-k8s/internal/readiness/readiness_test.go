package readiness_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kaas-rs/kaas/kaas-k8s/internal/readiness"
)

// world is a pod whose broker says what the test wants.
type world struct {
	t           *testing.T
	client      client.Client
	ready       atomic.Pointer[error]
	unavailable atomic.Bool
	calls       atomic.Int32
	late        atomic.Pointer[func() error] // delivers the last call that has failed
}

func play(t *testing.T, test func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		scheme := runtime.NewScheme()
		if err := corev1.AddToScheme(scheme); err != nil {
			t.Fatal(err)
		}
		other := corev1.PodCondition{Type: corev1.PodScheduled, Status: corev1.ConditionTrue}
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "data", Name: "kaas-0"}, Status: corev1.PodStatus{Conditions: []corev1.PodCondition{other}}}
		w := &world{t: t}
		w.client = fake.NewClientBuilder().WithScheme(scheme).WithObjects(pod).WithStatusSubresource(pod).WithInterceptorFuncs(interceptor.Funcs{
			SubResourcePatch: func(ctx context.Context, c client.Client, subresource string, o client.Object, patch client.Patch, options ...client.SubResourcePatchOption) error {
				w.calls.Add(1)
				if w.unavailable.Load() {
					w.late.Store(new(func() error { return c.SubResource(subresource).Patch(t.Context(), o, patch, options...) }))
					return errors.New("away")
				}
				return c.SubResource(subresource).Patch(ctx, o, patch, options...)
			},
		}).Build()
		w.say(errors.New("4 to go"))
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			readiness.Run(ctx, readiness.Options{
				Client: w.client, Namespace: "data", Pod: "kaas-0", Logger: zerolog.Nop(),
				Ready: func() error { return *w.ready.Load() },
			})
		}()
		synctest.Wait()
		test(w)
		cancel()
		<-ended
	})
}

func (w *world) say(err error) { w.ready.Store(&err) }

func (w *world) expect(status corev1.ConditionStatus, reason, message string) (since time.Time) {
	w.t.Helper()
	synctest.Wait()
	pod := &corev1.Pod{}
	if err := w.client.Get(w.t.Context(), client.ObjectKey{Namespace: "data", Name: "kaas-0"}, pod); err != nil {
		w.t.Fatal(err)
	}
	if len(pod.Status.Conditions) != 2 {
		w.t.Fatalf("conditions %+v", pod.Status.Conditions)
	}
	for _, c := range pod.Status.Conditions {
		if c.Type != readiness.Condition {
			continue
		}
		if c.Status != status || c.Reason != reason || c.Message != message {
			w.t.Errorf("%+v, want %s, %s, %s", c, status, reason, message)
		}
		since = c.LastTransitionTime.Time
	}
	return since
}

func TestConditionFollowsTheBroker(t *testing.T) {
	play(t, func(w *world) {
		begun := w.expect(corev1.ConditionFalse, "NotServing", "4 to go")
		w.say(errors.New("3 to go"))
		time.Sleep(11 * time.Second)
		if since := w.expect(corev1.ConditionFalse, "NotServing", "3 to go"); !since.Equal(begun) {
			w.t.Errorf("it seems to have changed at %v", since)
		}
		w.say(nil)
		time.Sleep(time.Second)
		if since := w.expect(corev1.ConditionTrue, "Serving", ""); !since.After(begun) {
			w.t.Errorf("it seems to be the same since %v", since)
		}
		calls := w.calls.Load()
		time.Sleep(time.Hour)
		if more := w.calls.Load() - calls; more > 0 {
			w.t.Errorf("%d calls though nothing has changed", more)
		}
	})
}

func TestConditionIsReportedWhenTheAPIIsBack(t *testing.T) {
	play(t, func(w *world) {
		w.unavailable.Store(true)
		w.say(nil)
		calls := w.calls.Load()
		time.Sleep(10 * time.Minute)
		if tried := w.calls.Load() - calls; tried < 10 || tried > 60 {
			w.t.Errorf("tried %d times in ten minutes", tried)
		}
		w.expect(corev1.ConditionFalse, "NotServing", "4 to go")
		w.unavailable.Store(false)
		time.Sleep(20 * time.Second)
		w.expect(corev1.ConditionTrue, "Serving", "")
	})
}

// A broker whose node is cut off says that it is not ready. The call times out, and reaches the API
// server when the network is back.
func TestLateCallIsCorrected(t *testing.T) {
	for _, delay := range []time.Duration{0, 2 * time.Minute} {
		play(t, func(w *world) {
			w.say(nil)
			time.Sleep(time.Minute)
			w.unavailable.Store(true)
			w.say(errors.New("cut off"))
			time.Sleep(time.Minute)
			w.say(nil)
			w.unavailable.Store(false)
			time.Sleep(delay)
			if err := (*w.late.Load())(); err != nil {
				w.t.Fatal(err)
			}
			time.Sleep(20 * time.Second)
			w.expect(corev1.ConditionTrue, "Serving", "")

			time.Sleep(10 * time.Minute)
			calls := w.calls.Load()
			time.Sleep(10 * time.Minute)
			if more := w.calls.Load() - calls; more > 0 {
				w.t.Errorf("%d calls long after the outage", more)
			}
		})
	}
}

func TestFullVolumeHasItsOwnReason(t *testing.T) {
	play(t, func(w *world) {
		for _, cause := range []error{syscall.ENOSPC, syscall.EDQUOT} {
			w.say(fmt.Errorf("/data: %w", cause))
			time.Sleep(11 * time.Second)
			w.expect(corev1.ConditionFalse, "VolumeFull", "/data: "+cause.Error())
		}
	})
}
