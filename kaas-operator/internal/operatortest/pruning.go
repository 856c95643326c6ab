package operatortest

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// Detector returns one that has seen no resource yet, as after a restart.
func (a *API) Detector() *pruning.Detector {
	return pruning.New(func(ctx context.Context, kind, namespace, name string) (*unstructured.Unstructured, error) {
		o := &unstructured.Unstructured{}
		o.SetGroupVersionKind(v1alpha1.GroupVersion().WithKind(kind))
		return o, a.Admin.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, o)
	})
}

// Managing returns the managed fields of a resource whose author has set a field of the spec.
func Managing(field string) []metav1.ManagedFieldsEntry {
	return []metav1.ManagedFieldsEntry{{
		Manager: "author", Operation: metav1.ManagedFieldsOperationApply, APIVersion: v1alpha1.GroupVersion().String(),
		FieldsType: "FieldsV1", FieldsV1: metav1.NewFieldsV1(`{"f:spec":{"f:` + field + `":{}}}`),
	}}
}
