package operator_test

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-operator"
)

func TestRunNeedsNamespaceAndCluster(t *testing.T) {
	for _, o := range []operator.Options{{Namespace: "data"}, {Cluster: "kaas"}} {
		if err := operator.Run(t.Context(), nil, o); err == nil || !strings.Contains(err.Error(), "required") {
			t.Errorf("%+v: %v", o, err)
		}
	}
}
