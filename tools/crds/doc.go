// Package crds pins the modules whose CRDs the tests on Kubernetes install.
package crds

import (
	// The imports keep go mod tidy from dropping the modules.
	_ "github.com/openshift/api/route/v1/zz_generated.crd-manifests"
	_ "sigs.k8s.io/gateway-api/pkg/consts"
)
