package users_test

import (
	"context"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/users"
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

func TestLostFieldsRevokeNothingAndDelayNoRevocation(t *testing.T) {
	var find func(string) any
	detector := detectorOf(func(name string) any { return find(name) })
	inCluster(t, func(c *cluster) {
		find = func(name string) any { return c.api.Find(name) }
		c.apply("ada", reads("bills", "orders"))
		written := c.api.Writes()
		c.api.Edit("ada", func(o *v1alpha1.KafkaUser) {
			o.Spec.Authorization, o.ManagedFields = nil, managing("authorization")
			o.Generation--
		})
		c.settle()
		c.expect("the ACLs are lost", "bills orders")
		if c.api.Writes() != written || !strings.Contains(detector.Problem(), "spec.authorization") {
			t.Errorf("%d writes, and the problem %q", c.api.Writes()-written, detector.Problem())
		}
		c.api.Edit("ada", func(o *v1alpha1.KafkaUser) { o.Spec, o.ManagedFields = reads("bills"), managing("secretNamespaces") })
		c.settle()
		c.expect("another field is lost", "bills")
		c.delete("ada")
		c.settle()
		c.expect("deleted", "")
	}, func(o *users.Options) { o.Pruning = detector })
}
