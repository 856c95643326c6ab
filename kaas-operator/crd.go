package operator

import (
	"context"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// The CRD is checked again and again for a while. Discovery may show its deletion only after the first
// resources have gone, and `kubectl replace --force` recreates it a moment later.
const (
	crdChecks        = 40
	crdCheckInterval = 50 * time.Millisecond
)

// userCRDStays reports whether the CRD of KafkaUser exists for two seconds without being deleted. It
// asks discovery, which needs no permission, and omits the verb create while a CRD is being deleted.
func userCRDStays(ctx context.Context, discovery rest.Interface) (bool, error) {
	checks := 0
	gone := false
	err := wait.PollUntilContextCancel(ctx, crdCheckInterval, true, func(ctx context.Context) (done bool, _ error) {
		var served metav1.APIResourceList
		err := discovery.Get().AbsPath("/apis", v1alpha1.GroupVersion().String()).Do(ctx).Into(&served)
		gone = !slices.ContainsFunc(served.APIResources, func(r metav1.APIResource) bool {
			return r.Kind == v1alpha1.KindKafkaUser && slices.Contains(r.Verbs, "create")
		})
		checks++
		return gone || checks == crdChecks, client.IgnoreNotFound(err)
	})
	return !gone, err
}
