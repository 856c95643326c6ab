package readiness_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/internal/readiness"
)

// rollout is a StatefulSet of three pods, and the broker in one of them.
type rollout struct {
	client.Reader
	seconds        string
	updated, ready int32
	terminating    bool // all ready pods
	apiErr         error
	brokerErr      error
}

func (r *rollout) Get(_ context.Context, _ client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	if set, ok := o.(*appsv1.StatefulSet); ok {
		set.Annotations = map[string]string{readiness.MinReadyAnnotation: r.seconds}
		set.Status = appsv1.StatefulSetStatus{Replicas: 3, UpdatedReplicas: r.updated, ReadyReplicas: r.ready}
	}
	return r.apiErr
}

func TestPacer(t *testing.T) {
	down := errors.New("down")
	type changes map[int]func(*rollout) // by second
	for name, test := range map[string]struct {
		changes changes
		readyAt int
	}{
		"others wait to be replaced": {nil, 60},
		"the last of an update":      {changes{0: func(r *rollout) { r.updated = 3 }}, 0},
		"no other broker is ready":   {changes{0: func(r *rollout) { r.ready = 0 }}, 10},
		"the others fail meanwhile":  {changes{7: func(r *rollout) { r.ready = 0 }}, 17},
		"the others are stopping":    {changes{7: func(r *rollout) { r.terminating = true }}, 17},
		"the others take over":       {changes{0: func(r *rollout) { r.ready = 0 }, 4: func(r *rollout) { r.ready = 2 }}, 60},
		"no annotation":              {changes{0: func(r *rollout) { r.seconds = "" }}, 0},
		"the delay is shortened":     {changes{7: func(r *rollout) { r.seconds = "20" }}, 20},
		"the broker falters":         {changes{30: func(r *rollout) { r.brokerErr = down }, 35: func(r *rollout) { r.brokerErr = nil }}, 95},
		"no API server":              {changes{0: func(r *rollout) { r.apiErr = down }}, 10},
		"the API server goes away":   {changes{7: func(r *rollout) { r.apiErr = down }}, 60},
		"no permission":              {changes{0: func(r *rollout) { r.apiErr = apierrors.NewForbidden(appsv1.Resource("statefulsets"), "kaas", down) }}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := &rollout{seconds: "60", updated: 1, ready: 2}
				p := &readiness.Pacer{Client: r, NoneReady: func(context.Context) bool { return r.terminating }}
				for second := range test.readyAt + 1 {
					if change := test.changes[second]; change != nil {
						change(r)
					}
					if p.Err() == nil {
						t.Fatalf("the probe passes before second %d", second)
					}
					if err := p.Check(t.Context(), r.brokerErr); (err == nil) != (second == test.readyAt) {
						t.Fatalf("second %d: %v; want ready at %d", second, err, test.readyAt)
					}
					time.Sleep(time.Second)
				}
				*r = rollout{seconds: "60", updated: 1, ready: 2}
				if !errors.Is(p.Check(t.Context(), down), down) || p.Check(t.Context(), nil) != nil || p.Err() != nil {
					t.Error("a pod that has been ready does not follow its broker")
				}
			})
		})
	}
}
