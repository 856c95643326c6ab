//go:build kubernetes

package main

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestRackIsALabelOfTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		back := make(chan struct{})
		api, began := kubernetes(t, back), time.Now()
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
