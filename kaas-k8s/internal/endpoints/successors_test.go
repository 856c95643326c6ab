package endpoints_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/internal/endpoints"
)

// statefulSet is what the API server shows to the broker in kaas-0.
type statefulSet struct {
	// pods has a letter for each: s is serving, u is unready, t is terminating and serving, e is
	// terminating and unready, and - has no address.
	pods     string
	replicas int32
	rollout  bool
	err      error
}

func (s *statefulSet) Get(_ context.Context, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	if set, is := o.(*appsv1.StatefulSet); is {
		set.Name, set.Spec.Replicas = key.Name, &s.replicas
		if s.rollout {
			set.Status.UpdateRevision = "new"
		}
	}
	return s.err
}

func (s *statefulSet) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	var slice discoveryv1.EndpointSlice
	for i, state := range s.pods {
		if state != '-' {
			slice.Endpoints = append(slice.Endpoints, discoveryv1.Endpoint{
				TargetRef:  &corev1.ObjectReference{Name: fmt.Sprint("kaas-", i)},
				Conditions: discoveryv1.EndpointConditions{Serving: new(state == 's' || state == 't'), Terminating: new(state == 't' || state == 'e')},
			})
		}
	}
	if slices, is := list.(*discoveryv1.EndpointSliceList); is {
		slices.Items = []discoveryv1.EndpointSlice{slice}
	}
	return s.err
}

func (s *statefulSet) successors() *endpoints.Successors {
	return &endpoints.Successors{Client: s, Set: client.ObjectKey{Namespace: "kafka", Name: "kaas"}, Service: "kaas-brokers", Self: "kaas-0"}
}

func TestSuccessorPending(t *testing.T) {
	const moment, later = 100 * time.Millisecond, 5 * time.Second
	for name, test := range map[string]struct {
		set   statefulSet
		apart time.Duration
		want  bool
	}{
		"another pod is ready":               {statefulSet{pods: "tus", replicas: 3}, 0, false},
		"the other pod is starting":          {statefulSet{pods: "tu", replicas: 2}, 0, true},
		"the other pod has no address yet":   {statefulSet{pods: "t-", replicas: 2}, later, true},
		"the other pod is still terminating": {statefulSet{pods: "te", replicas: 2}, later, true},
		"a rollout meets an eviction":        {statefulSet{pods: "te", replicas: 2, rollout: true}, moment, true},
		"two stop while a third starts":      {statefulSet{pods: "ttu", replicas: 3}, 0, true},
		"all pods are deleted, this first":   {statefulSet{pods: "tt", replicas: 2}, 0, false},
		"all pods are deleted, this last":    {statefulSet{pods: "te", replicas: 2}, moment, false},
		"all are deleted, one without node":  {statefulSet{pods: "tt-", replicas: 3}, 0, false},
		"the other pod may wait for this":    {statefulSet{pods: "tt", replicas: 2, rollout: true}, 0, false},
		"scaled to zero":                     {statefulSet{pods: "tu", replicas: 0}, later, false},
		"a single broker":                    {statefulSet{pods: "t", replicas: 1}, later, false},
		"the other pod is scaled away":       {statefulSet{pods: "te", replicas: 1}, later, false},
		"this pod gets no clients":           {statefulSet{pods: "eu", replicas: 2}, later, false},
		"no API server":                      {statefulSet{pods: "tu", replicas: 2, err: errors.New("down")}, later, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.set.successors().Pending(t.Context(), test.apart); got != test.want {
				t.Errorf("got %t", got)
			}
		})
	}
}

func TestWaitOutlastsAnOutageButNotAnUninstall(t *testing.T) {
	for _, uninstalled := range []error{
		apierrors.NewNotFound(appsv1.Resource("statefulsets"), "kaas"),
		apierrors.NewForbidden(appsv1.Resource("statefulsets"), "kaas", errors.New("no Role")),
		apierrors.NewUnauthorized("no ServiceAccount"),
	} {
		set := &statefulSet{pods: "tu", replicas: 2}
		successors := set.successors()
		for _, set.err = range []error{nil, context.DeadlineExceeded, uninstalled} {
			if got := successors.Pending(t.Context(), 0); got == errors.Is(set.err, uninstalled) {
				t.Errorf("after %v: %t", set.err, got)
			}
		}
	}
}

func TestNoneReady(t *testing.T) {
	for pods, want := range map[string]bool{"us": false, "uts": false, "ut": true, "su": true} {
		if got := (&statefulSet{pods: pods}).successors().NoneReady(t.Context()); got != want {
			t.Errorf("pods %s: %t", pods, got)
		}
	}
}
