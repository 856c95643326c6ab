module github.com/kaas-rs/kaas/tools/crds

go 1.27.0

require (
	github.com/openshift/api v0.0.0-20251015095338-264e80a2b6e7
	sigs.k8s.io/gateway-api v1.7.1
)
