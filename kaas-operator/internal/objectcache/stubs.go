package objectcache

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/cache"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

// Options describe the cache of one namespace, for the operator of a cluster.
func Options(namespace, cluster string) cache.Options {
	transform := func(o any) (any, error) { return reduce(o, cluster) }
	return cache.Options{
		DefaultNamespaces: map[string]cache.Config{namespace: {}},
		DefaultTransform:  transform,
		NewInformer:       pagingInformers(transform),
	}
}

// reduce returns what the operator needs of an object. A second call changes nothing.
func reduce(o any, cluster string) (any, error) {
	switch o := o.(type) {
	case *v1alpha1.KafkaUser, *v1alpha1.KafkaCluster:
		return o, nil // the package pruning needs their managed fields
	case *metav1.PartialObjectMetadata: // an annotation can hold a Secret's data
		return &metav1.PartialObjectMetadata{TypeMeta: o.TypeMeta, ObjectMeta: stubOf(o)}, nil
	case *corev1.Secret:
		if !owned.IsManaged(o) {
			return &corev1.Secret{ObjectMeta: stubOf(o)}, nil
		}
	case *corev1.ConfigMap:
		if !owned.IsManaged(o) {
			return &corev1.ConfigMap{ObjectMeta: stubOf(o)}, nil
		}
	case *corev1.Service:
		if !owned.IsManaged(o) {
			return &corev1.Service{ObjectMeta: stubOf(o)}, nil
		}
	case *corev1.Pod:
		if !strings.HasPrefix(o.Name, cluster+"-") {
			return &corev1.Pod{ObjectMeta: stubOf(o)}, nil
		}
	}
	return cache.TransformStripManagedFields()(o)
}

func stubOf(o metav1.Object) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: o.GetNamespace(), Name: o.GetName(), ResourceVersion: o.GetResourceVersion()}
}
