// Package backup exports what a restore of the volumes needs from Kubernetes.
package backup

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/objectcache"
)

// Export writes the users, topics and mirrors of a namespace, and optionally its Secrets, as JSON
// objects that `kubectl create -f` accepts in another cluster. It returns their number.
func Export(ctx context.Context, from client.Reader, namespace string, secrets bool, to io.Writer) (count int, err error) {
	kinds := append(kindsOf(secrets), v1alpha1.GroupVersion().WithKind(v1alpha1.KindKafkaMirror))
	return export(ctx, from, namespace, kinds, to, func(*unstructured.Unstructured) bool { return true })
}

// kindsOf lists the kinds that teams have too.
func kindsOf(secrets bool) (kinds []schema.GroupVersionKind) {
	if secrets { // first, so that a running operator finds each user's password
		kinds = append(kinds, corev1.SchemeGroupVersion.WithKind("Secret"))
	}
	return append(kinds, v1alpha1.GroupVersion().WithKind(v1alpha1.KindKafkaUser), v1alpha1.GroupVersion().WithKind(v1alpha1.KindKafkaTopic))
}

func export(
	ctx context.Context, from client.Reader, namespace string, kinds []schema.GroupVersionKind, to io.Writer,
	selects func(*unstructured.Unstructured) bool,
) (count int, _ error) {
	encoder := json.NewEncoder(to)
	encoder.SetIndent("", "  ")
	for _, kind := range kinds {
		err := each(ctx, from, namespace, kind, func(o *unstructured.Unstructured) error {
			if !isNeeded(o) || !selects(o) {
				return nil
			}
			count++
			return encoder.Encode(portable(o))
		})
		// helm upgrade does not add the CRD of KafkaMirror.
		optional := kind.Kind == v1alpha1.KindKafkaMirror && (meta.IsNoMatchError(err) || apierrors.IsNotFound(err))
		if err != nil && !optional {
			return count, fmt.Errorf("export each %s of %s: %w", kind.Kind, namespace, err)
		}
	}
	return count, nil
}

// each reads untyped objects, which keeps the fields of a CRD that is newer than this program.
func each(ctx context.Context, from client.Reader, namespace string, kind schema.GroupVersionKind, visit func(*unstructured.Unstructured) error) error {
	for next := ""; ; {
		var page unstructured.UnstructuredList
		page.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
		if err := from.List(ctx, &page, client.InNamespace(namespace), client.Limit(objectcache.PageSize), client.Continue(next)); err != nil {
			return err
		}
		for i := range page.Items {
			if err := visit(&page.Items[i]); err != nil {
				return err
			}
		}
		if next = page.GetContinue(); next == "" {
			return nil
		}
	}
}

// isNeeded leaves out what Helm and Kubernetes create again, and a deleted user that waits for a
// finalizer, whose access a restore would bring back.
func isNeeded(o *unstructured.Unstructured) bool {
	secretType, _, _ := unstructured.NestedString(o.Object, "type")
	revoked := o.GetKind() == v1alpha1.KindKafkaUser && o.GetDeletionTimestamp() != nil
	return !revoked && !slices.Contains([]string{"helm.sh/release.v1", string(corev1.SecretTypeServiceAccountToken)}, secretType)
}

// portable removes what ties an object to this cluster. Kubernetes would delete a Secret whose owner
// reference names a lost object.
func portable(o *unstructured.Unstructured) map[string]any {
	kept := &unstructured.Unstructured{}
	kept.SetNamespace(o.GetNamespace())
	kept.SetName(o.GetName())
	kept.SetLabels(o.GetLabels())
	kept.SetAnnotations(o.GetAnnotations())
	o.Object["metadata"] = kept.Object["metadata"]
	delete(o.Object, "status")
	return o.Object
}
