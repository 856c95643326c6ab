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
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

// Export writes the users, topics and mirrors of a namespace, and optionally kaas's Secrets, as JSON
// objects that `kubectl create -f` accepts in another cluster. It returns their number. ofRelease names
// the Secrets that the chart's values refer to.
func Export(ctx context.Context, from client.Reader, namespace string, secrets bool, ofRelease []string, to io.Writer) (count int, err error) {
	kinds := append(kindsOf(secrets), v1alpha1.GroupVersion().WithKind(v1alpha1.KindKafkaMirror))
	return export(ctx, from, namespace, kinds, ofRelease, to)
}

// kindsOf lists the kinds that teams have too.
func kindsOf(secrets bool) (kinds []schema.GroupVersionKind) {
	if secrets { // first, so that a running operator finds each user's password
		kinds = append(kinds, corev1.SchemeGroupVersion.WithKind("Secret"))
	}
	return append(kinds, v1alpha1.GroupVersion().WithKind(v1alpha1.KindKafkaUser), v1alpha1.GroupVersion().WithKind(v1alpha1.KindKafkaTopic))
}

// export writes only the Secrets of the operator, of the release, and those that users name. The others
// belong to other applications.
func export(
	ctx context.Context, from client.Reader, namespace string, kinds []schema.GroupVersionKind, ofRelease []string, to io.Writer,
) (count int, _ error) {
	named, err := secretsOfUsers(ctx, from, namespace)
	if err != nil {
		return 0, fmt.Errorf("export each KafkaUser of %s: %w", namespace, err)
	}
	for _, name := range ofRelease {
		named[name] = true
	}
	encoder := json.NewEncoder(to)
	encoder.SetIndent("", "  ")
	for _, kind := range kinds {
		err := each(ctx, from, namespace, kind, func(o *unstructured.Unstructured) error {
			foreign := o.GetKind() == "Secret" && !owned.IsManaged(o) && !named[o.GetName()]
			if foreign || !isNeeded(o) {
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

func secretsOfUsers(ctx context.Context, from client.Reader, namespace string) (map[string]bool, error) {
	named := map[string]bool{}
	err := each(ctx, from, namespace, v1alpha1.GroupVersion().WithKind(v1alpha1.KindKafkaUser), func(o *unstructured.Unstructured) error {
		authentication, _, _ := unstructured.NestedMap(o.Object, "spec", "authentication")
		for _, path := range [][]string{{"password", "name"}, {"password", "valueFrom", "secretKeyRef", "name"}, {"certificateRef", "name"}} {
			name, _, _ := unstructured.NestedString(authentication, path...)
			named[name] = true
		}
		return nil
	})
	return named, err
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
