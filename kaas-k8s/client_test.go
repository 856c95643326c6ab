package k8s

import (
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// The client asks for the given resources and for nothing else, such as the list of all kinds.
func TestClientAsksForResourcesOnly(t *testing.T) {
	var mu sync.Mutex
	var paths []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		paths = append(paths, r.URL.Path)
		http.NotFound(w, r)
	}))
	defer server.Close()
	c, err := newClient(&rest.Config{Host: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	for want, object := range map[string]client.Object{
		"/api/v1/namespaces/data/pods/one":                                   &corev1.Pod{},
		"/api/v1/namespaces/data/events/one":                                 &corev1.Event{},
		"/apis/coordination.k8s.io/v1/namespaces/data/leases/one":            &coordinationv1.Lease{},
		"/apis/discovery.k8s.io/v1/namespaces/data/endpointslices/one":       &discoveryv1.EndpointSlice{},
		"/apis/" + v1alpha1.APIVersion + "/namespaces/data/kafkatopics/one":  &v1alpha1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{}},
		"/apis/" + v1alpha1.APIVersion + "/namespaces/data/kafkamirrors/one": &v1alpha1.KafkaMirror{},
		"/apis/" + v1alpha1.APIVersion + "/namespaces/data/kafkausers/one":   &v1alpha1.KafkaUser{ObjectMeta: metav1.ObjectMeta{}},
	} {
		paths = nil
		if err := c.Get(t.Context(), client.ObjectKey{Namespace: "data", Name: "one"}, object); client.IgnoreNotFound(err) != nil || err == nil {
			t.Errorf("%s: %v", want, err)
		}
		if len(paths) != 1 || paths[0] != want {
			t.Errorf("asked for %q, want %s", paths, want)
		}
	}
}
