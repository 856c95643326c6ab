package live

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestForeignObjects starts the operator beside 170 MB of other programs' objects. Each of their three
// sorts is larger than the memory that the operator may keep.
func TestForeignObjects(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "stores 170 MB in etcd")
	inParallel(t)
	const (
		objectBytes = 1_000_000
		perSort     = 57
	)
	n := newNamespace(t, "crowded")
	t.Cleanup(func() {
		_, _ = n.tryKubectl("delete", "--raw", "/api/v1/namespaces/"+n.name+"/secrets?labelSelector=foreign")
	})
	t.Cleanup(func() {
		_, _ = n.tryKubectl("delete", "--raw", "/api/v1/namespaces/"+n.name+"/configmaps?labelSelector=foreign")
	})
	data := map[string]any{"release": base64.StdEncoding.EncodeToString(make([]byte, objectBytes))}
	for i := range perSort {
		n.createForeign(fmt.Sprint("helm-", i), map[string]any{"kind": "Secret", "type": "helm.sh/release.v1", "data": data})
		n.createForeign(fmt.Sprint("opaque-", i), map[string]any{"kind": "Secret", "data": data})
		n.createForeign(fmt.Sprint("dashboard-", i), map[string]any{"kind": "ConfigMap", "binaryData": data})
	}
	n.submit("operator.resources.limits.memory=160Mi," + trustAll)

	t.Log("the operator still follows a foreign Secret that a user names")
	n.apply(userWithoutACLs("bob", "type: scram-sha-512, password: {name: mine, key: password}"))
	for _, password := range []string{"first-password", "second-password"} {
		n.apply("---\n{apiVersion: v1, kind: Secret, metadata: {name: mine}, stringData: {password: " + password + "}}")
		n.eventually("bob has the "+password, func() bool {
			if ended := n.get("pods", `{.items[?(@.spec.serviceAccountName=="kaas-operator")]..lastState.terminated.reason}`); ended != "" {
				t.Fatal("the operator has ended: ", ended)
			}
			return string(n.credentialsOf("bob")["password"]) == password
		})
	}
	// The process's size would include the garbage of its lists.
	metrics := "/api/v1/namespaces/" + n.name + "/pods/" + n.leaseHolder("kaas-operator") + ":8080/proxy/metrics"
	n.eventually("the operator's heap is smaller than each sort", func() bool {
		_, value, _ := strings.Cut(n.kubectl("get", "--raw", metrics), "\ngo_memstats_heap_alloc_bytes ")
		var heap float64
		if _, err := fmt.Sscan(value, &heap); err != nil {
			t.Fatal("read the size of the heap: ", err)
		}
		t.Logf("the heap has %.0f bytes", heap)
		return heap < perSort*objectBytes
	})
}

// createForeign does not start kubectl, which would take a second for each object.
func (n *namespace) createForeign(name string, fields map[string]any) {
	n.t.Helper()
	api, err := connect()
	if err != nil {
		n.t.Fatal(err)
	}
	o := &unstructured.Unstructured{Object: fields}
	o.SetAPIVersion("v1")
	o.SetName(name)
	o.SetLabels(map[string]string{"foreign": "true"})
	resource := corev1.SchemeGroupVersion.WithResource(strings.ToLower(o.GetKind()) + "s")
	if _, err := api.objects.Resource(resource).Namespace(n.name).Create(n.t.Context(), o, metav1.CreateOptions{}); err != nil {
		n.t.Fatal(err)
	}
}
