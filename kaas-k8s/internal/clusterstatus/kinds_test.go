package clusterstatus_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/clusterstatus"
)

func TestEveryKindOfProblemIsAConditionAndAnEvent(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := errors.Join(corev1.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	for _, class := range declare.ProblemClasses() {
		t.Run(string(class.Kind), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { showsProblem(t, scheme, class) })
		})
	}
}

func showsProblem(t *testing.T, scheme *runtime.Scheme, class declare.ProblemClass) {
	const text = "42 things are wrong"
	cluster, events := &v1alpha1.KafkaCluster{ObjectMeta: metav1.ObjectMeta{Namespace: "data", Name: "kaas"}}, &corev1.EventList{}
	api := fake.NewClientBuilder().WithScheme(scheme).WithObjects(cluster).WithStatusSubresource(cluster).Build()
	runForAMinute := func(listed ...declare.Problem) *metav1.Condition {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		clusterstatus.Run(ctx, clusterstatus.Options{
			Client: api, Cluster: client.ObjectKeyFromObject(cluster), Pod: "kaas-0",
			Problems: func(context.Context) ([]declare.Problem, bool) { return listed, true },
		}, emptyTerm{})
		if err := errors.Join(api.Get(t.Context(), client.ObjectKeyFromObject(cluster), cluster), api.List(t.Context(), events)); err != nil {
			t.Fatal(err)
		}
		return meta.FindStatusCondition(cluster.Status.Conditions, class.Condition())
	}
	shown := runForAMinute(declare.Problem{Kind: class.Kind, Volume: "default", Message: text})
	if shown == nil || shown.Status != metav1.ConditionTrue || !strings.Contains(shown.Message, text) {
		t.Errorf("the condition is %v", shown)
	}
	if left := runForAMinute(); left != nil || len(events.Items) != 1 {
		t.Fatalf("after the problem: condition %v, events %v", left, events.Items)
	}
	if event := events.Items[0]; event.Type != corev1.EventTypeWarning || event.Reason != class.Condition() || !strings.Contains(event.Message, text) {
		t.Errorf("the event is %v", event)
	}
}

type emptyTerm struct{ clusterstatus.Term }

func (emptyTerm) Assignment() *assignment.Assignment { return assignment.Empty() }

func (emptyTerm) Partitions() (all, leaderless int) { return 0, 0 }
