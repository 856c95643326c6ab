package topics_test

import (
	"context"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
)

// detectorOf reads the resources of a test.
func detectorOf(find func(name string) any) *pruning.Detector {
	return pruning.New(func(_ context.Context, _, _, name string) (*unstructured.Unstructured, error) {
		fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(find(name))
		return &unstructured.Unstructured{Object: fields}, err
	})
}

// managing says that an author has set a field of the spec.
func managing(field string) []metav1.ManagedFieldsEntry {
	return []metav1.ManagedFieldsEntry{{FieldsV1: metav1.NewFieldsV1(`{"f:spec":{"f:` + field + `":{}}}`)}}
}

func TestLostFieldRemovesNoSetting(t *testing.T) {
	api := newAPIServer()
	detector := detectorOf(func(name string) any { return api.Find(name) })
	inCluster(t, api, topics.Options{Pruning: detector}, func(c *cluster) {
		expect := func(when, retention string, listed bool) {
			c.t.Helper()
			c.settle()
			if got := c.topic("orders").Config["retention.ms"]; got != retention || (detector.Problem() != "") != listed {
				c.t.Errorf("%s: retention.ms is %q, and the problem %q", when, got, detector.Problem())
			}
		}
		c.apply("orders", v1alpha1.KafkaTopicSpec{Config: v1alpha1.TopicConfig{"retention.ms": v1alpha1.TextValue("1000")}})
		expect("applied", "1000", false)
		written := api.Writes()
		api.Edit("orders", func(o *v1alpha1.KafkaTopic) {
			o.Spec.Config, o.ManagedFields = nil, managing("config")
			o.Status.ObservedGeneration++ // Edit starts a new generation, and pruning does not
		})
		expect("lost", "1000", true)
		c.restart()
		if expect("in the next term", "1000", true); api.Writes() != written {
			c.t.Error("a write has erased the lost field")
		}
		api.Edit("orders", func(*v1alpha1.KafkaTopic) {})
		expect("changed by its author", "1000", true)
		c.expectReady("changed by its author", "orders", "False FieldsLost: an older CRD has dropped spec.config")
		api.Edit("orders", func(o *v1alpha1.KafkaTopic) { o.ManagedFields = nil })
		expect("removed by its author", "", false)
		c.expectReady("removed by its author", "orders", "True Served")
	})
}
