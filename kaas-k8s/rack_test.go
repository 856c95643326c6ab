package k8s

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

func TestRackIsALabelOfTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		back := make(chan struct{})
		api := fake.NewClientBuilder().WithInterceptorFuncs(interceptor.Funcs{
			Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
				select {
				case <-back:
					return c.Get(ctx, key, o)
				case <-ctx.Done():
					return ctx.Err()
				}
			},
		}).Build()
		began := time.Now()
		node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n1", Labels: map[string]string{"zone": "eu-1a"}}}
		if err := api.Create(t.Context(), node); err != nil {
			t.Fatal(err)
		}
		if _, err := rackVariable(t.Context(), api, "n1", "zone"); err == nil || time.Since(began) != rackTimeout {
			t.Errorf("without an API server, after %v: %v", time.Since(began), err)
		}
		close(back)
		if got, err := rackVariable(t.Context(), api, "n1", "zone"); got != "KAAS_BROKER_RACK=eu-1a" {
			t.Errorf("got %q, %v", got, err)
		}
		if _, err := rackVariable(t.Context(), api, "n1", "row"); err == nil || !strings.Contains(err.Error(), "no label row") {
			t.Errorf("a missing label: %v", err)
		}
	})
}
