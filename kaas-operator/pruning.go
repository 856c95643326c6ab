package operator

import (
	"context"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

func newDetector(uncached client.Reader) *pruning.Detector {
	return pruning.New(func(ctx context.Context, kind, namespace, name string) (*unstructured.Unstructured, error) {
		o := &unstructured.Unstructured{}
		o.SetGroupVersionKind(v1alpha1.GroupVersion().WithKind(kind))
		err := uncached.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, o)
		if err != nil && client.IgnoreNotFound(err) == nil {
			err = pruning.ErrChanged
		}
		return o, err
	})
}
